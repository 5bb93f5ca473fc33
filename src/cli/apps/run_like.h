// `synod run --like APP`: one command with an app's image, environment and volumes.
#pragma once

#include <string>

#include "platform/base/result.h"
#include "platform/json/value.h"
#include "server/session/session.h"

namespace synod::cli {

// The app's definition. A Compose service is an error, because `compose run` does this for it.
Result<json::Value> read_model_app(Session& session, const Target& target, const std::string& name);

// `run`, with all of `model` that a command can observe and that `run` does not set. It gets no
// traffic, no checks, and no persistent volume.
json::Value run_like(const json::Value& model, json::Value run);

}  // namespace synod::cli
