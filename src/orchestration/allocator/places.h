// Where an agent stands, and what frameworks ask of that before they are offered it.
//
// Source  Mesos 1.11: `OfferConstraints` in scheduler.proto and
// master/offer_constraints_filter.cpp;
//         docs/fault-domains.md.
// Purity  Plain questions.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "orchestration/resources/text.h"

namespace synod::allocator {

struct Place {
  std::string hostname;
  std::string region;  // "": the agent names none
  std::string zone;
  resources::Attributes attributes;
  bool is_remote = false;  // its region is another one than the master's

  friend bool operator==(const Place&, const Place&) = default;
};

// A regular expression, made by whoever can read one. It takes no long time.
class Pattern {
 public:
  virtual ~Pattern() = default;
  virtual bool holds(const std::string& whole) const = 0;
};

struct Constraint {
  enum class Of : std::uint8_t { attribute, hostname, region, zone };
  enum class Is : std::uint8_t { present, absent, equal, unequal, alike, unlike };

  Of of = Of::attribute;
  std::string attribute;  // its name
  Is is = Is::present;
  std::string value;
  std::shared_ptr<const Pattern> pattern = nullptr;  // of alike and unlike

  friend bool operator==(const Constraint&, const Constraint&) = default;
};
// One group must hold, with all that is in it.
using Groups = std::vector<std::vector<Constraint>>;
using Constraints =
    std::map<std::string, Groups>;  // by role; a role that is not there asks nothing

bool suits(const Groups& groups, const Place& place);

}  // namespace synod::allocator
