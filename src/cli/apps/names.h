// Names of apps as people read them (docs/formats/names.md, /synod/v1/endpoints).
#pragma once

#include <string>

#include "platform/json/value.h"
#include "server/session/session.h"

namespace synod::cli {

// What the schedulers know of names. `list`: its path below /synod/v1.
Result<json::Value> ask_names(Session& session, const Target& target,
                              const std::string& list = "endpoints");
// "/shop/web" of "web.shop.synod"; "" if it ends otherwise, or names no app.
std::string app_of_name(const json::Value& names, const std::string& name);
// How others reach the app, or why nobody does: a line for `synod explain`.
std::string name_in_words(const json::Value& app);
// An instance that serves, and refuses who connects to its port; "" if none does.
std::string who_does_not_listen(Session& session, const json::Value& app);
// What to set so that this machine's own programs find the name, too; "" if they do.
std::string why_not_found_here(Session& session, const Target& target, const std::string& name);

}  // namespace synod::cli
