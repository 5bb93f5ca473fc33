#include "orchestration/services/core/storage/unknown_volumes.h"

#include <algorithm>

#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/replicated.h"

namespace synod::services::core {
namespace {

// An awaited node is a lock on this name, which no volume can have.
constexpr char all_unknown_volumes[] = "*";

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
      const std::string& node = *nodes.begin();
      return "the cluster was restored or recovered, and " +
             (node == any_absent_node ? "a node that has not returned" : node) +
             " may have a volume named " + claim.name +
             ". Bring the surviving nodes back, remove the lost ones, and run `synod node set "
             "--all-returned`; or accept an empty volume with the label synod.storage.replicas=1";
    }
  }
  return "";
}

}  // namespace

volumes::Change await_nodes(const std::set<std::string>& nodes) {
  volumes::Locked lock{"restore of the cluster", {}};
  for (const std::string& node : nodes) {
    lock.keys.insert({node, all_unknown_volumes});
  }
  return lock;
}

std::set<std::string> awaited_nodes(const Core& core) {
  return core.volumes().locked_nodes(all_unknown_volumes);
}

std::string why_awaits(const std::set<std::string>& nodes, const Core& core, const App& app) {
  Instance first;
  first.index = 1;
  return why_held(nodes, core, app, first);
}

std::string why_awaits_nodes(const Core& core, const Core::Entry& entry, const Instance& instance) {
  const App& app = Core::definition(entry, instance.index);
  return app.claims.empty() || entry.without_volumes.contains(place_of(instance.index))
             ? ""
             : why_held(awaited_nodes(core), core, app, instance);
}

}  // namespace synod::services::core
