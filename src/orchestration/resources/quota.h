// What a role is promised, and what it may have at most: amounts by name, in thousandths.
//
// Source  Mesos 1.11, docs/quota.md. Reservations count, in use or not, and what roles below it
//         have.
#pragma once

#include <map>
#include <string>

#include "orchestration/resources/quantities.h"

namespace synod::resources {

struct Quota {
  std::map<std::string, Milli> guarantees;
  std::map<std::string, Milli> limits;  // what is not named has none; 0 is nothing at all

  bool empty() const { return guarantees.empty() && limits.empty(); }
  friend bool operator==(const Quota&, const Quota&) = default;
};

}  // namespace synod::resources
