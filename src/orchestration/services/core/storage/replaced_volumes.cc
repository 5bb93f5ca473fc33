#include "orchestration/services/core/storage/replaced_volumes.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "orchestration/services/core/storage/image_volumes.h"
#include "orchestration/services/core/storage/replicated.h"
#include "platform/base/checksum.h"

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

bool has_mount_over(const App& app, const std::string& target) {
  const auto covers = [&target](const std::string& one) {
    return (target + "/").starts_with(one + "/");
  };
  return std::ranges::any_of(app.claims, [&covers](const volumes::Claim& claim) {
    return claim.kind != volumes::Kind::anonymous && std::ranges::any_of(claim.targets, covers);
  });
}

using Mount = std::pair<const volumes::Claim*, std::string>;  // with its path in the container

// Those that `app` writes to where `other` has none.
std::vector<Mount> mounts_only_of(const App& app, const App& other) {
  std::vector<Mount> mounts;
  for (const volumes::Claim& claim : app.claims) {
    for (const std::string& target : claim.targets) {
      if (claim.writes && !has_mount_over(other, target)) {
        mounts.emplace_back(&claim, target);
      }
    }
  }
  return mounts;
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

std::string why_is_older(const Core& core, const App& app, const volumes::Claim& claim,
                         const std::string& target) {
  const std::string node = node_with_data(core, app, claim.name);
  if (node.empty() || image_volumes_at(core, app, target).empty()) {
    return "";
  }
  return fmt::format(
      "/{} would return to the older data in its image's VOLUME {}, which {} has replaced. Keep "
      "that mount. To discard the newer data, delete the app and {}",
      app.name, target, claim.name,
      claim.kind == volumes::Kind::named ? removal_of(claim.name, node)
                                         : "empty that directory on " + node);
}

}  // namespace

// As mesos::VolumeLabels::anonymous_name() makes it.
bool is_volume_at(std::string_view name, const std::string& target) {
  return name.ends_with(fmt::format("-{:08x}", crc32c(0, target)));
}

std::string why_leaves_newest_data(const Core& core, const App& app,
                                   std::span<const App> together) {
  if (!keeps_image_volumes(app) || core.volumes().anonymous_of_app(app.name).empty()) {
    return "";
  }
  const auto known = core.apps().find(app.name);
  const App deleted;
  const App& before =
      known == core.apps().end() || known->second.removed ? deleted : known->second.app;
  for (const auto& [claim, target] : mounts_only_of(app, before)) {
    if (claim->kind != volumes::Kind::named) {
      continue;
    }
    if (std::string why = why_is_no_copy(core, app, claim->name, target, together); !why.empty()) {
      return why;
    }
  }
  for (const auto& [claim, target] : mounts_only_of(before, app)) {
    if (std::string why = why_is_older(core, app, *claim, target); !why.empty()) {
      return why;
    }
  }
  return "";
}

}  // namespace synod::services::core
