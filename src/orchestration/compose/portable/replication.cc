#include <algorithm>

#include "orchestration/compose/draft.h"
#include "orchestration/compose/service.h"

namespace synod::compose {

void add_replication(Draft* draft) {
  const std::vector<Node> mounts = mounts_of(draft->project, draft->service);
  const bool is_for_all = draft->project.is_replicated;
  const auto is_replicated = [is_for_all](const Node& mount) {
    return mount["type"].text == "volume" && (is_for_all || is_true(mount["replicated"]));
  };
  const auto may_hold_state = [](const Node& mount) {
    return (mount["type"].text == "bind" || mount["type"].text == "network") &&
           !is_true(mount["read_only"]);
  };
  const Json& app = draft->app;
  if (std::ranges::any_of(mounts, is_replicated)) {
    if (std::as_const(draft->labels)["synod.storage.replicas"].is_null()) {
      draft->labels.set("synod.storage.replicas", "2");
    }
  } else if (is_for_all && !is_global(draft->service) && !app["stableIdentity"].as_bool() &&
             std::ranges::none_of(mounts, may_hold_state)) {
    draft->app.set("unreachableStrategy",
                   Json::object({{"inactiveAfterSeconds", 0}, {"replaceAfterSeconds", 5}}));
  }
  if (is_for_all) {
    draft->labels.set(replicated_label, "true");
  }
}

}  // namespace synod::compose
