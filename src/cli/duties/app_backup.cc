#include "cli/duties/app_backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <set>

#include "cli/client/waiting.h"
#include "cli/data/volume_copy.h"
#include "cli/duties/app_state.h"
#include "cli/duties/backup_groups.h"
#include "cli/duties/backup_plan.h"
#include "cli/duties/restoration.h"
#include "cli/duties/saved_copy.h"
#include "cli/duties/stateful_apps.h"
#include "orchestration/services/spec/failover/restore_step.h"
#include "platform/access/limits.h"
#include "server/calls/services_client.h"

namespace synod::cli {
namespace {

constexpr Duration app_wait_max = Duration::seconds(600);
constexpr Duration command_time_max = Duration::seconds(3600);
constexpr Duration check_time_max = Duration::seconds(60);

std::string number_of(const json::Value& task) {
  const std::string_view name = task["name"].as_string();
  return std::string(name.substr(name.rfind('.') + 1));
}

// The numbers of the instances that run and are healthy.
std::set<std::string> serving_instances(const json::Value& state, const json::Value& app) {
  std::set<std::string> numbers;
  for (const json::Value& task : state["tasks"].items()) {
    if (task["phase"].as_string() == "running" &&
        task["healthy"].as_bool(app["healthChecks"].items().empty())) {
      numbers.insert(number_of(task));
    }
  }
  return numbers;
}

bool saves_one_replica(const json::Value& app) {
  return app["labels"]["backup.mode"].as_string() == "one";
}

bool writes_above(const AppVolumes& writer, const AppVolumes& other) {
  return std::ranges::any_of(writer.written, [&other](const auto& parent) {
    return std::ranges::any_of(other.written, [&parent](const auto& child) {
      return child.second == parent.second && child.first != parent.first &&
             is_within_name(child.first, parent.first);
    });
  });
}

class AppBackup {
 public:
  AppBackup(Session& session, const Target& target, const std::string& master,
            Repository& repository, const json::Value& job)
      : session_(session),
        target_(target),
        master_(master),
        repository_(repository),
        job_(job),
        name_(job["path"].as_string().substr(1)) {}

  Result<bool> run() {
    SYNOD_TRY_ASSIGN(app_, app_definition(session_, target_, name_));
    SYNOD_TRY_ASSIGN(timeout_, backup_timeout(app_));
    SYNOD_TRY_ASSIGN(const StoredData data, list_group());
    SYNOD_TRY(take_volumes(data));
    can_queue_ = data.can_queue;
    // Before the volumes, so that a log position in it is never ahead of them.
    SYNOD_TRY_ASSIGN(state_, read_app_state(session_, target_, "/" + name_, app_["labels"]));
    SYNOD_TRY(read_group(data));
    SYNOD_TRY(read_sharers(data));
    // The repository says which copies are finished, also after the loss of their node.
    if (job_["attempt"].as_int() != 0) {
      SYNOD_TRY_ASSIGN(const auto snapshots, repository_.snapshots());
      for (const Repository::Snapshot& one : without_partial_copies(snapshots)) {
        if (!one.app.empty() && group_.contains(one.app.substr(1)) &&
            one.member_after(cycle_prefix) == std::to_string(job_["cycle"].as_int())) {
          finished_.try_emplace({one.app.substr(1), one.instance}, one.member_after(copy_prefix));
        }
      }
    }
    SYNOD_TRY(save_copies());
    return !finished_.empty();
  }

 private:
  using Numbers = std::vector<std::string>;  // of instances

  struct User {
    json::Value app;
    json::Value state;
    std::set<std::string> within;  // the other apps of the group that have all its volumes
    AppVolumes volumes;
    bool has_dump = false;  // in the current copy
  };

  struct NewSnapshot {
    std::string app;
    std::string tag;
    Numbers numbers;
  };

