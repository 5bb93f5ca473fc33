// What frameworks use of the quotas of their roles: the scheduler of apps leaves so much less to
// the folders of the same names.
//
// Source   docs/formats/cluster-view.md.
// Threads  A pure function of an immutable picture.
#pragma once

#include <string>

#include "orchestration/master/core/view.h"

namespace synod::master {

// GET /synod/v1/roles
std::string role_use_page(const core::View& view);

}  // namespace synod::master
