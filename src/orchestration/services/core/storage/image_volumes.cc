#include "orchestration/services/core/storage/image_volumes.h"

#include <algorithm>

#include "orchestration/services/core/eviction/at_most_once.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/replaced_volumes.h"
#include "orchestration/services/core/storage/replicated.h"
#include "platform/base/text/data_paths.h"

namespace synod::services::core {
namespace {

bool has_image(const App& app) { return !app.container.empty() || !app.pod.empty(); }

bool disposes_of_image_volumes(const App& app) {
  const auto label = app.labels.find(text::image_volumes_label);
  return label != app.labels.end() && label->second == text::disposable_paths;
}

// A pin or a replicated volume already decides where it runs.
bool may_be_tied(const Core& core, const App& app) {
  return keeps_image_volumes(app) && !app.labels.contains(pin_label) &&
         !fails_over_with_replicas(core, app);
}

bool holds_data(const volumes::Volume* volume) {
  return volume->is_live() || volume->state == volumes::State::lost;
}

// If its data is on the agent where it runs, or last ran, that is its home.
void settle_at_image_volume(const Core& core, const App& app, Instance& instance) {
  const bool is_there = std::ranges::any_of(
      core.volumes().anonymous_of(holder_of(app, instance.index).name),
      [&](const auto* one) { return holds_data(one) && one->node.id == instance.agent_id; });
  if (is_there && instance.home.empty()) {
    instance.home = instance.agent_id;
    instance.home_name = instance.agent_name;
    instance.home_is_new = false;
  }
}

}  // namespace

const char* interchangeable_by(const App& app) {
  return !app.canary.empty()                       ? "a canary"
         : app.autoscale                           ? "autoscale"
         : app.replaces_silent_after != Duration() ? "replaceAfterSeconds"
                                                   : nullptr;
}

Keeps declared_keeps(const App& app) {
  using volumes::Kind;
  // A writer stays with its host paths, unless a pin or a lease decides where it runs.
  const bool owns_paths = (app.instances <= 1 || interchangeable_by(app) == nullptr) &&
                          !app.global && !app.writes_network_volume &&
                          !app.labels.contains(pin_label) && writes_to(app, Kind::directory);
  if (owns_paths || !app.volumes.empty() || writes_to(app, Kind::named) ||
      writes_to(app, Kind::anonymous)) {
    return Keeps::volumes;
  }
  return std::ranges::any_of(app.claims, &volumes::Claim::writes) ? Keeps::folders : Keeps::nothing;
}

bool keeps_image_volumes(const App& app) {
  const bool is_run = runs_once(app) || app.completes || app.name.starts_with(run_prefix) ||
                      app.labels.contains(one_off_label) || app.labels.contains(like_label);
  return has_image(app) && !is_run && !disposes_of_image_volumes(app) &&
         interchangeable_by(app) == nullptr;
}

// The number of a global app's instance changes when its node returns. Compose has used it all the
// same.
volumes::User holder_of(const App& app, std::uint32_t index) {
  volumes::User user = user_of(app, index);
  if (app.labels.contains(project_label)) {
    user.name = app.name + "." + std::to_string(place_of(index));
  }
  return user;
}

const volumes::Volume* image_volume_of(const Core& core, const App& app, std::uint32_t index) {
  if (!has_image(app) || app.global) {
    return nullptr;
  }
  const volumes::Catalog::Found own = core.volumes().anonymous_of(holder_of(app, index).name);
  const auto live = std::ranges::find_if(own, &volumes::Volume::is_live);
  return live != own.end() && may_be_tied(core, app) ? *live : nullptr;
}

Keeps keeps_of(const Core& core, const App& app) {
  if (!has_image(app) ||
      std::ranges::none_of(core.volumes().anonymous_of_app(app.name), holds_data)) {
    return app.keeps;
  }
  return may_be_tied(core, app) ? Keeps::volumes : declared_keeps(app);
}

void follow_image_volumes(const Core& core, Core::Entry& entry) {
  if (core.volumes().anonymous_of_app(entry.app.name).empty()) {
    return;
  }
  entry.app.keeps = keeps_of(core, entry.app);
  if (entry.former) {
    entry.former->keeps = keeps_of(core, *entry.former);
  }
  for (auto& [version, app] : entry.overtaken) {
    app.keeps = keeps_of(core, app);
  }
  for (auto& [index, instance] : entry.instances) {
    if (entry.app.keeps == Keeps::volumes) {
      settle_at_image_volume(core, entry.app, instance);
    } else if (instance.lost_task.empty() && !may_have_home(entry.app)) {
      instance.home.clear();
    }
  }
}

void follow_image_volumes(const Core& core, std::map<std::string, Core::Entry>& apps) {
  for (auto& [name, entry] : apps) {
    follow_image_volumes(core, entry);
  }
}

void confirm_image_volumes(const Core& core, Core::Entry& entry, Instance& instance,
                           std::vector<std::string> names, volumes::Catalog& catalog) {
  const App& app = Core::ran(entry, instance);
  if (!has_image(app)) {
    return;
  }
  record_replaced_volumes(entry, instance, names, catalog);
  const volumes::User user = holder_of(app, instance.index);
  for (const auto* one : names.empty() && keeps_image_volumes(app) ? catalog.anonymous_of(user.name)
                                                                   : volumes::Catalog::Found()) {
    if (one->node.id == instance.agent_id && one->state != volumes::State::deleting) {
      names.push_back(one->name);
    }
  }
  // The container of `compose cp` borrows those of another.
  std::vector<volumes::Claim> claims;
  for (std::string& name : names) {
    if (name.starts_with(as_word(user.name))) {
      claims.push_back({volumes::Kind::anonymous, std::move(name)});
    }
  }
  if (claims.empty()) {
    return;
  }
  catalog.use(user, claims, {instance.agent_id, instance.agent_name}, volumes::State::current);
  entry.without_volumes.erase(place_of(instance.index));
  if (entry.app.keeps == Keeps::volumes) {
    settle_at_image_volume(core, app, instance);
  } else if (may_be_tied(core, entry.app)) {
    follow_image_volumes(core, entry);
  }
}

bool review_image_volumes(const Core& core, Core::Entry& entry, volumes::Catalog& catalog) {
  if (catalog.anonymous_of_app(entry.app.name).empty()) {
    return false;
  }
  const Keeps before = entry.app.keeps;
  for (auto& [index, instance] : entry.instances) {
    if (instance.phase == Phase::running) {
      confirm_image_volumes(core, entry, instance, {}, catalog);
    }
  }
  follow_image_volumes(core, entry);
  return entry.app.keeps != before;
}

std::string why_drops_image_volumes(const Core& core, const App& before, const App& app) {
  const char* setting = interchangeable_by(app);
  if (setting == nullptr || disposes_of_image_volumes(app) || !keeps_image_volumes(before) ||
      std::ranges::none_of(core.volumes().anonymous_of_app(app.name), holds_data)) {
    return "";
  }
  return "/" + app.name + " has data in its image's VOLUME, which it would lose with " + setting +
         ". If that is only a cache, add the label " + text::image_volumes_label + "=disposable";
}

}  // namespace synod::services::core