  // What one operation copies.
  struct Copy {
    std::string app = {};
    std::string instance = {};  // empty: all
    std::string agent = {};     // likewise
    std::map<std::string, Numbers> members = {};
    std::vector<NewSnapshot> snapshots = {};  // a retry looks for the last

    bool is_joint() const {
      return members.size() > 1 || (!instance.empty() && members.at(app).size() > 1);
    }
  };

  Result<StoredData> list_group() {
    std::set<std::string> names = {name_};
    for (const json::Value& path : job_["others"].items()) {
      names.emplace(path.as_string().substr(1));
    }
    return stored_data(session_, target_, names);
  }

  bool is_idle(const std::string& name) const { return !group_.at(name).idle_ids.empty(); }

  Status take_volumes(const StoredData& data) {
    const auto found = data.owners.find(name_);
    if (found == data.owners.end() || found->second.instances.empty()) {
      return Error{ErrorCode::not_found, "it has no volumes any more"};
    }
    volumes_ = found->second;
    for (auto& [name, user] : users_) {
      user.volumes = data.owners.contains(name) ? data.owners.at(name) : AppVolumes();
    }
    return {};
  }

  Status refresh() {
    SYNOD_TRY_ASSIGN(const StoredData data, list_group());
    return take_volumes(data);
  }

  // Also if it has a backup of its own, since a restore of the app replaces all of its data too.
  bool has_all_volumes_of(const std::string& app, const std::string& name,
                          const AppVolumes& other) const {
    const AppVolumes& own = group_.at(app);
    return name != app && access::top_of("/" + name) == access::top_of("/" + app) &&
           (other.saved_with == app ||
            (own.target.is_null() && !other.has_persistent && !other.volumes.empty() &&
             std::ranges::includes(own.volumes, other.volumes)));
  }

  Status read_group(const StoredData& data) {
    group_[name_] = volumes_;
    const json::Value::Array& others = job_["others"].items();
    for (const json::Value& path : others) {
      const std::string name(path.as_string().substr(1));
      const auto found = data.owners.find(name);
      if (found == data.owners.end()) {
        continue;
      }
      SYNOD_TRY_ASSIGN(const json::Value app, app_definition(session_, target_, name));
      const std::string& with = found->second.saved_with;
      if (!is_saved_with_other(name, found->second, app) ||
          (with != name_ && !std::ranges::contains(others, json::Value("/" + with)))) {
        group_[name] = found->second;
      }
    }
    return {};
  }

  Status read_sharers(const StoredData& data) {
    for (const auto& [name, volumes] : data.owners) {
      std::set<std::string> within;
      for (const auto& member : group_) {
        if (has_all_volumes_of(member.first, name, volumes)) {
          within.insert(member.first);
        }
      }
      if (within.empty() && !group_.contains(name)) {
        continue;
      }
      if (name == name_) {
        users_[name] = {app_, state_, within, volumes};
        continue;
      }
      SYNOD_TRY_ASSIGN(const json::Value app, app_definition(session_, target_, name));
      if (!group_.contains(name) &&
          (app.is_null() || app["labels"]["backup.mode"].as_string() == "off")) {
        continue;
      }
      SYNOD_TRY_ASSIGN(const json::Value state,
                       read_app_state(session_, target_, "/" + name, app["labels"]));
      users_[name] = {app, state, within, volumes};
    }
    return {};
  }

  static Numbers numbers_of(const AppVolumes& volumes) {
    Numbers numbers;
    for (const auto& [number, one] : volumes.instances) {
      numbers.push_back(number);
    }
    return numbers;
  }

  Numbers running(const std::string& name, Numbers numbers) const {
    const auto& instances = users_.at(name).volumes.instances;
    std::erase_if(numbers, [&](const std::string& number) {
      return !instances.contains(number) || !instances.at(number).is_in_use;
    });
    return numbers;
  }

