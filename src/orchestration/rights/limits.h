// Changes of what tasks may be on their machines (platform/access/limits.h), as plans for the
// Keeper.
//
// Threads  plain functions of their arguments.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "orchestration/rights/plans.h"
#include "platform/access/limits.h"

namespace synod::rights {

// The Unix users of top folders: numbers that nobody else uses on any machine of the cluster.
struct UserRange {
  std::uint32_t first = 70'000;
  std::uint32_t last = 79'999;
};
// "70000-79999"
Result<UserRange> user_range_from(const std::string& text);

// Each of these top folders gets a user of its own, unless it has one. `before`: whom tasks ran as
// there when rights were switched on. Their folders keep them.
Plan to_users(std::set<std::string> folders, std::map<std::string, std::string> before,
              UserRange range);
// `wish`: the members that change; null takes one back.
Plan to_limits(std::string place, json::Value wish, UserRange range, Asker asker);

}  // namespace synod::rights
