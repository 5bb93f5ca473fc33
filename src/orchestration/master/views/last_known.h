// What was known of the cluster last, for pages that open while no master can lead: without a
// quorum of coordinators all that runs goes on, and somebody wants to see it.
//
// Format   docs/formats/console.md, /synod/v1/changes: one whole document.
// Threads  plain functions.
#pragma once

#include <string>
#include <vector>

#include "orchestration/master/views/coordinators.h"

namespace synod::master {

// The `number` of such a document; "" if it is none.
std::string number_of_rows(const std::string& rows);

// The same, which now says that it is old, and why: its times stay those at which it was so.
// `coordinators` are as they are now.
std::string as_it_was(const std::string& rows, const std::string& trouble,
                      const std::vector<CoordinatorView>& coordinators);

}  // namespace synod::master