  // Its running instances whose volumes are all in the copy.
  Numbers running_in(const Copy& copy, const std::string& name) const {
    if (copy.members.contains(name)) {
      return running(name, copy.members.at(name));
    }
    const User& user = users_.at(name);
    const bool is_within = std::ranges::any_of(
        user.within, [&copy](const std::string& app) { return copy.members.contains(app); });
    return is_within ? running(name, numbers_of(part_on(user.volumes, copy.agent))) : Numbers();
  }

  Status run_in(const std::string& task, std::string_view command, const char* what,
                Duration limit) {
    return run_synod(session_,
                     {"exec", "--master=" + master_, task, "--", "sh", "-c", std::string(command)},
                     {.limit = limit, .name = what});
  }

  Status save_copies() {
    const std::string_view mode = app_["labels"]["backup.mode"].as_string();
    if (!mode.empty() && mode != "each" && mode != "one") {
      return Error{ErrorCode::invalid_argument, "the label backup.mode must be each, one or off"};
    }
    if (group_.size() == 1 && volumes_.has_named && mode != "one" && !is_global(app_)) {
      const Numbers all = numbers_of(volumes_);
      return save_copy({name_, "", "", {{name_, all}}, {{name_, "all", all}}});
    }
    Status all = choose_replicas();
    for (const auto& [app, number] : instances_to_save()) {
      const bool is_lost = group_.at(app).instances.at(number).is_lost;
      was_refused_ = false;
      const Status saved =
          visited_.contains({app, number}) ? Status() : save_copy(copy_around(app, number));
      // Any other failure may repeat itself with the next instance, after that was stopped too.
      SYNOD_TRY(is_lost || was_refused_ ? Status() : saved);
      all = all ? saved : all;
    }
    return all;
  }

  // Equal for apps whose chosen replicas are in one copy. Empty: it has none.
  std::string source_of_replica(const std::string& app) const {
    return finished_.contains({app, "any"}) ? finished_.at({app, "any"})
           : replicas_.contains(app)        ? group_.at(app).instances.at(replicas_.at(app)).agent
                                            : "";
  }

  // Whether a restore would give the sharers on that agent the copies of two other agents.
  bool would_mix_replicas(const std::string& app, const std::string& agent) const {
    const std::string own = source_of_replica(app);
    return std::ranges::any_of(group_, [&](const auto& other) {
      const std::string its = source_of_replica(other.first);
      return !own.empty() && !its.empty() && own != its &&
             are_linked(part_on(group_.at(app), agent), other.second);
    });
  }

  std::vector<std::pair<std::string, std::string>> instances_to_save() const {
    std::vector<std::pair<std::string, std::string>> all(replicas_.begin(), replicas_.end());
    for (const auto& [app, volumes] : group_) {
      for (const auto& [number, instance] : volumes.instances) {
        // The chosen replica's copy lacks what an app beside another replica writes.
        const auto needs_it = [&, &name = app, &agent = instance.agent](const auto& user) {
          return user.second.within.contains(name) && !saves_one_replica(user.second.app) &&
                 !part_on(user.second.volumes, agent).written.empty();
        };
        if (!saves_one_replica(users_.at(app).app) || std::ranges::any_of(users_, needs_it) ||
            would_mix_replicas(app, instance.agent)) {
          all.emplace_back(app, number);
        }
      }
    }
    // Of the job's own app first: a copy's size counts in the snapshot of the app it begins with.
    std::ranges::stable_partition(all, [this](const auto& one) { return one.first == name_; });
    return all;
  }

