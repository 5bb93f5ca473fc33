// A namespace's share of the stored applies.
//
// Source  docs/quotas.md, "What namespaces share".
#pragma once

#include "orchestration/controllers/apply/controller.h"

namespace synod::applies {

using Entries = std::map<std::string, ApplyController::Entry>;
using Ended = std::set<std::pair<std::int64_t, std::string>>;  // time and id

// Why its namespace cannot start another one; empty if it can.
std::string why_too_many(const Entries& all, const Apply& apply);

// Removes the results beyond `limit` from `ended`, and returns their ids.
std::vector<std::string> drop_results(const Entries& all, Ended& ended, std::size_t limit);

// The first that it names; "/" if there is none. It is charged to that namespace.
std::string first_path(const Apply& apply);

}  // namespace synod::applies
