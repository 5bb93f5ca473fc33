#include "orchestration/services/core/storage/replaced_volumes.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "orchestration/services/core/storage/image_volumes.h"
#include "orchestration/services/core/storage/replicated.h"
#include "platform/base/checksum.h"

namespace synod::services::core {
namespace {

// Their names end as mesos::VolumeLabels::anonymous_name() makes them.
volumes::Catalog::Found image_volumes_at(const Core& core, const App& app,
                                         const std::string& target) {
  const std::string end = fmt::format("-{:08x}", crc32c(0, target));
  volumes::Catalog::Found found = core.volumes().anonymous_of_app(app.name);
  std::erase_if(found, [&end](const volumes::Volume* one) {
    return !one->is_live() || !one->name.ends_with(end);
  });
  return found;
}

bool has_mount_over(const App& app, const std::string& target) {
  const auto covers = [&target](const std::string& one) {
    return (target + "/").starts_with(one + "/");
  };
  return std::ranges::any_of(app.claims, [&covers](const volumes::Claim& claim) {
    return claim.kind != volumes::Kind::anonymous && std::ranges::any_of(claim.targets, covers);
  });
}

// The named volumes that `app` writes to where `other` has no mount, each with that path.
std::multimap<std::string, std::string> mounts_only_of(const App& app, const App& other) {
  std::multimap<std::string, std::string> mounts;
  for (const volumes::Claim& claim : app.claims) {
    for (const std::string& target : claim.targets) {
      if (claim.kind == volumes::Kind::named && claim.writes && !has_mount_over(other, target)) {
        mounts.emplace(claim.name, target);
      }
    }
  }
  return mounts;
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
  if (former.empty()) {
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
  std::set<std::string> nodes;
  for (const volumes::Volume* one : former) {
    if (!nodes.insert(asks_for_replicas(app) ? "" : one->node.id).second) {
      return reason("several instances would share it", *one);
    }
  }
  return "";
}

std::string why_is_older(const Core& core, const App& app, const std::string& name,
                         const std::string& target) {
  const std::string node = node_with_data(core, app, name);
  if (node.empty() || image_volumes_at(core, app, target).empty()) {
    return "";
  }
  return fmt::format(
      "/{} would return to the older data in its image's VOLUME {}, which the volume {} has "
      "replaced. Keep that mount. To discard the newer data, delete the app and {}",
      app.name, target, name, removal_of(name, node));
}

}  // namespace

std::string why_leaves_newest_data(const Core& core, const App& app,
                                   std::span<const App> together) {
  const auto known = core.apps().find(app.name);
  if (known == core.apps().end() || known->second.removed || !keeps_image_volumes(app) ||
      core.volumes().anonymous_of_app(app.name).empty()) {
    return "";
  }
  const App& before = known->second.app;
  for (const auto& [name, target] : mounts_only_of(app, before)) {
    if (std::string why = why_is_no_copy(core, app, name, target, together); !why.empty()) {
      return why;
    }
  }
  for (const auto& [name, target] : mounts_only_of(before, app)) {
    if (std::string why = why_is_older(core, app, name, target); !why.empty()) {
      return why;
    }
  }
  return "";
}

}  // namespace synod::services::core
