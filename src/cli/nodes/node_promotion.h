// `synod node promote` and `synod node demote`.
#pragma once

#include <string>

#include "server/session/session.h"

namespace synod::cli {

struct Promotion {
  std::string node;
  bool promotes = true;
  bool off = false;
  bool detach = false;
  Duration limit;
  bool as_json = false;
};

// Returns the exit code.
int change_promotion(Session& session, const Target& target, const Promotion& wanted);

}  // namespace synod::cli
