// The verb of a command, checked against the catalog.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/config/catalog.h"

namespace synod::cli {

struct UsageError {
  std::string message;
  std::string advice;  // a command to try
};

// `words`: the verb and its arguments. Replaces an alias by the verb's first name, and removes the
// default verb. nullopt if the verb exists and has the right number of arguments.
std::optional<UsageError> resolve_verb(const CommandInfo& command, std::vector<std::string>* words);

}  // namespace synod::cli
