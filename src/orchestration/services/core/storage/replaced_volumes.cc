#include "orchestration/services/core/storage/replaced_volumes.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <ranges>

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/image_volumes.h"
#include "orchestration/services/core/storage/replicated.h"
#include "platform/base/checksum.h"
#include "platform/base/text/data_paths.h"
#include "platform/json/value.h"

namespace synod::services::core {
namespace {

volumes::Catalog::Found image_volumes_at(const Core& core, const App& app,
                                         const std::string& target) {
  volumes::Catalog::Found found = core.volumes().anonymous_of_app(app.name);
  std::erase_if(found, [&target](const volumes::Volume* one) {
    return !one->is_live() || !is_volume_at(one->name, target);
  });
  return found;
}

struct Mount {
  std::string name;
  std::string target;  // in the container
  volumes::Kind kind = volumes::Kind::named;
  bool writes = true;

  bool is(const Mount& other) const { return name == other.name && target == other.target; }
};

// Those that may hide an image's VOLUME.
std::vector<Mount> mounts_of(const App& app) {
  std::vector<Mount> mounts;
  for (const volumes::Claim& claim : app.claims) {
    for (const std::string& target : claim.targets) {
      if (claim.kind != volumes::Kind::anonymous) {
        mounts.push_back({claim.kind == volumes::Kind::share ? "its network volume" : claim.name,
                          target, claim.kind, claim.writes});
      }
    }
  }
  const auto container = json::parse(app.volumes.empty() ? "{}" : app.container).value_or({});
  for (const json::Value& one : container["volumes"].items()) {
    const std::string_view source = one["hostPath"].as_string();
    const std::string_view target = one["containerPath"].as_string();
    if (std::ranges::contains(app.volumes, source.substr(0, source.find('/')), &Volume::path)) {
      mounts.push_back({"its persistent volume",
                        std::string(target.substr(0, target.find_last_not_of('/') + 1)),
                        volumes::Kind::persistent, one["mode"].as_string() != "RO"});
    }
  }
  return mounts;
}

bool is_covered(const std::vector<Mount>& mounts, const std::string& path) {
  return std::ranges::any_of(
      mounts, [&path](const Mount& one) { return (path + "/").starts_with(one.target + "/"); });
}

// The user of an app's placeholders, so that no instance takes them for its volumes.
std::string placeholder_user(const App& app) { return "replaced:" + app.name; }

// Its name is "APP:SOURCE:TARGET".
Mount mount_of(const volumes::Volume* placeholder) {
  const std::string& name = placeholder->name;
  const std::size_t source = name.find(':') + 1;
  const std::size_t end = name.rfind(":/");
  return {name.substr(source, end - source), name.substr(end + 1)};
}

bool has_written_to(const Core& core, const App& app, const std::string& name) {
  return core.volumes().replicated().contains({volume_namespace_of(app), name}) ||
         std::ranges::any_of(live_copies(core, app, name), [&app](const volumes::Volume* one) {
           return std::ranges::contains(one->users, app.name, volumes::app_of);
         });
}

// The name of a node on which it may have data; empty if there is none.
std::string node_with_data(const Core& core, const App& app, const std::string& name) {
  const volumes::Replicated& replicated = core.volumes().replicated();
  if (const auto found = replicated.find({volume_namespace_of(app), name});
      found != replicated.end()) {
    return found->second.primary.name;
  }
  for (const volumes::Volume* one : live_copies(core, app, name)) {
    if (one->state != volumes::State::creating) {
      return one->node.name.empty() ? one->node.id : one->node.name;
    }
  }
  return "";
}

// Whichever starts first would decide what is in the volume.
const App* sharer_of(const Core& core, const App& app, const std::string& name,
                     std::span<const App> together) {
  const auto shares = [&](const App& other) {
    return other.name != app.name && volume_namespace_of(other) == volume_namespace_of(app) &&
           named_volumes_of(other).contains(name);
  };
  for (const Core::Entry& entry : core.apps() | std::views::values) {
    if (!entry.removed && shares(entry.app)) {
      return &entry.app;
    }
  }
  const auto found = std::ranges::find_if(together, shares);
  return found == together.end() ? nullptr : &*found;
}

std::string removal_of(const std::string& name, const std::string& node) {
  return fmt::format("run `synod volume rm {} --agent {} --yes`", name, node);
}

std::string why_is_no_copy(const Core& core, const App& app, const std::string& name,
                           const std::string& target, std::span<const App> together) {
  const volumes::Catalog::Found former = image_volumes_at(core, app, target);
  if (former.empty() || has_written_to(core, app, name)) {
    return "";
  }
  const auto reason = [&](const std::string& cause, const volumes::Volume& discarded) {
    return fmt::format(
        "the volume {} would hide the data that /{} has in its image's VOLUME {}, because {}. To "
        "discard that data, stop the app and {}",
        name, app.name, target, cause, removal_of(discarded.name, discarded.node.name));
  };
  if (!node_with_data(core, app, name).empty()) {
    return reason("it exists already. A volume of a new name starts as a copy", *former.front());
  }
  if (const App* other = sharer_of(core, app, name, together)) {
    return reason("/" + other->name + " may fill it first. Add it to one app at a time",
                  *former.front());
  }
  if (app.instances > former.size()) {
    return reason("a new instance may fill it first. Add instances afterwards", *former.front());
  }
  std::set<std::string> nodes;
  for (const volumes::Volume* one : former) {
    if (!nodes.insert(asks_for_replicas(app) ? "" : one->node.id).second) {
      return reason("several instances would share it", *one);
    }
  }
  return "";
}

std::string why_is_older(const Core& core, const App& app, const App& before, const Mount& mount) {
  const bool is_mounted =
      std::ranges::any_of(mounts_of(before), std::bind_front(&Mount::is, mount));
  const auto reason = [&](const std::string& removal) {
    return fmt::format(
        "/{} would start on its image's VOLUME, although {} has newer data for {}. Keep that "
        "mount. To discard the newer data, delete the app and {}. If it is only a cache, add the "
        "label {}=disposable",
        app.name, mount.name, mount.target, removal, text::image_volumes_label);
  };
  // Its node may refuse the start, but would do so after the running task has been stopped.
  if (is_mounted &&
      !std::ranges::contains(recorded_claims(before), mount.name, &volumes::Claim::name)) {
    return reason("empty " + mount.name);
  }
  const std::string node = node_with_data(core, app, mount.name);
  if (node.empty() || (!is_mounted && !has_written_to(core, app, mount.name))) {
    return "";
  }
  return reason((mount.name.starts_with('/') ? "empty that directory, then " : "") +
                removal_of(mount.name, node));
}

}  // namespace

// As mesos::VolumeLabels::anonymous_name() makes it.
bool is_volume_at(std::string_view name, const std::string& target) {
  return name.ends_with(fmt::format("-{:08x}", crc32c(0, target)));
}

void record_replaced_volumes(const Core::Entry& entry, const Instance& instance,
                             const std::vector<std::string>& reported, volumes::Catalog& catalog) {
  const App& app = Core::ran(entry, instance);
  const volumes::Catalog::Found formers = catalog.anonymous_of(holder_of(app, instance.index).name);
  const volumes::Catalog::Found placeholders = catalog.anonymous_of(placeholder_user(app));
  if (formers.empty() && placeholders.empty()) {
    return;
  }
  std::vector<Mount> mounts = mounts_of(app);
  std::erase_if(mounts, [&](const Mount& mount) {
    // A VOLUME below the mount is reported by containerizer/volumes/replaced_volumes.cc.
    const auto is_hidden = [&](const volumes::Volume* one) {
      const std::string below = fmt::format("_{:08x}.{}", crc32c(0, mount.target), one->name);
      return one->is_live() &&
             (is_volume_at(one->name, mount.target) || std::ranges::contains(reported, below));
    };
    const auto was_there = [&](const auto* one) { return mount_of(one).target == mount.target; };
    return !mount.writes || !(std::ranges::any_of(formers, is_hidden) ||
                              std::ranges::any_of(placeholders, was_there));
  });
  for (const volumes::Volume* one : placeholders) {
    if (app.version == entry.app.version &&
        std::ranges::none_of(mounts, std::bind_front(&Mount::is, mount_of(one)))) {
      catalog.apply(volumes::Marked{one->key(), std::nullopt});
    }
  }
  for (const Mount& mount : mounts) {
    const volumes::Volume placeholder{
        .kind = volumes::Kind::anonymous,
        .name = fmt::format("{}:{}:{}", as_word(app.name), mount.name, mount.target),
        .name_space = volume_namespace_of(app),
        .owner = {volumes::Owner::Kind::app, app.name},
        .node = {instance.agent_id, instance.agent_name},
        .is_written = false,
        .users = {placeholder_user(app)}};
    if (catalog.find(placeholder.key()) == nullptr) {
      catalog.apply(volumes::Placed{placeholder});
      catalog.apply(volumes::Marked{placeholder.key(), volumes::State::set_aside});
    }
  }
}

std::string why_leaves_newest_data(const Core& core, const App& app,
                                   std::span<const App> together) {
  auto replacing = core.volumes().anonymous_of(placeholder_user(app)) |
                   std::views::transform(mount_of) | std::ranges::to<std::vector>();
  if (!keeps_image_volumes(app) ||
      (replacing.empty() && core.volumes().anonymous_of_app(app.name).empty())) {
    return "";
  }
  const auto known = core.apps().find(app.name);
  const bool exists = known != core.apps().end() && !known->second.removed;
  const App deleted;
  const App& before = exists ? known->second.app : deleted;
  const std::vector<Mount> present = mounts_of(before);
  const std::vector<Mount> wanted = mounts_of(app);
  for (const Mount& one : wanted) {
    if (one.kind == volumes::Kind::named && one.writes && !is_covered(present, one.target)) {
      if (std::string why = why_is_no_copy(core, app, one.name, one.target, together);
          !why.empty()) {
        return why;
      }
    }
  }
  // A restore or an import may have filled it before any task has run.
  std::ranges::copy_if(present, std::back_inserter(replacing), [&](const Mount& one) {
    return one.writes && !image_volumes_at(core, app, one.target).empty() &&
           !node_with_data(core, app, one.name).empty();
  });
  for (const Mount& one : replacing) {
    if (!is_covered(wanted, one.target) && (!exists || is_covered(present, one.target))) {
      if (std::string why = why_is_older(core, app, before, one); !why.empty()) {
        return why;
      }
    }
  }
  return "";
}

}  // namespace synod::services::core
