#include "orchestration/controllers/volumes/backup_targets.h"

#include <algorithm>
#include <map>
#include <utility>

#include "orchestration/services/core/eviction/at_most_once.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/records/volume_json.h"
#include "platform/base/text/strings.h"

namespace synod::services::volume_ops {
namespace {

bool opts_out_of_backups(const core::App& app) {
  const auto mode = app.labels.find("backup.mode");
  return mode != app.labels.end() && mode->second == "off";
}

// A shared volume is saved with the app that says how. The lowest comes first.
int backup_rank(const core::App& app) {
  if (app.labels.contains(core::like_label)) {
    return 3;  // no restore would look for that name
  }
  const auto any = app.labels.lower_bound("backup.");
  if (any == app.labels.end() || !any->first.starts_with("backup.") || opts_out_of_backups(app)) {
    return 2;
  }
  return app.labels.contains("backup.command") ? 0 : 1;
}

// The backup of a volume that no app mounts.
struct IdleTarget {
  std::string target;
  std::string kind;
  std::string volume_id = {};
  std::string name = {};  // as in the repository
};

std::string backup_name_of_job(std::string id) {
  std::ranges::replace(id, '.', '/');
  return id + "@job";
}

IdleTarget idle_target_of(const core::Core& core, const volumes::Volume& volume) {
  const std::string& owner = volume.owner.name;
  if (volume.owner.kind == volumes::Owner::Kind::project) {
    return {owner, "project", "", owner};
  }
  if (volume.owner.kind == volumes::Owner::Kind::job && !core.apps().contains(owner)) {
    return {owner, "job", "", backup_name_of_job(owner)};
  }
  const std::string folder = volume.name_space.size() > 1 ? volume.name_space.substr(1) + "/" : "";
  return {volume.name, "volume", volume.id, folder + volume.name + "@" + volume.id};
}

// The ids of the jobs that write to it. The volumes of a deleted job have no owner.
std::vector<std::string> jobs_writing(const volumes::Volume& volume) {
  std::vector<std::string> ids;
  for (const std::string& user : volume.users) {
    if (user.starts_with(job_user_prefix) && volume.owner.kind != volumes::Owner::Kind::nobody) {
      ids.push_back(volumes::app_of(user).substr(job_user_prefix.size()));
    }
  }
  return ids;
}

// Empty unless it is a service of one.
std::string project_of_mounter(const core::Core& core, const Mounter& one) {
  return core.apps().at(one.app).app.labels.contains(core::project_label) ? core::group_of(one.app)
                                                                          : "";
}

// Whatever has one of these in common is linked.
using Links = std::vector<std::string>;

std::vector<bool> linked_with_names(Links open, const std::vector<Links>& items) {
  std::multimap<std::string_view, std::size_t> holders;
  for (std::size_t i = 0; i < items.size(); ++i) {
    for (const std::string& link : items[i]) {
      holders.emplace(link, i);
    }
  }
  std::vector<bool> is_linked(items.size());
  while (!open.empty()) {
    const auto [first, end] = holders.equal_range(open.back());
    open.pop_back();
    for (auto it = first; it != end; it = holders.erase(it)) {
      if (!is_linked[it->second]) {
        is_linked[it->second] = true;
        open.append_range(items[it->second]);
      }
    }
  }
  return is_linked;
}

class BackupTargets {
 public:
  explicit BackupTargets(const Situation& situation) : situation_(situation) {}

