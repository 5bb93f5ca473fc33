#include "orchestration/controllers/volumes/backup_targets.h"

#include <map>

#include "orchestration/services/core/names.h"
#include "orchestration/services/records/volume_json.h"

namespace synod::services::volume_ops {
namespace {

// A shared volume is saved with the app that says how. The lowest comes first.
int backup_rank(const core::App& app) {
  const auto mode = app.labels.find("backup.mode");
  const auto any = app.labels.lower_bound("backup.");
  if (any == app.labels.end() || !any->first.starts_with("backup.") ||
      (mode != app.labels.end() && mode->second == "off")) {
    return 2;
  }
  return app.labels.contains("backup.command") ? 0 : 1;
}

class BackupTargets {
 public:
  explicit BackupTargets(const Situation& situation) : situation_(situation) {}

  json::Value rows() {
    std::multimap<int, const Mounter*> ranked;
    for (const Mounter& one : situation_.mounters) {
      if (!one.ends_by_itself && !one.agent_id.empty()) {
        ranked.emplace(backup_rank(situation_.core.apps().at(one.app).app), &one);
      }
    }
    for (const bool writes : {true, false}) {
      for (const auto& [rank, one] : ranked) {
        add_of_app(*one, writes);
      }
    }
    for (const auto& [key, volume] : situation_.core.volumes().all()) {
      // Its user may have deleted a directory that the service no longer mounts, and an anonymous
      // volume on another agent is superseded.
      const bool is_unmounted =
          volume.kind != volumes::Kind::named &&
          situation_.core.apps().contains(volumes::app_of(app_volume_of(volume).mounted_by));
      if (volume.is_live() && volume.is_written && !is_unmounted) {
        add_idle(volume);
      }
    }
    json::Value rows = json::Value::array();
    for (const auto& [key, row] : rows_) {
      if (situation_.pass.may(access::Right::read, row.place)) {
        rows.push(json::Value::object(
            {{"target", std::get<0>(key)},
             {"kind", std::get<1>(key)},
             {"volume_id", std::get<2>(key)},
             {"project", row.project},
             {"namespace", row.name_space},
             {"path", row.place},
             {"uses", row.uses},
             {"volumes", json::Value::Array(row.names.begin(), row.names.end())}}));
      }
    }
    return rows;
  }

 private:
  struct Row {
    std::string place;
    std::string project;
    std::string name_space = {};  // of a volume without an app
    std::set<std::string> names = {};
    json::Value uses = json::Value::array();
  };

  void add_use(Row& row, const Mounter& user, const AppVolume& volume, bool writes) const {
    const char* state = !situation_.facts.is_reachable(user.agent_id) ? "unavailable"
                        : user.has_task                               ? "in use"
                                                                      : "idle";
    row.names.insert(volume.name);
    row.uses.push(json::Value::object({{"instance", user.instance},
                                       {"name", volume.name},
                                       {"type", volume_kind_name(volume.kind)},
                                       {"agent_id", user.agent_id},
                                       {"state", state},
                                       {"writes", writes}}));
  }

  bool is_new(const std::string& agent, const AppVolume& volume) {
    if (volume.is(volumes::Kind::directory)) {
      const DirectoryRule rule = situation_.rule_of(volume);
      if (!rule.is_default || !rule.is_allowed) {
        return false;
      }
    }
    return covered_.insert({agent, volume.path}).second;
  }

  // A project with data also needs its read-only files on another node.
  void add_of_app(const Mounter& one, bool writes) {
    const bool is_service =
        situation_.core.apps().at(one.app).app.labels.contains(core::project_label);
    const std::string project = is_service ? core::group_of(one.app) : "";
    for (const AppVolume& volume : one.volumes) {
      const volumes::Volume* known = situation_.core.volumes().find({one.agent_id, volume.name});
      const bool exists = volume.is(volumes::Kind::persistent) || one.has_run ||
                          (known != nullptr && known->users.contains(one.name()));
      const bool is_due = writes ? volume.writes && exists
                                 : !volume.writes && volume.is(volumes::Kind::directory) &&
                                       with_data_.contains(project);
      if (is_due && is_new(one.agent_id, volume)) {
        add_use(rows_.try_emplace({one.app, "app", ""}, Row{one.place, project}).first->second, one,
                volume, writes);
        with_data_.insert(project);
      }
    }
  }

  void add_idle(const volumes::Volume& volume) {
    using Owner = volumes::Owner::Kind;
    if (volume.state == volumes::State::creating ||
        !is_new(volume.node.id, app_volume_of(volume))) {
      return;
    }
    const std::string& owner = volume.owner.name;
    const bool is_of_project = volume.owner.kind == Owner::project;
    const bool is_of_job =
        volume.owner.kind == Owner::job && !situation_.core.apps().contains(owner);
    Row& row =
        rows_
            .try_emplace(is_of_project ? Key(owner, "project", "")
                         : is_of_job   ? Key(owner, "job", "")
                                       : Key(volume.name, "volume", volume.id),
                         Row{place_of(volume), is_of_project ? owner : "", volume.name_space})
            .first->second;
    add_use(row, {.app = "", .instance = 1, .agent_id = volume.node.id}, app_volume_of(volume),
            true);
  }

  using Key = std::tuple<std::string, std::string, std::string>;  // target, kind, volume's id
  const Situation& situation_;
  std::map<Key, Row> rows_;
  std::set<volumes::Key> covered_;
  std::set<std::string> with_data_;  // projects
};

}  // namespace

json::Value backup_targets(const Situation& situation) { return BackupTargets(situation).rows(); }

}  // namespace synod::services::volume_ops
