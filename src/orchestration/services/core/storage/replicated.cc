#include "orchestration/services/core/storage/replicated.h"

#include <algorithm>

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/storage/bindings.h"

namespace synod::services::core {

bool asks_for_replicas(const App& app) {
  return !app.claims.empty() && app.labels.contains(replicas_label) &&
         app.labels.at(replicas_label) == "2";
}

std::string volume_namespace_of(const App& app) {
  return volumes::namespace_of(user_of(app, 1).place);
}

std::set<std::string> named_volumes_of(const App& app) {
  std::set<std::string> names;
  for (const volumes::Claim& claim : app.claims) {
    if (claim.kind == volumes::Kind::named) {
      names.insert(claim.name);
    }
  }
  return names;
}

volumes::Catalog::Found live_copies(const Core& core, const App& app, const std::string& name) {
  volumes::Catalog::Found copies = core.volumes().named(name);
  std::erase_if(copies, [&](const volumes::Volume* one) {
    return !one->is_live() || !volumes::is_visible(*one, user_of(app, 1).place);
  });
  return copies;
}

std::string why_not_replicable(const App& app) {
  return app.global             ? "it is global"
         : !app.volumes.empty() ? "it has a persistent volume that was created without replicas"
         : writes_to(app, volumes::Kind::anonymous) ? "it has an anonymous volume; give that a name"
         : writes_to(app, volumes::Kind::directory) ? "it writes to a directory of its node"
         : app.labels.contains(pin_label) && !app.labels.contains(one_off_label)
             ? "it is pinned to its node; its project must be portable, and span machines"
         : needs_own_agent(app) && app.instances > 1 ? "each of its instances has its own volumes"
                                                     : "";
}

const volumes::Replication* replication_of(const Core& core, const App& app) {
  const volumes::Replicated& all = core.volumes().replicated();
  for (std::size_t i = 0; !all.empty() && i < app.claims.size(); ++i) {
    const auto found = all.find({volume_namespace_of(app), app.claims[i].name});
    if (found != all.end() && app.claims[i].kind == volumes::Kind::named) {
      return &found->second;
    }
  }
  return nullptr;
}

const volumes::Replication* replication_followed(const Core& core, const App& app) {
  const volumes::Replication* found = replication_of(core, app);
  if (found == nullptr && !core.volumes().replicated().empty()) {
    for (const Core::Entry* other : colocated_apps(core, app)) {
      found = found != nullptr ? found : replication_of(core, other->app);
    }
  }
  return found;
}

bool fails_over_with_replicas(const Core& core, const App& app) {
  return asks_for_replicas(app) || replication_followed(core, app) != nullptr ||
         std::ranges::any_of(colocated_apps(core, app),
                             [](const Core::Entry* one) { return asks_for_replicas(one->app); });
}

std::vector<const Core::Entry*> colocated_apps(const Core& core, const App& app) {
  std::vector<const Core::Entry*> found;
  if (!app.colocated) {
    return found;
  }
  const std::string group = group_of(app.name);
  for (auto it = begin_below(core.apps(), group), last = end_below(core.apps(), group); it != last;
       ++it) {
    if (it->second.app.colocated && !it->second.removed && group_of(it->first) == group) {
      found.push_back(&it->second);
    }
  }
  return found;
}

std::set<std::string> cordon_exceptions(const Core& core) {
  std::set<std::string> agents;
  for (const auto& [key, copies] : core.volumes().replicated()) {
    if (copies.overrides_cordon) {
      agents.insert(copies.primary.id);
    }
  }
  return agents;
}

bool awaits_replicas(const Core& core, const App& app) {
  const volumes::Replication* first = replication_of(core, app);
  if (first == nullptr && !asks_for_replicas(app)) {
    return false;
  }
  const std::set<std::string> names = named_volumes_of(app);
  if (first == nullptr) {  // one that has data runs on until it can be converted
    return !names.empty() && std::ranges::all_of(names, [&](const std::string& name) {
      return live_copies(core, app, name).empty();
    });
  }
  return std::ranges::any_of(names, [&](const std::string& name) {
    const auto found = core.volumes().replicated().find({volume_namespace_of(app), name});
    return found == core.volumes().replicated().end() || !found->second.is_available ||
           found->second.primary != first->primary;
  });
}

void count_replicas(const volumes::Replicated& all, int factor, Quotas* quotas) {
  for (const auto& [key, copies] : all) {
    Quotas::Amounts amounts = {};
    amounts[Quotas::disk_index] = factor * copies.disk_mib * 1000;
    quotas->add(key.first.substr(1), amounts);
  }
}

std::int64_t disk_of_replicas(const Core& core, const std::string& folder) {
  const volumes::Replicated& all = core.volumes().replicated();
  const std::string name_space = "/" + folder;
  std::int64_t total = 0;
  for (auto it = all.lower_bound({name_space, ""});
       it != all.end() && it->first.first == name_space; ++it) {
    total += it->second.disk_mib * 1000;
  }
  return total;
}

}  // namespace synod::services::core
