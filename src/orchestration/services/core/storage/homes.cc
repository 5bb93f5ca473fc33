#include "orchestration/services/core/storage/homes.h"

#include <algorithm>
#include <utility>

#include "orchestration/services/core/containers/restarts.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/image_volumes.h"

namespace synod::services::core {
namespace {

// "ID NAME". Unlike a constraint it holds only at the app's creation, so the volumes can be moved
// or restored elsewhere afterwards.
constexpr char first_home_label[] = "compose.volumes_on";

// A client of 0.7.0 chooses between copies by their files' times.
bool is_superseded_on(const Core& core, const App& app, const std::string& node) {
  const volumes::Volume* bound = bound_volume(core, app, 1);
  const volumes::Volume* there =
      bound == nullptr ? nullptr : core.volumes().find({node, bound->name});
  return there != nullptr && there->kind == volumes::Kind::named && !there->is_live();
}

}  // namespace

// As if its first instance had run there and was stopped, which the app's first record says.
void adopt_requested_home(const Core& core, bool is_new, Core::Entry* entry) {
  const App& app = entry->app;
  const auto label = app.labels.find(first_home_label);
  if (!is_new || label == app.labels.end() || app.keeps != Keeps::volumes || !app.volumes.empty() ||
      app.global || entry->instances.contains(1)) {
    return;
  }
  const std::size_t space = label->second.find(' ');
  const std::string node = label->second.substr(0, space);
  if (has_own_volume(core, app) || is_superseded_on(core, app, node)) {
    return;
  }
  Instance& instance = entry->instances[1];
  instance.index = 1;
  instance.phase = Phase::resting;
  instance.home = instance.agent_id = node;
  instance.home_name = instance.agent_name = label->second.substr(space + 1);
}

bool keeps_named_volumes(const Core::Entry& entry, const Instance& instance) {
  return entry.app.keeps == Keeps::volumes && !entry.removed && !instance.home.empty() &&
         !is_next(instance.index);
}

// The record of a directory moves without proof that the new node has it.
const volumes::Node* successor_of_home(const Core& core, const App& app, const Instance& instance) {
  if (instance.home.empty() || !instance.task_id.empty() || !app.volumes.empty() || app.global) {
    return nullptr;
  }
  const std::string user = user_of(app, instance.index).name;
  volumes::Catalog::Found own = core.volumes().anonymous_of(user);
  for (const volumes::Claim& claim : app.claims) {
    if (claim.kind == volumes::Kind::named) {
      own.append_range(core.volumes().named(claim.name));
    }
  }
  const volumes::Node* successor = nullptr;
  for (const volumes::Volume* one : own) {
    if (one->users.contains(user) && one->node.id == instance.home) {
      return nullptr;
    }
    if (one->users.contains(user) && one->is_live() && one->node.name == instance.home_name) {
      successor = &one->node;
    }
  }
  return successor;
}

void review_home(const App& app, const Update& event, const std::string& token,
                 Instance* instance) {
  const bool has_no_files = event.never_began && !app.layer.empty() &&
                            app.keeps != Keeps::volumes && instance->home.empty();
  // Only anonymous volumes are worth waiting for room.
  instance->home_is_new |=
      event.lacks_room && !instance->may_have_volumes && returns_to_its_files(app, *instance);
  if (has_no_files || !std::exchange(instance->home_is_new, false)) {
    return;
  }
  if (!app.volumes.empty()) {
    // What was reserved for it there would be forgotten: it stays, and what is not there is made.
    // If its agent is lost, surely_ended() decides.
    const bool is_own = event.task_id.contains("." + token + "-");
    instance->home_is_new = event.agent_gone ? !instance->ends_for_good : is_own || event.unknown;
  } else if (!event.agent_gone) {
    instance->home.clear();  // it never ran there, and may try elsewhere
  }
}

}  // namespace synod::services::core