  // The instance, and those of the group that share volumes with it, or with these.
  Copy copy_around(const std::string& app, const std::string& number) {
    const std::string& agent = group_.at(app).instances.at(number).agent;
    std::vector<std::string> apps = {app};
    for (std::size_t i = 0; i < apps.size(); ++i) {
      for (const auto& [other, volumes] : group_) {
        if (!std::ranges::contains(apps, other) &&
            are_linked(part_on(group_.at(apps[i]), agent), volumes)) {
          apps.push_back(other);
        }
      }
    }
    // Only the operation of an app takes further instances.
    for (const std::string& name : apps) {
      if (is_idle(app) && !is_idle(name)) {
        return copy_around(name, numbers_of(part_on(group_.at(name), agent)).front());
      }
    }
    Copy copy{app, number, agent, {}};
    std::ranges::reverse(apps);
    for (const std::string& name : apps) {
      const AppVolumes& volumes = group_.at(name);
      const bool is_each = !saves_one_replica(users_.at(name).app);
      const Numbers& numbers = copy.members[name] =
          apps.size() > 1 || (is_each && volumes.has_named) ? numbers_of(part_on(volumes, agent))
                                                            : Numbers{number};
      const bool is_whole =
          is_each && volumes.has_named && numbers.size() == volumes.instances.size();
      for (const std::string& one : numbers) {
        visited_.emplace(name, one);
        const bool is_chosen = replicas_.contains(name) && replicas_.at(name) == one;
        if (!is_whole) {
          copy.snapshots.push_back({name, is_chosen ? "any" : one, {one}});
        }
      }
      if (is_whole) {
        copy.snapshots.push_back({name, "all", numbers});
      }
    }
    return copy;
  }

  Result<std::set<std::string>> agents_with_primaries() {
    std::set<std::string> agents;
    for (const auto& [app, volumes] : group_) {
      if (group_.size() == 1 || !saves_one_replica(users_.at(app).app)) {
        continue;
      }
      SYNOD_TRY_ASSIGN(const json::Value state, find_app(session_, target_, app));
      for (const json::Value& task : state["tasks"].items()) {
        if (task["primary"].as_bool() && volumes.instances.contains(number_of(task))) {
          agents.insert(volumes.instances.at(number_of(task)).agent);
        }
      }
    }
    return agents;
  }

  // An app without a healthy replica does not keep the others from their backups.
  Status choose_replicas() {
    SYNOD_TRY_ASSIGN(const std::set<std::string> avoided, agents_with_primaries());
    Status all;
    std::string agent;
    for (const auto& [app, volumes] : group_) {
      if (!saves_one_replica(users_.at(app).app) || finished_.contains({app, "any"})) {
        continue;
      }
      if (const Result<std::string> replica = choose_replica(app, agent, avoided); replica) {
        replicas_[app] = *replica;
        agent = volumes.instances.at(*replica).agent;
      } else {
        all = replica.error();
      }
    }
    return all;
  }

  // Preferably one that is copied anyway: on `agent`, or beside another app of the group.
  Result<std::string> choose_replica(const std::string& name, const std::string& agent,
                                     const std::set<std::string>& avoided) {
    const json::Value& app = users_.at(name).app;
    const AppVolumes& volumes = group_.at(name);
    SYNOD_TRY_ASSIGN(const json::Value state, find_app(session_, target_, name));
    const std::set<std::string> serving = serving_instances(state, app);
    Numbers numbers;
    for (const json::Value& task : state["tasks"].items()) {
      if (serving.contains(number_of(task)) && volumes.instances.contains(number_of(task)) &&
          (!task["primary"].as_bool() || app["instances"].as_int() == 1)) {
        numbers.push_back(number_of(task));
      }
    }
    std::ranges::stable_sort(numbers, std::greater(), [&](const std::string& number) {
      const std::string& own = volumes.instances.at(number).agent;
      const bool is_beside = std::ranges::any_of(users_, [&](const auto& other) {
        return other.first != name && are_linked(part_on(volumes, own), other.second.volumes);
      });
      return std::tuple(own == agent, is_beside, !avoided.contains(own));
    });
    Status checked =
        Error{ErrorCode::busy, (name == name_ ? "it" : name) + " has no healthy replica"};
    for (const std::string& number : running(name, numbers)) {
      checked = check_now(name, number);
      if (checked) {
        return number;
      }
    }
    return checked.error();
  }

