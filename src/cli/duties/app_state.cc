#include "cli/duties/app_state.h"

#include "cli/data/volume_restore.h"
#include "cli/zk/saved_state.h"
#include "platform/base/text/strings.h"

namespace synod::cli {

Result<json::Value> read_app_state(Session& session, const Target& target, const std::string& app,
                                   const json::Value& labels) {
  json::Value parts;
  for (const std::string kind : {"znodes", "keys"}) {
    for (const std::string_view path : text::fields(labels["backup." + kind].as_string(), ", ")) {
      parts.push(json::Value::object({{"kind", kind}, {"path", path}}));
    }
  }
  const SavedState state{session, target, app};
  if (!parts.is_null()) {
    // If this fails, the next backup does it.
    static_cast<void>(
        state.drop_set_aside([&] { return restores_to_keep(session, target); }).has_value());
  }
  return state.read(parts);
}

}  // namespace synod::cli
