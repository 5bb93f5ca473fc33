// The backup of one group of volumes. The app scheduler suspends and resumes their users, so the
// process may die at any time.
//
// Threads  The main thread only.
#pragma once

#include <string>

#include "cli/duties/repository.h"

namespace synod::cli {

// `job`: a planned one, with its `cycle`, `attempt` and `quotas`. Returns its outcome.
Result<json::Value> back_up_app(Session& session, const Target& target, const std::string& master,
                                Repository& repository, const json::Value& job);

}  // namespace synod::cli
