#include "orchestration/services/core/storage/unknown_volumes.h"

#include <algorithm>

#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/image_volumes.h"
#include "orchestration/services/core/storage/replicated.h"

namespace synod::services::core {
namespace {

// An awaited node is a lock on this name, which no volume can have.
constexpr char all_volumes[] = "*";

// Likewise for the node that has a newer copy of this one.
std::string mark_of_older(const volumes::Key& key) { return "*" + key.node + " " + key.name; }

bool has_known_copy(const Core& core, const App& app) {
  const std::string place = user_of(app, 1).place;
  return std::ranges::any_of(recorded_claims(app), [&](const volumes::Claim& claim) {
    return std::ranges::any_of(core.volumes().named(claim.name), [&](const volumes::Volume* one) {
      return volumes::is_visible(*one, place);
    });
  });
}

}  // namespace

volumes::Change await_nodes(const std::set<std::string>& nodes) {
  volumes::Locked lock{"restore of the cluster", {}};
  for (const std::string& node : nodes) {
    lock.keys.insert({node, all_volumes});
  }
  return lock;
}

std::set<std::string> awaited_nodes(const Core& core) {
  return core.volumes().locked_nodes(all_volumes);
}

volumes::Change note_newer_copies(const std::map<volumes::Key, volumes::Node>& nodes) {
  volumes::Locked lock{"newer copies", {}};
  for (const auto& [older, node] : nodes) {
    lock.keys.insert({node.name, mark_of_older(older)});
  }
  return lock;
}

std::string node_with_newer_copy(const Core& core, const volumes::Key& key) {
  const std::set<std::string> nodes = core.volumes().locked_nodes(mark_of_older(key));
  return nodes.empty() ? "" : *nodes.begin();
}

std::string node_with_newer_copy(const Core& core, const App& app, const Instance& instance) {
  std::vector<volumes::Claim> claims = app.claims;
  for (const auto* one : core.volumes().anonymous_of(holder_of(app, instance.index).name)) {
    claims.push_back({one->kind, one->name});
  }
  std::string node;
  for (const volumes::Claim& claim : claims) {
    node = node.empty() ? node_with_newer_copy(core, {instance.home, claim.name}) : node;
  }
  return node;
}

// A global app's volumes never move, a member of an ensemble catches up by itself, and the nodes of
// a replicated volume agree on its newest copy.
bool has_local_data(const Core& core, const App& app) {
  const bool has_volumes = !app.volumes.empty() || !recorded_claims(app).empty() ||
                           image_volume_of(core, app, 1) != nullptr;
  return has_volumes && !app.global && ensemble_of(app).empty() &&
         replication_of(core, app) == nullptr;
}

std::string why_awaits_nodes(const Core& core, const App& app) {
  const std::set<std::string> nodes = awaited_nodes(core);
  if (nodes.empty() || !has_local_data(core, app)) {
    return "";
  }
  const bool would_be_empty =
      app.volumes.empty() && !has_known_copy(core, app) && image_volume_of(core, app, 1) == nullptr;
  // The label is a consent, or leaves the wait to controllers/replication.
  if (would_be_empty && app.labels.contains(replicas_label)) {
    return "";
  }
  return "the cluster was restored or recovered, and " +
         (*nodes.begin() == any_absent_node ? "a node that has not returned" : *nodes.begin()) +
         " may have a newer copy of its volumes. Bring the surviving nodes back, remove the lost "
         "ones, and run `synod node set --all-returned`" +
         (would_be_empty ? "; or accept empty volumes with the label synod.storage.replicas=1"
                         : "");
}

std::string why_awaits_nodes(const Core& core, const Core::Entry& entry, const Instance& instance) {
  const App& app = Core::definition(entry, instance.index);
  const bool needs_no_copy =
      (app.claims.empty() && app.volumes.empty() && app.keeps != Keeps::volumes) ||
      entry.without_volumes.contains(place_of(instance.index));
  return needs_no_copy ? "" : why_awaits_nodes(core, app);
}

}  // namespace synod::services::core