  json::Value rows() {
    std::multimap<int, const Mounter*> ranked;
    for (const Mounter& one : situation_.mounters) {
      if (!one.ends_by_itself && !one.agent_id.empty()) {
        ranked.emplace(backup_rank(situation_.core.apps().at(one.app).app), &one);
        note_movable(one);
      }
    }
    for (const Use use : {Use::writes_own, Use::writes, Use::reads}) {
      for (const auto& [rank, one] : ranked) {
        add_of_app(*one, use);
      }
    }
    const volumes::Catalog::Found recorded = situation_.recorded();
    for (const volumes::Volume* volume : recorded) {
      if (volume->is_live()) {
        add_idle(*volume);
      }
    }
    for (const volumes::Volume* volume : recorded) {
      if (volume->state == volumes::State::lost && !has_successor(*volume)) {
        add_idle(*volume);
      }
    }
    json::Value rows = json::Value::array();
    for (const auto& [key, row] : rows_) {
      if (situation_.pass.may(access::Right::read, row.place)) {
        rows.push(json::Value::object(
            {{"target", std::get<0>(key)},
             {"kind", std::get<1>(key)},
             {"volume_id", std::get<2>(key)},
             {"name", row.name},
             {"lost", row.is_lost},
             {"opts_out", std::get<1>(key) == "app" &&
                              opts_out_of_backups(situation_.core.apps().at(row.name).app)},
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
  // A volume's own namespace comes first, so that its team has the backup.
  enum class Use : std::uint8_t { writes_own, writes, reads };

  struct Row {
    std::string name;
    std::string place;
    std::string project;
    std::string name_space = {};  // of a volume without an app
    bool is_lost = false;         // with a removed node, so it can only be restored
    std::set<std::string> names = {};
    json::Value uses = json::Value::array();
  };

  void add_use(Row& row, const Mounter& user, const AppVolume& volume, bool writes) const {
    const char* state = !situation_.facts.is_reachable(user.agent_id) ? "unavailable"
                        : user.has_task                               ? "in use"
                                                                      : "idle";
    const volumes::Volume* known = situation_.core.volumes().find({user.agent_id, volume.name});
    row.names.insert(volume.name);
    row.uses.push(json::Value::object({{"instance", user.instance},
                                       {"id", known == nullptr ? "" : known->id},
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

  // A global app is not restored on another node, so the backup of its sharer must have the volume.
  void note_movable(const Mounter& one) {
    if (one.is_global || !one.has_run ||
        opts_out_of_backups(situation_.core.apps().at(one.app).app)) {
      return;
    }
    for (const AppVolume& volume : one.volumes) {
      const volumes::Volume* known = situation_.core.volumes().find({one.agent_id, volume.name});
      if (volume.writes && known != nullptr && volumes::is_visible(*known, one.place)) {
        movable_.insert({one.agent_id, volume.path});
      }
    }
  }

  // A project with data also needs its read-only files on another node.
  void add_of_app(const Mounter& one, Use use) {
    const bool writes = use != Use::reads;
    const std::string project = project_of_mounter(situation_.core, one);
    for (const AppVolume& volume : one.volumes) {
      const volumes::Volume* known = situation_.core.volumes().find({one.agent_id, volume.name});
      const bool exists = volume.is(volumes::Kind::persistent) || one.has_run ||
                          (known != nullptr && known->users.contains(one.name()));
      const bool is_own = known == nullptr || volumes::is_visible(*known, one.place);
      const bool is_due = writes ? volume.writes && exists && (is_own || use == Use::writes)
                                 : !volume.writes && volume.is(volumes::Kind::directory) &&
                                       with_data_.contains(project);
      if (is_due && !(one.is_global && movable_.contains({one.agent_id, volume.path})) &&
          is_new(one.agent_id, volume)) {
        add_use(
            rows_.try_emplace({one.app, "app", ""}, Row{one.app, one.place, project}).first->second,
            one, volume, writes);
        with_data_.insert(project);
      }
    }
  }

  // Whether its owner has gone on without it.
  bool has_successor(const volumes::Volume& lost) const {
    const IdleTarget idle = idle_target_of(situation_.core, lost);
    const auto row = rows_.find({idle.target, idle.kind, idle.volume_id});
    return (row != rows_.end() && !row->second.is_lost) ||
           (idle.kind == "project" && with_data_.contains(idle.target)) ||
           std::ranges::any_of(situation_.core.volumes().named(lost.name), [&](const auto* one) {
             return one->is_live() && one->name_space == lost.name_space;
           });
  }

  void add_idle(const volumes::Volume& volume) {
    // Its user may have deleted a directory that the service no longer mounts, and an anonymous
    // volume on another agent is superseded.
    const bool is_unmounted =
        volume.kind != volumes::Kind::named &&
        situation_.core.apps().contains(volumes::app_of(app_volume_of(volume).mounted_by));
    if (!volume.is_written || is_unmounted || volume.state == volumes::State::creating ||
        !is_new(volume.node.id, app_volume_of(volume))) {
      return;
    }
    const IdleTarget idle = idle_target_of(situation_.core, volume);
    const Row first{idle.name, place_of(volume), idle.kind == "project" ? idle.target : "",
                    volume.name_space, !volume.is_live()};
    Row& row = rows_.try_emplace({idle.target, idle.kind, idle.volume_id}, first).first->second;
    add_use(row, {.app = "", .instance = 1, .agent_id = volume.node.id}, app_volume_of(volume),
            true);
  }

  using Key = std::tuple<std::string, std::string, std::string>;  // target, kind, volume's id
  const Situation& situation_;
  std::map<Key, Row> rows_;
  std::set<volumes::Key> covered_;
  std::set<volumes::Key> movable_;
  std::set<std::string> with_data_;  // projects
};

}  // namespace

json::Value backup_targets(const Situation& situation) { return BackupTargets(situation).rows(); }

json::Value job_volumes(const Situation& situation) {
  json::Value rows = json::Value::array();
  for (const volumes::Volume* volume : situation.recorded()) {
    const bool exists = volume->is_live() || volume->state == volumes::State::lost;
    for (const std::string& job : jobs_writing(*volume)) {
      if (exists && situation.pass.may(access::Right::read, access::place_of_job(job)) &&
          situation.pass.may(access::Right::read, place_of(*volume))) {
        rows.push(json::Value::object(
            {{"job", job}, {"name", volume->name}, {"agent_id", volume->node.id}}));
      }
    }
  }
  return rows;
}

std::set<std::string> narrow_to_backups(const std::string& names, Situation* situation) {
  const volumes::Catalog::Found recorded = situation->recorded();
  if (names == "*") {
    situation->scope = recorded;
    return {};
  }
  std::vector<Links> items;
  for (const Mounter& one : situation->mounters) {
    const std::string project = project_of_mounter(situation->core, one);
    Links& links = items.emplace_back(Links{one.app, project.empty() ? one.app : project});
    for (const AppVolume& volume : one.volumes) {
      links.push_back(one.agent_id + " " + volume.path);
    }
  }
  for (const volumes::Volume* volume : recorded) {
    Links& links = items.emplace_back(Links{idle_target_of(situation->core, *volume).name,
                                            volume->node.id + " " + app_volume_of(*volume).path});
    std::ranges::transform(jobs_writing(*volume), std::back_inserter(links), backup_name_of_job);
  }
  const std::vector<bool> is_linked =
      linked_with_names(text::to_strings(text::split(names, '\n')), items);
  std::set<std::string> agents;
  std::size_t at = 0;
  for (Mounter& one : std::exchange(situation->mounters, {})) {
    if (is_linked[at++]) {
      agents.insert(one.agent_id);
      situation->mounters.push_back(std::move(one));
    }
  }
  volumes::Catalog::Found& scope = situation->scope.emplace();
  for (const volumes::Volume* volume : recorded) {
    if (is_linked[at++]) {
      agents.insert(volume->node.id);
      scope.push_back(volume);
    }
  }
  return agents;
}

}  // namespace synod::services::volume_ops