  // Its last health check may be older than a write that this backup must have.
  Status check_now(const std::string& name, const std::string& number) {
    const json::Value& app = users_.at(name).app;
    for (const json::Value& check : app["healthChecks"].items()) {
      const std::string_view command = check["command"]["value"].as_string();
      if (!command.empty() && check["command"]["shell"].as_bool(true)) {
        SYNOD_TRY(run_in(fmt::format("{}.{}", name, number), command, "the replica's health check",
                         check_time_max));
      }
    }
    return {};
  }

  // Its restore command may still be reading the dump that the backup command would replace.
  Status check_started(const std::string& name, const std::vector<std::string>& numbers) {
    SYNOD_TRY_ASSIGN(const json::Value state, find_app(session_, target_, name));
    for (const json::Value& task : state["tasks"].items()) {
      if (std::ranges::contains(numbers, number_of(task)) &&
          task["phase"].as_string() != "running") {
        return Error{ErrorCode::busy, "an instance is starting, and may be loading its dump"};
      }
    }
    return {};
  }

  // False without a command. Also if the app does not run: its dump is then older than its files.
  Result<bool> dump(const std::string& name, const json::Value& app,
                    const std::vector<std::string>& numbers) {
    std::string command(app["labels"][services::backup_command_label].as_string());
    if (command.empty() || numbers.empty()) {
      return false;
    }
    // A dump that a restore will load must be whole. The commands of 0.7.0 keep their meaning.
    if (!app["labels"][services::restore_command_label].is_null()) {
      command.insert(0, "set -e; ");
    }
    SYNOD_TRY(check_started(name, numbers));
    for (const std::string& number : numbers) {
      SYNOD_TRY(run_in(fmt::format("{}.{}", name, number), command, services::backup_command_label,
                       std::max({timeout_, backup_timeout(app).value_or({}), command_time_max})));
    }
    return true;
  }

  // Returns the part of the copy that needs its users suspended; without members if none does. That
  // is all of it, unless each app has a dump, one cannot stop, or would stop only for another team.
  Result<Copy> dump_all(const Copy& copy) {
    Copy still{.agent = copy.agent};
    for (const auto& [name, numbers] : copy.members) {
      User& one = users_.at(name);
      SYNOD_TRY_ASSIGN(one.has_dump, dump(name, one.app, running_in(copy, name)));
      if (!one.has_dump && !volumes_.is_read_only && !can_be_held(copy, name)) {
        still.members[name] = numbers;
      }
    }
    add_parents(copy, &still);
    add_volumes_of_jobs(copy, &still);
    const Copy stopped = with_users(still, copy);
    const bool one_keeps_running = std::ranges::any_of(users_, [&](const auto& one) {
      const auto is_of_its_team = [&one](const auto& other) {
        return folder_of_app(other.first) == folder_of_app(one.first);
      };
      return !running_in(copy, one.first).empty() &&
             (must_keep_running(part_on(one.second.volumes, copy.agent), one.second.app) ||
              (copy.members.contains(one.first) && !stopped.members.contains(one.first) &&
               std::ranges::none_of(still.members, is_of_its_team)));
    });
    if (!still.members.empty() && (!one_keeps_running || still.members == copy.members)) {
      return copy;
    }
    for (auto& [name, one] : users_) {
      if (!copy.members.contains(name)) {
        SYNOD_TRY_ASSIGN(one.has_dump, dump(name, one.app, running_in(copy, name)));
      }
    }
    if (!still.members.empty()) {
      const auto first = std::ranges::min_element(
          still.members, {}, [this](const auto& one) { return is_idle(one.first); });
      still.app = first->first;
      still.instance = first->second.front();
    }
    return still;
  }

  // A job's own volumes need no app suspended, only that no run uses them during the copy.
  bool can_be_held(const Copy& copy, const std::string& name) const {
    return is_idle(name) && !is_idle(copy.app) &&
           std::ranges::none_of(copy.members, [&](const auto& other) {
             return other.first != name && share_a_volume(group_.at(name), group_.at(other.first));
           });
  }

