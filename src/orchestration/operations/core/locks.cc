#include "orchestration/operations/core/locks.h"

#include <algorithm>

namespace synod::operations {
namespace {

bool conflict(const Claim& a, const Claim& b) {
  return std::ranges::any_of(a.locks, [&b](const Lock& lock) {
    return b.locks.contains({lock.name, false}) ||
           (!lock.is_shared && b.locks.contains({lock.name, true}));
  });
}

}  // namespace

bool Demand::includes(const Grant& grant) const {
  const auto found = claims.find(grant.subject);
  return grant.controller == controller && found != claims.end() &&
         std::ranges::contains(found->second, grant.claim);
}

Allocation allocate(std::vector<Grant> grants, const Demand& demand) {
  std::erase_if(grants, [&demand](const Grant& one) {
    return one.controller == demand.controller && !demand.undecided.contains(one.subject) &&
           !demand.includes(one);
  });
  std::map<std::string, std::string> blockers;
  for (const auto& [subject, claims] : demand.claims) {
    for (const Claim& claim : claims) {
      Grant wanted{demand.controller, subject, claim};
      if (std::ranges::contains(grants, wanted)) {
        continue;
      }
      const auto holder = std::ranges::find_if(
          grants, [&claim](const Grant& one) { return conflict(claim, one.claim); });
      if (holder == grants.end()) {
        grants.push_back(std::move(wanted));
      } else {
        blockers[claim.operation] = holder->claim.title;
      }
    }
  }
  return {std::move(grants), std::move(blockers)};
}

std::string check(const std::vector<Grant>& grants) {
  for (std::size_t i = 0; i < grants.size(); ++i) {
    for (std::size_t k = 0; k < i; ++k) {
      if (conflict(grants[i].claim, grants[k].claim)) {
        return "L1 " + grants[i].claim.title + " and " + grants[k].claim.title + " hold one lock";
      }
    }
  }
  return "";
}

}  // namespace synod::operations
