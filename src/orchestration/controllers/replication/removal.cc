#include "orchestration/controllers/replication/removal.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace synod::services::replicas {
namespace {

using replication::Content;
using replication::Member;
using replication::Resource;
using replication::Stage;

bool has_current_copy(const NodeLinks& links, const Tracked& one, const Member& member) {
  const NodeReport* report = links.report(member.id);
  return !one.is_in_doubt &&
         (member == one.record.primary || one.record.sync == replication::Sync::current) &&
         report != nullptr && report->copies.contains(one.record.id) &&
         report->copies.at(one.record.id).device.disk == replication::Disk::up_to_date;
}

// Its apps will start on the standby, once the primary has let go.
bool is_handing_over(const Controller& controller, const Tracked& one) {
  const placement::Node* standby = controller.node_of(one.record.standby);
  return one.record.stage == Stage::releasing ||
         (one.record.sync == replication::Sync::current && standby != nullptr &&
          standby->availability == placement::Availability::active &&
          std::ranges::any_of(controller.users_of(one.record), [](const core::Core::Entry* user) {
            return !user->removed && user->app.instances != 0;
          }));
}

}  // namespace

json::Value removal_view(const Controller& controller, const std::string& agent) {
  const NodeLinks& links = controller.links();
  json::Value view = json::Value::object();
  std::set<std::string> apps;
  std::set<std::string> volumes;
  for (const auto& [id, tracked] : controller.all()) {
    const Tracked& one = tracked;
    const Resource& record = one.record;
    const std::set<std::string> ready = record.names(Content::ready);
    if (record.stage == Stage::deleting || ready.empty() || !record.nodes().contains(agent)) {
      continue;
    }
    volumes.insert(ready.begin(), ready.end());
    for (const core::Core::Entry* user : controller.users_of(record)) {
      if (core::why_not_replicable(user->app).empty() &&
          std::ranges::includes(ready, core::named_volumes_of(user->app))) {
        apps.insert(user->app.name);
      }
    }
    const std::string names = fmt::to_string(fmt::join(ready, ", "));
    const Member& other = record.primary.id == agent ? record.standby : record.primary;
    if (record.integrity.differing_kib > 0 && record.has_member(agent)) {
      view.set("refusal", fmt::format("the copies of the replicated volume {} differ. Run `synod "
                                      "volume repair` first, or pass --lose-data",
                                      names));
    } else if (!has_current_copy(links, one, other) &&
               (record.has_member(agent) || !has_current_copy(links, one, record.standby))) {
      const bool may_answer = links.report(other.id) == nullptr &&
                              links.silent_for(other.id) < replication::failover_after;
      view.set(may_answer ? "unknown" : "refusal",
               fmt::format("it may have the only usable copy of the replicated volume {}, because "
                           "the one on {} is not current or not reachable. Wait until `synod "
                           "volume ls` shows another copy, or pass --lose-data",
                           names, other.name));
    } else if (record.primary.id == agent) {
      view.set("switching", fmt::format("the replicated volume {} switches over to {}, which must "
                                        "take tasks",
                                        names, other.name));
      if (is_handing_over(controller, one)) {
        view.set("handover",
                 fmt::format("the replicated volume {} switches over to {}", names, other.name));
      }
    } else if (record.stage == Stage::releasing || record.survivor != replication::Survivor::none) {
      view.set("switching", fmt::format("the replicated volume {} is switching over", names));
    }
  }
  for (const auto& [id, by_node] : controller.superseded()) {
    if (by_node.contains(agent)) {
      view.set(
          "refusal",
          fmt::format(
              "it has data for {} from before the restore. See `synod status`, or pass --lose-data",
              fmt::join(by_node.at(agent).names(), ", ")));
    }
  }
  return view.set("apps", replication::list_of(apps)).set("volumes", replication::list_of(volumes));
}

}  // namespace synod::services::replicas