  // They belong in the pass that has the job's other volumes.
  void add_volumes_of_jobs(const Copy& copy, Copy* still) const {
    for (const auto& [name, numbers] : copy.members) {
      const auto is_linked = [&, &own = group_.at(name)](const auto& other) {
        return are_linked(own, group_.at(other.first));
      };
      if (is_idle(name) && std::ranges::any_of(still->members, is_linked)) {
        still->members[name] = numbers;
      }
    }
  }

  // A restore takes a directory from the copy of its parent.
  void add_parents(const Copy& copy, Copy* still) const {
    const auto children = still->members;
    for (const auto& [name, numbers] : copy.members) {
      for (const auto& child : children) {
        if (writes_above(part_on(group_.at(name), copy.agent), group_.at(child.first))) {
          still->members[name] = numbers;
        }
      }
    }
  }

  // With the members that are suspended as users of its volumes.
  Copy with_users(Copy still, const Copy& copy) const {
    const auto copied = still.members;
    for (const auto& [name, numbers] : copy.members) {
      if (std::ranges::any_of(copied, [&, &user = group_.at(name)](const auto& one) {
            return share_a_volume(part_on(group_.at(one.first), copy.agent), user);
          })) {
        still.members[name] = numbers;
      }
    }
    return still;
  }

  // A directory that the group only reads stays, because the listing names just one of its readers.
  bool is_of_others(const std::string& app, const std::string& number,
                    const json::Value& volume) const {
    const auto is_it = [&](const auto& one) { return one.first == volume["name"].as_string(); };
    const auto has_it = [&](const auto& member) {
      const bool is_directory = volume["kind"].as_string() == "directory";
      return std::ranges::any_of(is_directory ? member.second.written : member.second.volumes,
                                 is_it);
    };
    return volume["kind"].as_string() == "persistent"
               ? volume["mounted_by"].as_string() != fmt::format("{}.{}", app, number)
               : std::ranges::none_of(group_.at(app).volumes, is_it) &&
                     std::ranges::any_of(group_, has_it);
  }

  // An operation lists the volumes of its companions as those of its one instance.
  json::Value instances_of(const NewSnapshot& snapshot, const json::Value& manifest) const {
    json::Value instances = json::Value::array();
    int files = 0;
    for (const std::string& number : snapshot.numbers) {
      json::Value volumes = json::Value::array();
      for (const json::Value& one : manifest["instances"].items().front()["volumes"].items()) {
        if (!is_of_others(snapshot.app, number, one)) {
          volumes.push(json::Value(one)
                           .set("mounted_by", {})
                           .set("file", fmt::format("volume-{}.tar", ++files)));
        }
      }
      instances.push(json::Value::object(
          {{"instance", std::int64_t{std::strtoll(number.c_str(), nullptr, 10)}},
           {"volumes", volumes}}));
    }
    return instances;
  }

  // Each app of a group gets a snapshot with its part of the copy.
  json::Value manifest_of(const Copy& copy, const NewSnapshot& snapshot, json::Value manifest,
                          bool is_live) const {
    const std::string& app = snapshot.app;
    const auto describe = [is_live](const User& one) {
      return json::Value::object(
          {{"state", one.state},
           {"has_dump", one.has_dump && is_live},
           {"has_restore_command", !one.app["labels"][services::restore_command_label].is_null()}});
    };
    json::Value sharers = json::Value::object();
    json::Value group = json::Value::array();
    for (const auto& [name, one] : users_) {
      if (one.within.contains(app)) {
        sharers.set(name, describe(one));
      } else if (name != app && copy.members.contains(name) &&
                 writes_to(group_.at(name), group_.at(app))) {
        group.push(name);
      }
    }
    if (copy.is_joint()) {
      manifest.set("instances", instances_of(snapshot, manifest)).set("app", "/" + app);
    }
    if (is_global(users_.at(app).app)) {
      manifest.set("agent_id", copy.agent);
    }
    const json::Value own = describe(users_.at(app));
    return manifest.set("state", own["state"])
        .set("has_restore_command", own["has_restore_command"])
        .set("sharers", sharers)
        .set("other_writers", group)
        .set("consistent", !is_live || volumes_.is_read_only || is_idle(app));
  }

