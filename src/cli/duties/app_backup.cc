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
    SYNOD_TRY(read_sharers(data));
    SYNOD_TRY(save_copies());
    return !finished_.empty();
  }

 private:
  struct Sharer {
    json::Value app;
    json::Value state;
    std::vector<std::string> running = {};  // its instances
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

  // Also if it has a backup of its own, since a restore of this one replaces all of its data too.
  bool has_all_volumes_of(const AppVolumes& other) const {
    return other.saved_with == name_ ||
           (volumes_.target.is_null() && !other.has_persistent && !other.volumes.empty() &&
            std::ranges::includes(volumes_.volumes, other.volumes));
  }

  Status read_sharers(const StoredData& data) {
    for (const auto& [name, volumes] : data.owners) {
      if (name == name_ || !has_all_volumes_of(volumes) ||
          access::top_of("/" + name) != access::top_of("/" + name_)) {
        continue;
      }
      SYNOD_TRY_ASSIGN(const json::Value app, app_definition(session_, target_, name));
      if (app.is_null() || app["labels"]["backup.mode"].as_string() == "off") {
        continue;
      }
      SYNOD_TRY_ASSIGN(const json::Value state,
                       read_app_state(session_, target_, "/" + name, app["labels"]));
      sharers_[name] = {app, state};
      for (const auto& [number, one] : volumes.instances) {
        if (one.is_in_use) {
          sharers_[name].running.push_back(number);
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
                       std::max(timeout_, command_time_max)));
    }
    return true;
  }

  // Returns the manifest's `sharers`.
  Result<json::Value> dump_sharers(bool is_live) {
    json::Value all = json::Value::object();
    for (const auto& [name, one] : sharers_) {
      SYNOD_TRY_ASSIGN(const bool has_dump, is_live ? dump(name, one.app, one.running) : false);
      all.set(name, json::Value::object(
                        {{"state", one.state},
                         {"has_dump", has_dump},
                         {"has_restore_command",
                          !one.app["labels"][services::restore_command_label].is_null()}}));
    }
    return all;
  }

  Status save_copy(const std::string& instance, const std::string& tag) {
    if (finished_.contains(tag)) {
      return {};
    }
    const std::vector<std::string> users = running(instance);
    SYNOD_TRY_ASSIGN(const bool has_dump, dump(name_, app_, users));
    SYNOD_TRY_ASSIGN(const json::Value sharers, dump_sharers(has_dump));
    const bool is_live = volumes_.is_read_only || has_dump;
    const bool has_two_passes = !is_live && !users.empty();
    json::Value request = volume_request("backup", name_, volumes_, instance);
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
    SYNOD_TRY(copy.commit(
        fmt::format("app=/{},instance={}", name_, tag), job_["cycle"].as_int(),
        json::Value::object({{"state", state_},
                             {"sharers", sharers},
                             {"consistent", !is_live || volumes_.is_read_only},
                             {"has_restore_command",
                              !app_["labels"][services::restore_command_label].is_null()}})));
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
  std::map<std::string, Sharer> sharers_;
  std::set<std::string> finished_;  // instances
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
    const bool has_own_labels = std::ranges::any_of(app["labels"].members(), [](const auto& label) {
      return label.first.starts_with("backup.");
    });
    if (has_own_labels ? joins_backup(name, data.owners.at(name)) && labelled.contains(other)
                       : !other.empty()) {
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
