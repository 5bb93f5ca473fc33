#include <fmt/format.h>
#include <fmt/ranges.h>

#include "orchestration/conditions/catalog.h"
#include "orchestration/controllers/replication/api.h"
#include "orchestration/services/core/storage/unknown_volumes.h"

namespace synod::services::replicas {
namespace {

using replication::Resource;
using replication::Stage;
using replication::Sync;

struct Summary {
  std::string state;
  std::string message = {};
  bool is_wrong = false;
  bool is_redundant = false;  // all its volumes have two current copies
};

std::int64_t synced_percent(const Tracked& one) {
  const auto& primary = one.seen.primary;
  const std::int64_t left = primary ? primary->device.out_of_sync_kib / 1024 : one.record.size_mib;
  return one.record.sync == Sync::current
             ? 100
             : std::clamp<std::int64_t>(100 - left * 100 / one.record.size_mib, 0, 99);
}

std::string copy_in_words(const replication::Member& member,
                          const std::optional<replication::Copy>& copy) {
  return !copy                  ? member.name + " does not answer"
         : copy->device.is_hung ? "I/O on " + member.name + " has hung; restart that node"
         : !copy->error.empty()
             ? "on " + member.name + " " + copy->error
             : fmt::format("the disk on {} is {}", member.name, to_string(copy->device.disk));
}

// Its copy is current all the same.
std::string why_unreliable(const Controller& controller, const replication::Member& standby) {
  const placement::Node* node = controller.node_of(standby);
  if (node != nullptr && node->availability == placement::Availability::full) {
    return standby.name + " is out of disk space, so no app could start on its copy";
  }
  return node != nullptr && node->is_emptied
             ? fmt::format(
                   "{0} is drained, but has the only other copy. Run `synod drain {0} --off`, or "
                   "shut down or remove that node, so that a spare gets a copy",
                   standby.name)
             : "";
}

Summary differences_of(const Resource& record) {
  const replication::Integrity& known = record.integrity;
  const std::string found = fmt::format(
      "the copies on {} and {} differ in {}{} KiB", record.primary.name, record.standby.name,
      known.comparison == 0 ? "" : "at least ", known.differing_kib);
  if (known.kept == record.primary.id ||
      (known.kept == record.standby.id && record.sync == Sync::current)) {
    return {"Repairing", found, true};
  }
  return {"Damaged",
          record.sync == Sync::current
              ? found
              : found + ", and " + record.standby.name + " gets no writes until that is repaired",
          true};
}

Summary redundancy_of(const Controller& controller, const Tracked& one) {
  const Resource& record = one.record;
  const auto& [primary, standby] = std::tie(one.seen.primary, one.seen.standby);
  const bool is_useful = is_standby_useful(record, one.seen);
  if (record.integrity.differing_kib > 0) {
    return differences_of(record);
  }
  if (record.integrity.has_errors) {
    return {"Damaged", "its file system has errors, and may reject writes", true};
  }
  if (primary && primary->files.lacks_volume) {
    return {"Damaged", "a volume is missing from its file system", true};
  }
  if (record.sync == Sync::syncing && is_useful) {
    return {"Syncing",
            fmt::format("the copy on {} is {}% in sync", record.standby.name, synced_percent(one)),
            true};
  }
  if (record.sync != Sync::current || one.seen.standby_useless > Duration::seconds(10)) {
    const std::string why = !is_useful || record.sync != Sync::current ? why_not_connected(one)
                            : one.needed_node.empty()
                                ? "both of its nodes are drained"
                                : "a copy moves to the node that has a local volume of its app";
    return {"Degraded",
            (why.empty() ? copy_in_words(record.standby, standby) : why) +
                (one.no_spare.empty() ? "" : "; " + one.no_spare),
            true};
  }
  if (primary && !primary->error.empty()) {
    return {"Degraded", copy_in_words(record.primary, primary), true};
  }
  if (primary && (primary->files.used_mib + primary->files.import_mib) * 10 >
                     std::max(one.seen.size_mib_allowed, record.size_mib) * 9) {
    return {"Full", "the disk quota or the free space of a node keeps it from growing", true};
  }
  const bool is_complete = record.names(replication::Content::ready) == record.names();
  if (const std::string why = why_unreliable(controller, record.standby); !why.empty()) {
    return {"Degraded", why, true, is_complete};
  }
  return {is_complete ? "Healthy" : "Converting",
          one.pull_failure.empty()
              ? ""
              : record.standby.name +
                    " must pull an image before it can take over: " + one.pull_failure,
          false, is_complete};
}

std::string why_unavailable(const Controller& controller, const Tracked& one) {
  const Resource& record = one.record;
  std::string why = copy_in_words(record.primary, one.seen.primary) + ", and " +
                    copy_in_words(record.standby, one.seen.standby);
  for (const replication::Member& former : controller.former_copies(record)) {
    why += "; " + former.name + " has an older copy that is whole";
  }
  return record.keeps_both_versions() ? why + ". " + repair_advice(record) : why;
}

Summary summary_of(const Controller& controller, const Tracked& one) {
  const Resource& record = one.record;
  if (!one.failure.empty() && !record.is_ending) {
    return {"Failed", one.failure, true};
  }
  if (record.stage == Stage::deleting) {
    return {"Deleting"};
  }
  if (have_diverged(one.found)) {
    return {"Unavailable",
            "its copies were used after different restores of the cluster. Choose one: `synod "
            "volume promote APP NODE --lose-data`",
            true};
  }
  if (!one.rival.empty()) {
    return {"Unavailable", choice_of(one), true};
  }
  if (one.is_in_doubt) {
    return {"Unavailable",
            fmt::format("the cluster was restored, so both {} and {} must report",
                        record.primary.name, record.standby.name),
            true};
  }
  if (record.stage == Stage::creating ||
      (one.available_at < one.changed_at && record.names(replication::Content::ready).empty())) {
    return {"Creating"};
  }
  const bool is_down = controller.now() - one.available_at > Duration::seconds(20);
  if (record.integrity.repair != 0 &&
      (!is_down || (one.seen.primary && one.seen.primary->error.empty()))) {
    return {"Repairing", "e2fsck corrects its file system on " + record.primary.name, true};
  }
  if (is_down) {
    return {"Unavailable", why_unavailable(controller, one), true};
  }
  if (record.stage == Stage::releasing || record.survivor != replication::Survivor::none) {
    return {"Switching"};
  }
  return redundancy_of(controller, one);
}

std::string volume_names(const Resource& record) {
  return fmt::to_string(fmt::join(record.names(), ", "));
}

conditions::Object superseded_object(const Controller& controller,
                                     const replication::StoredRecords& by_node) {
  const auto& [agent, record] = *by_node.begin();
  const std::string name = record.id + std::string(superseded_suffix);
  const std::string text =
      fmt::format("{} has other data for {}, from before the restore, in replicas/{}",
                  (record.primary.id == agent ? record.primary : record.standby).name,
                  volume_names(record), record.id);
  conditions::Object object{name, record.name_space, "Superseded", text};
  conditions::Condition& condition = object.conditions.emplace_back(
      conditions::make("ReplicaDegraded", text, name, record.name_space));
  condition.advice =
      fmt::format("To delete it: `synod volume replicate {} --off --lose-data`", name);
  if (const Tracked* holder = controller.holder_of(record);
      holder != nullptr && !holder->is_in_doubt) {
    condition.advice = fmt::format(
        "To return to it, first make the present data local: `synod volume replicate {} --off`. {}",
        holder->record.id, condition.advice);
  }
  return object;
}

}  // namespace

std::string choice_of(const Tracked& one) {
  const Resource& record = one.record;
  return fmt::format(
      "it is from before the restore, and the cluster also has {}. To use the replicated one{}: "
      "`synod volume promote {} {}`. To delete it instead: `synod volume replicate {} --off "
      "--lose-data`",
      one.rival,
      one.is_confirmed ? ""
                       : fmt::format(", once {} and {} have reported it", record.primary.name,
                                     record.standby.name),
      record.id, record.primary.name, record.id);
}

std::string repair_advice(const Resource& record) {
  return fmt::format(
      "Name the copy that is right: `synod volume repair {} NODE`. Apps read the one on {}",
      record.id, record.primary.name);
}

std::vector<conditions::Object> objects_of(const Controller& controller) {
  std::vector<conditions::Object> all;
  for (const auto& [id, one] : controller.all()) {
    const Resource& record = one.record;
    const Summary summary = summary_of(controller, one);
    conditions::Object object{id, record.name_space, summary.state,
                              fmt::format("{} on {} and {}", volume_names(record),
                                          record.primary.name, record.standby.name)};
    if (summary.is_wrong) {
      object.conditions.push_back(
          conditions::make(summary.state == "Unavailable" ? "ReplicaUnavailable"
                           : summary.state == "Damaged"   ? "ReplicaDamaged"
                                                          : "ReplicaDegraded",
                           "the replicated volume " + volume_names(record) + ": " + summary.message,
                           id, record.name_space));
      if (!one.rival.empty()) {
        object.conditions.back().advice = "Choose one; no task starts on either until then.";
      } else if (summary.state == "Damaged" && record.integrity.differing_kib > 0) {
        object.conditions.back().advice = repair_advice(record) + ".";
      } else if (summary.state == "Damaged" && !record.integrity.has_errors) {
        object.conditions.back().advice = "Restore a backup: `synod backups restore APP --all`.";
      }
    }
    all.push_back(std::move(object));
  }
  for (const auto& [id, by_node] : controller.superseded()) {
    all.push_back(superseded_object(controller, by_node));
  }
  return all;
}

conditions::Conditions conditions_of(const Controller& controller) {
  conditions::Conditions all;
  const auto waits = [&controller](const auto& one) {
    return core::has_local_data(controller.core(), one.second.app);
  };
  if (controller.awaits_all_nodes() &&
      (!controller.all().empty() || std::ranges::any_of(controller.core().apps(), waits))) {
    all.push_back(conditions::make(
        "NodesAwaited",
        "the cluster was restored or recovered, so no task starts on a local volume"));
  }
  for (const auto& [app, why] : controller.unreplicated()) {
    all.push_back(conditions::make(
        "VolumeNotReplicated", fmt::format("the volumes of {} are not replicated: {}", app, why),
        app, "/" + app));
  }
  return all;
}

void write_metrics(const Controller& controller, http::MetricsWriter& out) {
  if (controller.all().empty()) {
    return;
  }
  auto synced = out.gauge("synod_replica_synced_percent", "How much of a standby copy is current.");
  for (const auto& [id, one] : controller.all()) {
    synced.add({{"namespace", one.record.name_space}, {"replica", id}}, synced_percent(one));
  }
}

json::Value row_of(const Controller& controller, const Tracked& one) {
  const Resource& record = one.record;
  const Summary summary = summary_of(controller, one);
  std::set<std::string> apps;
  for (const core::Core::Entry* entry : controller.users_of(record)) {
    apps.insert(entry->app.name);
  }
  return json::Value::object(
      {{"id", record.id},
       {"namespace", record.name_space},
       {"volumes", replication::list_of(record.names())},
       {"apps", replication::list_of(apps)},
       {"primary", record.primary.name},
       {"standby", record.standby.name},
       {"primary_id", record.primary.id},
       {"port", record.number},
       {"size_mib", record.size_mib},
       {"used_mib",
        one.seen.primary ? json::Value(one.seen.primary->files.used_mib) : json::Value()},
       {"mounted", one.seen.primary && one.seen.primary->setup.is_open},
       {"deleted", record.stage == Stage::deleting},
       {"ending", record.is_ending},
       {"export_failure", one.export_failure},
       {"synced_percent", synced_percent(one)},
       {"comparing", record.integrity.comparison != 0},
       {"compared_at_ms", record.integrity.compared_at_ms},
       {"differing_kib", record.integrity.differing_kib},
       {"file_errors", record.integrity.has_errors},
       {"repairing", record.integrity.repair != 0},
       {"redundant", summary.is_redundant},
       {"state", summary.state},
       {"message", summary.message}});
}

}  // namespace synod::services::replicas