  Status commit(const Copy& copy, const Copy& still, CopyWriter& writer) const {
    std::vector<std::pair<std::string, json::Value>> snapshots;
    snapshots.reserve(copy.snapshots.size());
    for (const NewSnapshot& one : copy.snapshots) {
      snapshots.emplace_back(
          fmt::format("app=/{},instance={}", one.app, one.tag),
          manifest_of(copy, one, writer.manifest(), !still.members.contains(one.app)));
    }
    return writer.commit(snapshots, job_["cycle"].as_int());
  }

  Result<std::map<std::string, CopyLimit>> limits_of(const Copy& copy) {
    SnapshotNames next;
    for (const NewSnapshot& one : copy.snapshots) {
      next.emplace("/" + one.app, one.tag);
    }
    std::map<std::string, CopyLimit> limits;
    for (const auto& [app, numbers] : copy.members) {
      const std::string& own = group_.at(app).path;
      const std::string path = own.empty() ? "/" + app : own;
      if (!limits.contains(access::top_of(path))) {
        SYNOD_TRY_ASSIGN(limits[access::top_of(path)],
                         copy_limit(repository_, job_["quotas"], path, next));
      }
    }
    return limits;
  }

  // `still`: the part of the copy that gets a second pass.
  json::Value request_for(const Copy& part, const Copy& copy, const Copy& still,
                          bool is_live) const {
    json::Value request = volume_request("backup", part.app, group_.at(part.app), part.instance);
    json::Value::Array instances;
    json::Value::Array volumes;
    json::Value::Array held;
    for (const auto& [app, numbers] : part.members) {
      for (const std::string& id : group_.at(app).idle_ids) {
        volumes.emplace_back(id);
        if (!still.members.contains(app)) {
          held.emplace_back(id);
        }
      }
      for (const std::string& number : numbers) {
        if (!is_idle(app) && (app != part.app || number != part.instance)) {
          instances.emplace_back(fmt::format("{}.{}", app, number));
        }
      }
    }
    if (copy.is_joint()) {
      request.set("with_instances", instances).set("with_volumes", volumes).set("held", held);
    }
    if (can_queue_) {
      request.set("queue", true);
    }
    return request.set("live", is_live);
  }

  Status save_copy(const Copy& copy) {
    if (finished_.contains({copy.app, copy.snapshots.back().tag})) {
      return {};
    }
    SYNOD_TRY_ASSIGN(const Copy still, dump_all(copy));
    const bool is_live = still.members.empty();
    const Copy& part = is_live ? copy : still;  // of the last pass
    const Copy stopped = with_users(still, copy);
    const bool was_running = !running_in(copy, part.app).empty();
    const bool has_two_passes = !is_live && std::ranges::any_of(users_, [&](const auto& one) {
      return !running_in(copy, one.first).empty();
    });
    SYNOD_TRY_ASSIGN(const auto limits, limits_of(copy));
    CopyWriter writer(session_, repository_, limits);
    if (has_two_passes) {
      SYNOD_TRY(check_may_stop(stopped));
      VolumeOperation first(session_, target_, app_wait_max);
      SYNOD_TRY(first.finish(writer.read_volumes(first, request_for(copy, copy, still, true), true),
                             copy.instance));
    }
    const json::Value first_manifest = writer.manifest();
    SYNOD_TRY(is_live ? Status() : refresh());
    SYNOD_TRY(check_may_stop(stopped));
    VolumeOperation last(session_, target_, app_wait_max);
    const Status copied =
        writer.read_volumes(last, request_for(part, copy, still, is_live), has_two_passes);
    if (!copied) {
      was_refused_ = last.state().is_null();
      return last.finish(copied, part.instance);
    }
    // An app that did not run before is not waited for.
    const Status resumed = was_running ? last.finish({}, part.instance) : last.await("done");
    if (part.members != copy.members) {
      writer.keep_rest_of(first_manifest);
    }
    SYNOD_TRY(commit(copy, still, writer));
    SYNOD_TRY(resumed);
    for (const auto& [app, numbers] : stopped.members) {
      SYNOD_TRY(await_health(app));
    }
    return {};
  }

