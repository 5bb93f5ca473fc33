// What every kind of operation says about itself, and what it learns of its actions.
//
// Source  docs/formats/operations.md.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "platform/base/bytes.h"
#include "platform/base/instant.h"
#include "platform/base/result.h"

namespace synod::operations {

struct Summary {
  enum class State : std::uint8_t { running, succeeded, failed };

  std::string id;
  std::string kind;        // "volume move"
  std::string target;      // an app, a node or an ensemble
  std::string path = "/";  // whoever may see this path sees the operation
  std::string author = {};
  std::string step = {};
  std::string waits_for = {};
  State state = State::running;
  std::string failure = {};
};

// Of an action under this leader. Neither is set during its first attempt.
struct Outcome {
  std::optional<Bytes> result = {};
  std::optional<Error> error = {};  // of the last attempt
  Duration failing_for = {};        // with errors of that code
};
using Outcomes = std::map<std::string, Outcome>;  // by the action's name

}  // namespace synod::operations
