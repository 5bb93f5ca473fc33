#include "orchestration/controllers/volumes/app_volumes.h"

#include <algorithm>

#include "orchestration/containerizer/container.h"
#include "orchestration/containerizer/parameters.h"
#include "orchestration/containerizer/volume_seeds.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/spec/container.h"
#include "platform/json/value.h"

namespace synod::services::volume_ops {

bool StatefulApp::mounts(const std::string& named) const {
  return std::ranges::any_of(
      volumes, [&named](const AppVolume& one) { return one.is_named && one.name == named; });
}

Home StatefulApp::home_of(std::uint32_t instance) const {
  const auto found = homes.find(instance);
  return found == homes.end() ? Home() : found->second;
}

bool is_stateful(const core::Core::Entry& entry) {
  return core::is_bound_to_home(entry.app) && !entry.removed &&
         !entry.app.name.starts_with(core::run_prefix);
}

bool has_movable_containers(const core::Core::Entry& entry) {
  const core::App& app = entry.app;
  return !entry.removed && !app.layer.empty() && !app.global &&
         (app.keeps == core::Keeps::volumes ||
          (!core::is_bound_to_home(app) && app.instances == 0));
}

StatefulApp stateful_app_of(const core::Core::Entry& entry) {
  StatefulApp app{
      entry.app.name, !entry.app.pod.empty(), entry.app.global, entry.app.instances, {}, {}};
  app.has_host_data = services::has_data_in_host_paths(entry.app);
  app.is_tied = core::is_bound_to_home(entry.app);
  for (const core::Volume& volume : entry.app.volumes) {
    app.volumes.push_back({false, volume.path, volume.type == core::DiskType::root});
  }
  const json::Value described = json::parse(entry.app.container).value_or({});
  containerizer::Container container;
  for (const json::Value& parameter : described["docker"]["parameters"].items()) {
    static_cast<void>(containerizer::apply_parameter(std::string(parameter["key"].as_string()),
                                                     std::string(parameter["value"].as_string()),
                                                     container));
  }
  for (const containerizer::Mount& mount : container.mounts) {
    if (app.is_tied && mount.is_named && !mount.source.empty() && !app.mounts(mount.source)) {
      app.volumes.push_back({true, mount.source});
    }
  }
  for (const auto& [index, instance] : entry.instances) {
    const std::uint32_t place = core::place_of(index);
    Home& home = app.homes[place];
    home.has_task = home.has_task || !instance.task_id.empty();
    if (home.agent_id.empty()) {
      home.agent_id = app.is_tied ? instance.home : instance.agent_id;
      home.agent_name = app.is_tied ? instance.home_name : instance.agent_name;
      home.reservation = core::reservation_name(app.name_of(place), instance.generation);
    }
  }
  return app;
}

std::vector<StatefulApp> stateful_apps(const core::Core& core) {
  std::vector<StatefulApp> apps;
  for (const auto& [name, entry] : core.apps()) {
    if (is_stateful(entry)) {
      apps.push_back(stateful_app_of(entry));
    }
  }
  return apps;
}

std::string anonymous_owner(const std::string& app) {
  return "/" + core::group_of(app) + ":" + app.substr(app.rfind('/') + 1);
}

// "shop_db.1.anonymous.data-5f3a1c22"; after `up -V`, "shop_db.1-r1766738400000.anonymous...".
bool is_anonymous_name(const std::string& name, const std::string& app, std::uint32_t instance) {
  const std::string own = core::as_word(app) + "." + std::to_string(instance);
  const std::size_t mark = name.find(".anonymous.", own.size());
  return mark != std::string::npos && name.starts_with(mark == own.size() ? own : own + "-r") &&
         name.find(containerizer::set_aside_mark) == std::string::npos;
}

std::string volume_path(const StatefulApp& app, std::uint32_t instance, const AppVolume& volume) {
  return volume.is_named
             ? "volumes/" + volume.name
             : containerizer::seed_path(core::as_word(app.name) + "." + std::to_string(instance),
                                        volume.name);
}

bool is_volume_at(const StoredVolume& stored, const std::string& path,
                  const std::string& reservation) {
  return (stored.path == path || containerizer::matches_seed(stored.path, path)) &&
         (stored.reservation.empty() || reservation.empty() || stored.reservation == reservation);
}

bool was_volume_of(const StoredVolume& stored, const StatefulApp& app) {
  const std::string path = stored.path.substr(0, stored.path.rfind(containerizer::set_aside_mark));
  return std::ranges::any_of(app.homes, [&](const auto& home) {
    return std::ranges::any_of(app.volumes, [&](const AppVolume& volume) {
      const std::string own = volume_path(app, home.first, volume);
      return path == own || containerizer::matches_seed(path, own);
    });
  });
}

}  // namespace synod::services::volume_ops
