#include <algorithm>

#include "orchestration/compose/draft.h"
#include "orchestration/compose/service.h"

namespace synod::compose {
namespace {

// Web apps keep uploads there, and seldom flush them before they answer.
void make_project_paths_synchronous(const std::vector<Node>& mounts, Json* labels) {
  std::string names;
  for (const Node& mount : mounts) {
    if (!mount["project_path"].text.empty() && !is_true(mount["read_only"])) {
      names += (names.empty() ? "" : ",") + mount["source"].text;
    }
  }
  if (!names.empty() && std::as_const(*labels)["synod.storage.synchronous"].is_null()) {
    labels->set("synod.storage.synchronous", names);
  }
}

}  // namespace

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
    make_project_paths_synchronous(mounts, &draft->labels);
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
