#include "orchestration/services/core/storage/unknown_volumes.h"

#include <algorithm>

#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/replicated.h"

namespace synod::services::core {
namespace {

// An awaited node is a lock on one of these names, which no volume can have.
constexpr char all_unknown_volumes[] = "*";
constexpr char all_known_volumes[] = "**";

std::string awaited_in_words(const std::set<std::string>& nodes, const std::string& what) {
  return "the cluster was restored or recovered, and " +
         (*nodes.begin() == any_absent_node ? "a node that has not returned" : *nodes.begin()) +
         " may have " + what +
         ". Bring the surviving nodes back, remove the lost ones, and run `synod node set "
         "--all-returned`";
}

// A global app's volumes never move. A member of an ensemble catches up by itself.
bool would_use_known_copy(const Core& core, const App& app, const Instance& instance) {
  if (app.global || !ensemble_of(app).empty() || replication_of(core, app) != nullptr) {
    return false;
  }
  const auto is_known = [&](const volumes::Claim& claim) {
    return std::ranges::any_of(core.volumes().named(claim.name), [&](const volumes::Volume* one) {
      return volumes::is_visible(*one, user_of(app, 1).place);
    });
  };
  return (!app.volumes.empty() && !instance.home.empty() && !instance.home_is_new) ||
         std::ranges::any_of(recorded_claims(app), is_known);
}

// The catalog has no record of it where the instance would start.
bool would_create(const Core& core, const App& app, const Instance& instance,
                  const volumes::Claim& claim) {
  const volumes::Catalog& catalog = core.volumes();
  if (!instance.home.empty()) {
    return catalog.find({instance.home, claim.name}) == nullptr;
  }
  if (!claim.writes || app.labels.contains(pin_label)) {
    return std::ranges::none_of(catalog.named(claim.name), [&](const volumes::Volume* one) {
      return (one->is_live() || !(one->is_written || claim.writes)) &&
             volumes::is_visible(*one, user_of(app, 1).place);
    });
  }
  const volumes::Volume* bound = bound_volume(core, app, instance.index);
  return bound == nullptr || catalog.find({bound->node.id, claim.name}) == nullptr;
}

std::string why_held(const std::set<std::string>& nodes, const Core& core, const App& app,
                     const Instance& instance) {
  // The label is a consent, or leaves the wait to controllers/replication.
  if (nodes.empty() || app.global || app.labels.contains(replicas_label) ||
      replication_of(core, app) != nullptr) {
    return "";
  }
  for (const volumes::Claim& claim : app.claims) {
    if (claim.kind == volumes::Kind::named && would_create(core, app, instance, claim)) {
      return awaited_in_words(nodes, "a volume named " + claim.name) +
             "; or accept an empty volume with the label synod.storage.replicas=1";
    }
  }
  return "";
}

}  // namespace

volumes::Change await_nodes(const AwaitedNodes& nodes) {
  volumes::Locked lock{"restore of the cluster", {}};
  for (const std::string& node : nodes.for_new_volumes) {
    lock.keys.insert({node, all_unknown_volumes});
  }
  for (const std::string& node : nodes.for_known_volumes) {
    lock.keys.insert({node, all_known_volumes});
  }
  return lock;
}

AwaitedNodes awaited_nodes(const Core& core) {
  return {core.volumes().locked_nodes(all_unknown_volumes),
          core.volumes().locked_nodes(all_known_volumes)};
}

std::string why_awaits(const std::set<std::string>& nodes, const Core& core, const App& app) {
  Instance first;
  first.index = 1;
  return why_held(nodes, core, app, first);
}

std::string why_awaits_nodes(const Core& core, const Core::Entry& entry, const Instance& instance) {
  const App& app = Core::definition(entry, instance.index);
  if ((app.claims.empty() && app.volumes.empty()) ||
      entry.without_volumes.contains(place_of(instance.index))) {
    return "";
  }
  const AwaitedNodes nodes = awaited_nodes(core);
  return !nodes.for_known_volumes.empty() && would_use_known_copy(core, app, instance)
             ? awaited_in_words(nodes.for_known_volumes, "a newer copy of its volumes")
             : why_held(nodes.for_new_volumes, core, app, instance);
}

}  // namespace synod::services::core