  Status check_may_stop(const Copy& copy) {
    for (const auto& [app, numbers] : copy.members) {
      const Status may = check_may_stop(app, running(app, numbers));
      SYNOD_TRY(may || app == name_ ? may : with_context(app, may.error()));
    }
    return {};
  }

  // With one replica down, stopping another can cost a database its quorum.
  Status check_may_stop(const std::string& name, const Numbers& stopped) {
    constexpr char advice[] = "With the label backup.command, a backup suspends nothing";
    const User& user = users_.at(name);
    const std::int64_t desired = user.app["instances"].as_int();
    const std::int64_t least = user.app["minAvailable"].as_int();
    if (!stopped.empty() && least != 0 && desired - std::ssize(stopped) < least) {
      return Error{ErrorCode::busy,
                   fmt::format("its minAvailable of {} does not let it stop. {}", least, advice)};
    }
    if (desired < 2 || stopped.empty() || is_global(user.app)) {
      return {};
    }
    SYNOD_TRY_ASSIGN(const json::Value state, find_app(session_, target_, name));
    for (const json::Value& task : state["tasks"].items()) {
      if (task["primary"].as_bool() && replicas_.contains(name) &&
          number_of(task) == replicas_.at(name) &&
          std::ranges::contains(stopped, number_of(task))) {
        return Error{ErrorCode::busy, "the replica has become the primary during the copy"};
      }
    }
    std::set<std::string> serving = serving_instances(state, user.app);
    for (const auto& [number, one] : user.volumes.instances) {
      if (one.is_lost) {
        serving.erase(number);
      }
    }
    if (std::ssize(serving) >= desired) {
      return {};
    }
    return Error{ErrorCode::busy,
                 fmt::format("only {} of {} instances are healthy, so none is suspended. {}",
                             serving.size(), desired, advice)};
  }

  Status await_health(const std::string& name) {
    const json::Value& before = users_.at(name).app;
    Waiting waiting(session_, app_wait_max);
    do {
      SYNOD_TRY_ASSIGN(const json::Value app, app_definition(session_, target_, name));
      if (app["tasksHealthy"].as_int() >=
          std::min(before["tasksHealthy"].as_int(), app["instances"].as_int())) {
        return {};
      }
    } while (waiting.goes_on() && session_.wait(Duration::millis(500)));
    return Error{ErrorCode::timed_out, "it has not become healthy again: synod explain " + name};
  }

  Session& session_;
  const Target& target_;
  const std::string& master_;
  Repository& repository_;
  const json::Value& job_;
  const std::string name_;
  json::Value app_;
  json::Value state_;
  Duration timeout_;
  bool can_queue_ = false;
  bool was_refused_ = false;  // the last pass of the current copy, so that nothing was stopped
  AppVolumes volumes_;
  // It, and the apps whose volumes are copied with its own, as they were at the start.
  std::map<std::string, AppVolumes> group_;
  std::map<std::string, User> users_;            // those, and the apps that have no further volumes
  std::map<std::string, std::string> replicas_;  // the chosen number, by app with backup.mode=one
  std::set<std::pair<std::string, std::string>> visited_;  // apps and numbers
  // The ids of the copies of an earlier attempt, by app and tag.
  std::map<std::pair<std::string, std::string>, std::string> finished_;
};

}  // namespace

Result<bool> back_up_app(Session& session, const Target& target, const std::string& master,
                         Repository& repository, const json::Value& job) {
  return AppBackup(session, target, master, repository, job).run();
}

}  // namespace synod::cli
