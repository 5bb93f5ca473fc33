// What each code of a condition means.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "orchestration/conditions/condition.h"

namespace synod::conditions {

struct Type {
  std::string_view code;
  std::string_view kind;
  Severity severity;
  bool degrades;
  std::string_view advice;  // {} is the object
};
std::span<const Type> catalog();

// A code that the catalog lacks is a warning that degrades the cluster.
Condition make(std::string_view code, std::string cause, std::string object = {},
               std::string path = {});

// Whether its absence means nothing while no app scheduler answers.
bool needs_app_scheduler(const Condition& condition);

}  // namespace synod::conditions
