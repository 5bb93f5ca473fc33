#include "cli/duties/app_backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cli/client/waiting.h"
#include "cli/data/volume_copy.h"
#include "cli/duties/app_state.h"
#include "cli/duties/saved_copy.h"
#include "cli/duties/stateful_apps.h"
#include "orchestration/services/spec/failover/restore_step.h"
#include "platform/access/limits.h"
#include "server/calls/services_client.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

constexpr Duration app_wait_max = Duration::seconds(600);
constexpr Duration command_time_max = Duration::seconds(3600);
constexpr std::int64_t default_limit_s = 86'400;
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

// Zero if it names none.
Result<Duration> backup_timeout(const json::Value& app) {
  const std::string text(app["labels"]["backup.timeout"].as_string());
  auto limit = text.empty() ? Duration() : parse_duration(text);
  if (!limit.ok() ||
      (!text.empty() && (*limit < Duration::seconds(1) || *limit > Duration::seconds(604'800)))) {
    return Error{ErrorCode::invalid_argument, "the label backup.timeout must be from 1s to 7d"};
  }
  return limit;
}

// Its labels then count in the backup of the app that has all of its volumes.
bool joins_backup(const std::string& name, const AppVolumes& volumes) {
  return !volumes.saved_with.empty() &&
         access::top_of("/" + name) == access::top_of("/" + volumes.saved_with);
}

bool has_backup_labels(const json::Value& app) {
  return std::ranges::any_of(app["labels"].members(),
                             [](const auto& label) { return label.first.starts_with("backup."); });
}

// Unless that app opts out.
bool is_saved_with_other(const std::string& name, const AppVolumes& volumes,
                         const json::Value& app) {
  return has_backup_labels(app) ? joins_backup(name, volumes) : !volumes.saved_with.empty();
}

// Whether one operation can copy its volumes and another app's, and stop it for that.
bool can_be_grouped(const AppVolumes& volumes, const json::Value& app) {
  const std::string_view mode = app["labels"]["backup.mode"].as_string();
  return !app.is_null() && volumes.target.is_null() && volumes.instances.size() == 1 &&
         volumes.instances.contains("1") && (mode.empty() || mode == "each") &&
         app["minAvailable"].as_int() == 0;
}

// Apps that have further volumes beside a shared one become one job. Copies from two moments could
// not restore both.
void join_groups(const StoredData& data, const std::map<std::string, json::Value>& apps,
                 std::map<std::string, json::Value>* jobs) {
  std::vector<std::string> names;
  std::multimap<std::pair<std::string, std::string>, std::string> users;
  for (const auto& [name, job] : *jobs) {
    if (!apps.contains(name) || !can_be_grouped(data.owners.at(name), apps.at(name))) {
      continue;
    }
    names.push_back(name);
    for (const auto& volume : data.owners.at(name).volumes) {
      users.emplace(volume, name);
    }
  }
  // Only the first of a group may have persistent volumes.
  std::ranges::stable_partition(
      names, [&](const auto& one) { return data.owners.at(one).has_persistent; });
  // Apps outside folders may share volumes too.
  const auto folder_of = [](const std::string& app) { return app.substr(0, app.find('/') + 1); };
  std::set<std::string> taken;
  for (const std::string& first : names) {
    if (data.owners.at(first).path.empty() || !taken.insert(first).second) {
      continue;
    }
    std::vector<std::string> group = {first};
    for (std::size_t i = 0; i < group.size(); ++i) {
      for (const auto& volume : data.owners.at(group[i]).volumes) {
        for (auto [it, end] = users.equal_range(volume); it != end; ++it) {
          if (!data.owners.at(it->second).has_persistent &&
              folder_of(it->second) == folder_of(first) && taken.insert(it->second).second) {
            group.push_back(it->second);
          }
        }
      }
    }
    for (std::size_t i = 1; i < group.size(); ++i) {
      const json::Value other = jobs->extract(group[i]).mapped();
      const json::Value& job = jobs->at(first);
      json::Value others = json::Value(job["others"]).push(other["path"]);
      for (const json::Value& one : other["others"].items()) {
        others.push(one);
      }
      const std::int64_t limit_s = std::max(job["limit_s"].as_int(default_limit_s),
                                            other["limit_s"].as_int(default_limit_s));
      jobs->at(first).set("others", others).set("limit_s", limit_s);
    }
  }
}

// Of those with a job, which must then take turns.
std::set<std::string> with_common_volumes(const StoredData& data,
                                          const std::map<std::string, json::Value>& jobs) {
  std::set<std::string> names;
  std::map<std::pair<std::string, std::string>, std::string> first_users;
  for (const auto& [name, job] : jobs) {
    for (const auto& volume : data.owners.at(name).volumes) {
      if (const auto [first, is_new] = first_users.emplace(volume, name); !is_new) {
        names.insert({name, first->second});
      }
    }
  }
  return names;
}

Status add_state_without_volumes(Session& session, const Target& target, const StoredData& data,
                                 json::Value* unprotected) {
  for (const std::string label : {"backup.znodes", "backup.keys"}) {
    http::Request request;
    request.target = "/v2/apps?label=" + label;
    SYNOD_TRY_ASSIGN(const http::Response answer,
                     call_services(session, target, std::move(request)));
    const json::Value listed = parse_own_json(answer.body).value_or({});
    for (const json::Value& app : listed["apps"].items()) {
      const std::string path(app["id"].as_string());
      if (!data.owners.contains(path.substr(1)) &&
          app["labels"]["backup.mode"].as_string() != "off") {
        unprotected->set(path, "it writes to no volume, so its " + label +
                                   " return only with the whole cluster");
      }
    }
  }
  return {};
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
    SYNOD_TRY_ASSIGN(const StoredData data, stored_data(session_, target_));
    SYNOD_TRY(take_volumes(data));
    // The repository says which copies are finished, also after the loss of their node.
    if (job_["attempt"].as_int() != 0) {
      SYNOD_TRY_ASSIGN(const auto snapshots, repository_.snapshots());
      for (const Repository::Snapshot& one : snapshots) {
        if (one.app == "/" + name_ &&
            one.member_after(cycle_prefix) == std::to_string(job_["cycle"].as_int())) {
          finished_.insert(one.instance);
        }
      }
    }
    // Before the volumes, so that a log position in it is never ahead of them.
    SYNOD_TRY_ASSIGN(state_, read_app_state(session_, target_, "/" + name_, app_["labels"]));
    SYNOD_TRY(read_group(data));
    SYNOD_TRY(read_sharers(data));
    SYNOD_TRY(save_copies());
    return !finished_.empty();
  }

 private:
  struct User {
    json::Value app;
    json::Value state;
    std::set<std::string> within;           // the other apps of the group that have all its volumes
    std::vector<std::string> running = {};  // its instances
    bool has_dump = false;
  };

  Status take_volumes(const StoredData& data) {
    const auto found = data.owners.find(name_);
    if (found == data.owners.end() || found->second.instances.empty()) {
      return Error{ErrorCode::not_found, "it has no volumes any more"};
    }
    volumes_ = found->second;
    return {};
  }

  Status refresh() {
    SYNOD_TRY_ASSIGN(const StoredData data, stored_data(session_, target_));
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
          (with != name_ && std::ranges::count(others, json::Value("/" + with)) == 0)) {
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
        users_[name] = {app_, state_, within};
        continue;
      }
      SYNOD_TRY_ASSIGN(const json::Value app, app_definition(session_, target_, name));
      if (!group_.contains(name) &&
          (app.is_null() || app["labels"]["backup.mode"].as_string() == "off")) {
        continue;
      }
      SYNOD_TRY_ASSIGN(const json::Value state,
                       read_app_state(session_, target_, "/" + name, app["labels"]));
      users_[name] = {app, state, within};
      for (const auto& [number, one] : volumes.instances) {
        if (one.is_in_use) {
          users_[name].running.push_back(number);
        }
      }
    }
    return {};
  }

  // `instance`, here and below: empty for all.
  std::vector<std::string> running(const std::string& instance) const {
    std::vector<std::string> numbers;
    for (const auto& [number, one] : volumes_.instances) {
      if (one.is_in_use && (instance.empty() || instance == number)) {
        numbers.push_back(number);
      }
    }
    return numbers;
  }

  Status run_in(const std::string& task, std::string_view command, const char* what,
                Duration limit) {
    return run_synod(session_,
                     {"exec", "--master=" + master_, task, "--", "sh", "-c", std::string(command)},
                     {.limit = limit, .name = what});
  }

  Status save_copies() {
    const std::string_view mode = app_["labels"]["backup.mode"].as_string();
    if (mode == "one") {
      SYNOD_TRY_ASSIGN(const std::string replica, choose_replica());
      return save_copy(replica, "any");
    }
    if (!mode.empty() && mode != "each") {
      return Error{ErrorCode::invalid_argument, "the label backup.mode must be each, one or off"};
    }
    if (volumes_.has_named) {
      return save_copy("", "all");
    }
    Status all;
    for (const auto& [number, instance] : std::map(volumes_.instances)) {
      const Status saved = save_copy(number, number);
      // Any other failure may repeat itself with the next instance, after that was stopped too.
      SYNOD_TRY(instance.is_lost ? Status() : saved);
      all = all.ok() ? saved : all;
    }
    return all;
  }

  Result<std::string> choose_replica() {
    SYNOD_TRY_ASSIGN(const json::Value state, find_app(session_, target_, name_));
    const std::set<std::string> serving = serving_instances(state, app_);
    Status checked = Error{ErrorCode::busy, "it has no healthy replica"};
    for (const json::Value& task : state["tasks"].items()) {
      const std::string number = number_of(task);
      if (!running(number).empty() && serving.contains(number) &&
          (!task["primary"].as_bool() || app_["instances"].as_int() == 1)) {
        checked = check_now(number);
        if (checked.ok()) {
          return number;
        }
      }
    }
    return checked.error();
  }

  // Its last health check may be older than a write that this backup must have.
  Status check_now(const std::string& number) {
    for (const json::Value& check : app_["healthChecks"].items()) {
      const std::string_view command = check["command"]["value"].as_string();
      if (!command.empty() && check["command"]["shell"].as_bool(true)) {
        SYNOD_TRY(
            run_in(name_ + "." + number, command, "the replica's health check", check_time_max));
      }
    }
    return {};
  }

  // Its restore command may still be reading the dump that the backup command would replace.
  Status check_started(const std::string& name, const std::vector<std::string>& numbers) {
    SYNOD_TRY_ASSIGN(const json::Value state, find_app(session_, target_, name));
    for (const json::Value& task : state["tasks"].items()) {
      if (std::ranges::count(numbers, number_of(task)) != 0 &&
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

  // Whether the copy can be live: each volume then has an app whose command vouches for it.
  Result<bool> dump_all(const std::vector<std::string>& own) {
    users_.at(name_).running = own;
    bool is_live = true;
    for (const bool is_member : {true, false}) {
      for (auto& [name, one] : users_) {
        if (group_.contains(name) == is_member) {
          SYNOD_TRY_ASSIGN(one.has_dump,
                           is_member || is_live ? dump(name, one.app, one.running) : false);
          is_live &= one.has_dump || !is_member;
        }
      }
    }
    return is_live;
  }

  // A directory that the group only reads stays, because the listing names just one of its readers.
  bool is_of_others(const std::string& app, const json::Value& volume) const {
    const auto is_it = [&](const auto& one) { return one.first == volume["name"].as_string(); };
    const auto has_it = [&](const auto& member) {
      const bool is_directory = volume["kind"].as_string() == "directory";
      return std::ranges::any_of(is_directory ? member.second.written : member.second.volumes,
                                 is_it);
    };
    return volume["kind"].as_string() == "persistent"
               ? app != name_
               : std::ranges::none_of(group_.at(app).volumes, is_it) &&
                     std::ranges::any_of(group_, has_it);
  }

  // Each app of a group gets a snapshot with its part of the copy.
  json::Value manifest_of(const std::string& app, json::Value manifest, bool is_live) const {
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
      } else if (name != app && group_.contains(name) &&
                 writes_to(group_.at(name), group_.at(app))) {
        group.push(name);
      }
    }
    json::Value::Array instances = manifest["instances"].items();
    for (json::Value& instance : instances) {
      json::Value::Array volumes = instance["volumes"].items();
      std::erase_if(volumes, [&](const json::Value& one) { return is_of_others(app, one); });
      instance.set("volumes", std::move(volumes));
    }
    if (app != name_) {
      manifest.set("app", "/" + app);
    }
    const json::Value own = describe(users_.at(app));
    return manifest.set("instances", std::move(instances))
        .set("state", own["state"])
        .set("has_restore_command", own["has_restore_command"])
        .set("sharers", sharers)
        .set("other_writers", group)
        .set("consistent", !is_live || volumes_.is_read_only);
  }

  // A retry looks for the snapshot of the job's own app, so that is the last.
  Status commit(CopyWriter& copy, const std::string& tag, bool is_live) const {
    std::vector<std::pair<std::string, json::Value>> snapshots;
    for (const auto& [app, volumes] : group_) {
      snapshots.emplace(app == name_ ? snapshots.end() : snapshots.begin(),
                        fmt::format("app=/{},instance={}", app, tag),
                        manifest_of(app, copy.manifest(), is_live));
    }
    return copy.commit(snapshots, job_["cycle"].as_int());
  }

  Status save_copy(const std::string& instance, const std::string& tag) {
    if (finished_.contains(tag)) {
      return {};
    }
    const std::vector<std::string> users = running(instance);
    SYNOD_TRY_ASSIGN(const bool has_dumps, dump_all(users));
    const bool is_live = volumes_.is_read_only || has_dumps;
    const bool has_two_passes = !is_live && std::ranges::any_of(users_, [](const auto& one) {
      return !one.second.running.empty();
    });
    json::Value request = volume_request("backup", name_, volumes_, instance);
    for (const auto& [app, volumes] : group_) {
      if (app != name_) {
        request.set("with_apps", json::Value(request["with_apps"]).push(app));
      }
    }
    const std::string path = volumes_.path.empty() ? "/" + name_ : volumes_.path;
    SYNOD_TRY_ASSIGN(CopyLimit limit,
                     copy_limit(repository_, job_["quotas"], path, "/" + name_, tag));
    CopyWriter copy(session_, repository_, std::move(limit));
    if (has_two_passes) {
      SYNOD_TRY(check_may_stop(instance));
      VolumeOperation first(session_, target_, app_wait_max);
      SYNOD_TRY(first.finish(copy.read_volumes(first, request.set("live", true), true), instance));
    }
    SYNOD_TRY(is_live ? Status() : refresh());
    SYNOD_TRY(is_live ? Status() : check_may_stop(instance));
    VolumeOperation last(session_, target_, app_wait_max);
    if (const Status copied = copy.read_volumes(last, request.set("live", is_live), has_two_passes);
        !copied.ok()) {
      return last.finish(copied, instance);
    }
    // An app that did not run before is not waited for.
    const Status resumed = users.empty() ? last.await("done") : last.finish({}, instance);
    SYNOD_TRY(commit(copy, tag, is_live));
    SYNOD_TRY(resumed);
    return is_live ? Status() : await_health();
  }

  // With one replica down, stopping another can cost a database its quorum.
  Status check_may_stop(const std::string& instance) {
    constexpr char advice[] = "With the label backup.command, a backup suspends nothing";
    const std::int64_t desired = app_["instances"].as_int();
    const std::int64_t stopped = std::ssize(running(instance));
    const std::int64_t least = app_["minAvailable"].as_int();
    if (stopped != 0 && least != 0 && desired - stopped < least) {
      return Error{ErrorCode::busy,
                   fmt::format("its minAvailable of {} does not let it stop. {}", least, advice)};
    }
    if (desired < 2 || stopped == 0) {
      return {};
    }
    SYNOD_TRY_ASSIGN(const json::Value state, find_app(session_, target_, name_));
    for (const json::Value& task : state["tasks"].items()) {
      if (task["primary"].as_bool() && number_of(task) == instance &&
          app_["labels"]["backup.mode"].as_string() == "one") {
        return Error{ErrorCode::busy, "the replica has become the primary during the copy"};
      }
    }
    std::set<std::string> serving = serving_instances(state, app_);
    for (const auto& [number, one] : volumes_.instances) {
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

  Status await_health() {
    Waiting waiting(session_, app_wait_max);
    do {
      SYNOD_TRY_ASSIGN(const json::Value app, app_definition(session_, target_, name_));
      if (app["tasksHealthy"].as_int() >=
          std::min(app_["tasksHealthy"].as_int(), app["instances"].as_int())) {
        return {};
      }
    } while (waiting.goes_on() && session_.wait(Duration::millis(500)));
    return Error{ErrorCode::timed_out, "it has not become healthy again: synod explain " + name_};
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
  AppVolumes volumes_;
  std::map<std::string, AppVolumes>
      group_;                          // it, and the apps whose volumes are copied with its own
  std::map<std::string, User> users_;  // those, and the apps that have no further volumes
  std::set<std::string> finished_;     // instances
};

}  // namespace

Result<json::Value> plan_backups(Session& session, const Target& target) {
  SYNOD_TRY_ASSIGN(const StoredData data, stored_data(session, target));
  std::map<std::string, json::Value> labelled;  // without those that opt out
  for (const auto& [name, volumes] : data.owners) {
    // Its job reports a failure.
    json::Value app = app_definition(session, target, name).value_or({});
    if (app["labels"]["backup.mode"].as_string() != "off") {
      labelled[name] = std::move(app);
    }
  }
  std::map<std::string, json::Value> jobs;
  for (const auto& [name, app] : labelled) {
    const std::string& other = data.owners.at(name).saved_with;
    if (is_saved_with_other(name, data.owners.at(name), app) &&
        (labelled.contains(other) || !has_backup_labels(app))) {
      jobs[other].set("others", json::Value(jobs[other]["others"]).push("/" + name));
      continue;
    }
    jobs[name]
        .set("path", "/" + name)
        .set("suspends", app["labels"][services::backup_command_label].as_string().empty());
    if (const Duration limit = backup_timeout(app).value_or({}); limit != Duration()) {
      jobs[name].set("limit_s", limit.millis() / 1000);
    }
  }
  for (const std::string& name : with_common_volumes(data, jobs)) {
    jobs[name].set("suspends", true);
  }
  join_groups(data, labelled, &jobs);
  json::Value planned = json::Value::array();
  json::Value unprotected = json::Value::object();
  SYNOD_TRY(add_state_without_volumes(session, target, data, &unprotected));
  for (const auto& [name, job] : jobs) {
    if (labelled.contains(name)) {
      planned.push(job);
      continue;
    }
    for (const json::Value& other : job["others"].items()) {
      unprotected.set(other.as_string(),
                      "it shares its volumes with an app that has backup.mode=off");
    }
  }
  for (const auto& [path, directory] : data.unprotected) {
    if (app_definition(session, target, path.substr(1))
            .value_or({})["labels"]["backup.mode"]
            .as_string() != "off") {
      unprotected.set(path, directory + "; the label backup.paths includes it");
    }
  }
  return json::Value::object({{"planned", planned}, {"unprotected", unprotected}});
}

Result<bool> back_up_app(Session& session, const Target& target, const std::string& master,
                         Repository& repository, const json::Value& job) {
  return AppBackup(session, target, master, repository, job).run();
}

}  // namespace synod::cli
