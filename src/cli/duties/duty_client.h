// The leading master's routes of stored settings.
#pragma once

#include <string>

#include "server/session/session.h"

namespace synod::cli {

// The document of /synod/v1/NAME.
Result<json::Value> ask_duty(Session& session, const Target& target, const std::string& method,
                             const std::string& name, const json::Value& body = {});

}  // namespace synod::cli
