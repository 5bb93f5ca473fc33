#include "cli/duties/app_backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <ranges>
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
// It is stored in the record of the schedule.
constexpr std::size_t changed_text_size_max = 500;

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

class AppBackup {
 public:
  AppBackup(Session& session, const Target& target, const std::string& master,
            Repository& repository, const json::Value& job)
      : session_(session),
        target_(target),
        master_(master),
        repository_(repository),
        job_(job),
        name_(job["path"].as_string().substr(1)) {
    for (const json::Value& path : job["others"].items()) {
      names_.emplace(path.as_string().substr(1));
    }
  }

  Result<json::Value> run() {
    SYNOD_TRY_ASSIGN(const StoredData data, list_group());
    SYNOD_TRY(read_group(data));
    SYNOD_TRY(read_users(data));
    SYNOD_TRY_ASSIGN(timeout_, backup_timeout(users_.at(name_).app));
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
    SYNOD_TRY(check_nothing_left_out(data));
    return json::Value::object(
        {{"resumed", json::Value::Array(finished_.empty() ? 0 : 1, job_["path"])},
         {"changed", changed_.substr(0, changed_text_size_max)}});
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

    bool is_joint() const {
      return members.size() > 1 || (!instance.empty() && members.at(app).size() > 1);
    }
  };

  // It also renews the volumes of `users_`.
  Result<StoredData> list_group() {
    SYNOD_TRY_ASSIGN(StoredData data, stored_data(session_, target_, names_));
    if (data.owners[name_].instances.empty()) {
      SYNOD_TRY(check_nothing_left_out(data));
      return Error{ErrorCode::not_found, "it has no volumes any more"};
    }
    for (auto& [name, user] : users_) {
      user.volumes = data.owners[name];
    }
    return data;
  }

  bool is_idle(const std::string& name) const { return !group_.at(name).idle_ids.empty(); }

  Status check_nothing_left_out(const StoredData& data) const {
    for (const auto& [path, directory] : data.unprotected) {
      if (path.starts_with('/') && names_.contains(path.substr(1))) {
        return Error{
            ErrorCode::unsupported,
            fmt::format(
                "it lacks {}, to which {} writes. To accept that, set the label backup.mode=off",
                directory, path)};
      }
    }
    return {};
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
    for (const auto& [name, volumes] : data.owners) {
      if (!names_.contains(name)) {
        continue;
      }
      SYNOD_TRY_ASSIGN(const json::Value app, app_definition(session_, target_, name));
      if (name == name_ || !is_saved_with_other(name, volumes, app) ||
          !names_.contains(volumes.saved_with)) {
        group_[name] = volumes;
      }
    }
    return {};
  }

  Status read_users(const StoredData& data) {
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
      SYNOD_TRY_ASSIGN(const json::Value app, app_definition(session_, target_, name));
      if (!group_.contains(name) && (app.is_null() || opts_out(app))) {
        continue;
      }
      // Before the volumes, so that a log position in it is never ahead of them.
      SYNOD_TRY_ASSIGN(const json::Value state,
                       read_app_state(session_, target_, "/" + name, app["labels"]));
      users_[name] = {app, state, within, volumes};
    }
    return {};
  }

  static Numbers numbers_of(const AppVolumes& volumes) {
    return std::views::keys(volumes.instances) | std::ranges::to<Numbers>();
  }

  Numbers running(const std::string& name, Numbers numbers) const {
    const auto& instances = users_.at(name).volumes.instances;
    std::erase_if(numbers, [&](const std::string& number) {
      return !instances.contains(number) || !instances.at(number).is_in_use;
    });
    return numbers;
  }

  static bool is_within(const Copy& copy, const User& user) {
    return std::ranges::any_of(
        user.within, [&copy](const std::string& app) { return copy.members.contains(app); });
  }

  // Its running instances whose volumes are all in the copy.
  Numbers running_in(const Copy& copy, const std::string& name) const {
    if (copy.members.contains(name)) {
      return running(name, copy.members.at(name));
    }
    const User& user = users_.at(name);
    return is_within(copy, user) ? running(name, numbers_of(part_on(user.volumes, copy.agent)))
                                 : Numbers();
  }

  Status run_in(const std::string& task, std::string_view command, const char* what,
                Duration limit) {
    return run_synod(session_,
                     {"exec", "--master=" + master_, task, "--", "sh", "-c", std::string(command)},
                     {.limit = limit, .name = what});
  }

  Status save_copies() {
    const std::string_view mode = users_.at(name_).app["labels"]["backup.mode"].as_string();
    if (!mode.empty() && mode != "each" && mode != "one") {
      return Error{ErrorCode::invalid_argument, "the label backup.mode must be each, one or off"};
    }
    std::vector<Copy> all = copies();
    SYNOD_TRY(find_candidates());
    // First those that are needed anyway, and then those with the most replicas that will do.
    std::ranges::stable_sort(all, std::greater(), [this](const Copy& copy) {
      return std::pair(!has_only_replicas(copy),
                       std::ranges::count_if(copy.members, [&](const auto& one) {
                         return std::ranges::contains(candidates_[one.first], one.second.front());
                       }));
    });
    Status outcome;
    Status checked;
    for (const Copy& copy : all) {
      if (is_replaced_by_another(copy)) {
        continue;
      }
      const Status chosen = choose_replicas(copy);
      checked = chosen ? checked : chosen;
      if (has_only_replicas(copy) && copy.members.size() == 1 && !sources_.contains(copy.app)) {
        continue;
      }
      was_refused_ = false;
      const Status saved = save_copy(copy);
      const bool is_lost =
          !copy.instance.empty() && group_.at(copy.app).instances.at(copy.instance).is_lost;
      // Any other failure may repeat itself with the next instance, after that was stopped too.
      SYNOD_TRY(is_lost || was_refused_ ? Status() : saved);
      outcome = outcome ? saved : outcome;
    }
    for (const auto& [app, volumes] : group_) {
      if (saves_one_replica(users_.at(app).app) && !sources_.contains(app)) {
        return checked
                   ? Error{ErrorCode::busy, (app == name_ ? "it" : app) + " has no healthy replica"}
                   : checked;
      }
    }
    return outcome;
  }

  // Whether its instances on one node have volumes in common.
  bool is_saved_by_node(const std::string& app) const {
    return group_.at(app).has_named && !saves_one_replica(users_.at(app).app);
  }

  // One for each group of volumes on each node. An app by itself with named volumes has one for
  // all.
  std::vector<Copy> copies() const {
    if (group_.size() == 1 && is_saved_by_node(name_) && !is_global(users_.at(name_).app)) {
      return {{name_, "", "", {{name_, numbers_of(group_.at(name_))}}}};
    }
    std::map<std::string, std::map<std::string, AppVolumes>> by_agent;
    for (const auto& [app, volumes] : group_) {
      for (const auto& [number, one] : volumes.instances) {
        by_agent[one.agent][app] = part_on(volumes, one.agent);
      }
    }
    std::vector<Copy> all;
    for (const auto& [agent, there] : by_agent) {
      for (const std::set<std::string>& apps : backup_groups(there)) {
        // Only the operation of an app takes further instances.
        const std::string& first = *std::ranges::min_element(
            apps, {}, [this](const auto& app) { return std::pair(is_idle(app), app != name_); });
        const Numbers numbers = numbers_of(there.at(first));
        if (apps.size() == 1 && !is_saved_by_node(first)) {
          for (const std::string& number : numbers) {
            all.push_back({first, number, agent, {{first, {number}}}});
          }
          continue;
        }
        all.push_back({first, numbers.front(), agent});
        for (const std::string& app : apps) {
          all.back().members[app] = numbers_of(there.at(app));
        }
      }
    }
    std::ranges::stable_sort(all, {}, &Copy::instance);
    return all;
  }

  // That of the copy's own app comes last, and gets its size.
  std::vector<NewSnapshot> snapshots_of(const Copy& copy) const {
    std::vector<NewSnapshot> all;
    for (const auto& [app, numbers] : copy.members) {
      if (is_saved_by_node(app) && numbers.size() == group_.at(app).instances.size()) {
        all.push_back({app, "all", numbers});
        continue;
      }
      for (const std::string& one : numbers) {
        all.push_back(
            {app, replicas_.contains(app) && replicas_.at(app) == one ? "any" : one, {one}});
      }
    }
    std::ranges::stable_partition(all, [&copy](const auto& one) { return one.app != copy.app; });
    return all;
  }

  // Whether all that write to it have backup.mode=one.
  bool has_only_replicas(const Copy& copy) const {
    return std::ranges::all_of(users_, [&](const auto& one) {
      const auto& [name, user] = one;
      return saves_one_replica(user.app) ||
             (!copy.members.contains(name) &&
              (!is_within(copy, user) || part_on(user.volumes, copy.agent).written.empty()));
    });
  }

  // Only by a single one, or a restore would give its apps the data of several nodes.
  bool is_replaced_by_another(const Copy& copy) const {
    return has_only_replicas(copy) && std::ranges::all_of(copy.members, [&](const auto& one) {
             return sources_.contains(one.first) && sources_.contains(copy.app) &&
                    sources_.at(one.first) == sources_.at(copy.app);
           });
  }

  Status find_candidates() {
    for (const auto& [name, volumes] : group_) {
      const json::Value& app = users_.at(name).app;
      if (finished_.contains({name, "any"})) {
        sources_[name] = finished_.at({name, "any"});
      } else if (saves_one_replica(app)) {
        SYNOD_TRY_ASSIGN(const json::Value state, find_app(session_, target_, name));
        const std::set<std::string> serving = serving_instances(state, app);
        for (const json::Value& task : state["tasks"].items()) {
          if (serving.contains(number_of(task)) &&
              (!task["primary"].as_bool() || app["instances"].as_int() == 1)) {
            candidates_[name].append_range(running(name, {number_of(task)}));
          }
        }
      }
    }
    return {};
  }

  // For the apps that have none yet. Returns the failure of a health check.
  Status choose_replicas(const Copy& copy) {
    Status outcome;
    for (const auto& [app, numbers] : copy.members) {
      for (const std::string& number : numbers) {
        if (sources_.contains(app) || !std::ranges::contains(candidates_[app], number)) {
          continue;
        }
        if (const Status checked = check_now(app, number); checked) {
          replicas_[app] = number;
          sources_[app] = fmt::format("{}.{}", copy.app, copy.instance);
        } else {
          outcome = checked;
        }
      }
    }
    return outcome;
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

  // Returns whether the copy can be live: each of its apps has made a dump. The volumes of a job
  // then only need that no run uses them.
  Result<bool> dump_all(const Copy& copy) {
    bool is_live = !is_idle(copy.app) || group_.at(name_).is_read_only;
    for (const auto& [name, numbers] : copy.members) {
      User& one = users_.at(name);
      SYNOD_TRY_ASSIGN(one.has_dump, dump(name, one.app, running_in(copy, name)));
      is_live &= one.has_dump || group_.at(name_).is_read_only || is_idle(name);
    }
    for (auto& [name, one] : users_) {
      if (is_live && !copy.members.contains(name)) {
        SYNOD_TRY_ASSIGN(one.has_dump, dump(name, one.app, running_in(copy, name)));
      }
    }
    return is_live;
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
        .set("consistent", !is_live || group_.at(name_).is_read_only || is_idle(app));
  }

  Status commit(const Copy& copy, bool is_live, CopyWriter& writer) const {
    std::vector<std::pair<std::string, json::Value>> snapshots;
    for (const NewSnapshot& one : snapshots_of(copy)) {
      snapshots.emplace_back(fmt::format("app=/{},instance={}", one.app, one.tag),
                             manifest_of(copy, one, writer.manifest(), is_live));
    }
    return writer.commit(snapshots, job_["cycle"].as_int());
  }

  Result<std::map<std::string, CopyLimit>> limits_of(const Copy& copy) {
    SnapshotNames next;
    for (const NewSnapshot& one : snapshots_of(copy)) {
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

  // `holds`: no run of a job uses its volumes during a live copy.
  json::Value request_for(const Copy& copy, bool is_live, bool holds) const {
    json::Value request = volume_request("backup", copy.app, group_.at(copy.app), copy.instance);
    json::Value::Array instances;
    json::Value::Array volumes;
    for (const auto& [app, numbers] : copy.members) {
      volumes.append_range(group_.at(app).idle_ids);
      for (const std::string& number : numbers) {
        if (!is_idle(app) && (app != copy.app || number != copy.instance)) {
          instances.emplace_back(fmt::format("{}.{}", app, number));
        }
      }
    }
    if (copy.is_joint()) {
      request.set("with_instances", instances)
          .set("with_volumes", volumes)
          .set("held", holds ? volumes : json::Value::Array());
    }
    return request.set("queue", true).set("live", is_live);
  }

  Status save_copy(const Copy& copy) {
    if (finished_.contains({copy.app, snapshots_of(copy).back().tag})) {
      return {};
    }
    SYNOD_TRY_ASSIGN(const bool is_live, dump_all(copy));
    const bool was_running = !running_in(copy, copy.app).empty();
    const bool has_two_passes = !is_live && std::ranges::any_of(users_, [&](const auto& one) {
      return !running_in(copy, one.first).empty();
    });
    SYNOD_TRY_ASSIGN(const auto limits, limits_of(copy));
    CopyWriter writer(session_, repository_, limits);
    if (has_two_passes) {
      SYNOD_TRY(check_may_stop(copy));
      VolumeOperation first(session_, target_, app_wait_max);
      SYNOD_TRY(first.finish(writer.read_volumes(first, request_for(copy, true, false), true),
                             copy.instance));
    }
    if (!is_live) {
      SYNOD_TRY(list_group());
      SYNOD_TRY(check_may_stop(copy));
    }
    VolumeOperation last(session_, target_, app_wait_max);
    const Status copied =
        writer.read_volumes(last, request_for(copy, is_live, is_live), has_two_passes);
    if (!copied) {
      was_refused_ = last.state().is_null();
      return last.finish(copied, copy.instance);
    }
    // An app that did not run before is not waited for.
    const Status resumed = was_running ? last.finish({}, copy.instance) : last.await("done");
    SYNOD_TRY(commit(copy, is_live, writer));
    SYNOD_TRY(resumed);
    changed_ = changed_.empty() ? writer.changed_files() : changed_;
    for (const auto& [app, numbers] : copy.members) {
      SYNOD_TRY(is_live ? Status() : await_health(app));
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
    constexpr char advice[] =
        "With the label backup.command on all apps that are copied together, a backup suspends "
        "nothing";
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
    const auto& known = user.volumes.instances;
    std::erase_if(serving,
                  [&](const auto& one) { return known.contains(one) && known.at(one).is_lost; });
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
  std::set<std::string> names_ = {name_};  // of the job
  Duration timeout_;
  bool was_refused_ = false;  // the last pass of the current copy, so that nothing was stopped
  // It, and the apps whose volumes are copied with its own, as they were at the start.
  std::map<std::string, AppVolumes> group_;
  std::map<std::string, User> users_;  // those, and the apps that have no further volumes
  // By app with backup.mode=one: the numbers that will do, the chosen one, and which copy has it.
  std::map<std::string, Numbers> candidates_;
  std::map<std::string, std::string> replicas_;
  std::map<std::string, std::string> sources_;
  std::string changed_;  // the files that have changed during a live copy
  // The ids of the copies of an earlier attempt, by app and tag.
  std::map<std::pair<std::string, std::string>, std::string> finished_;
};

}  // namespace

Result<json::Value> back_up_app(Session& session, const Target& target, const std::string& master,
                                Repository& repository, const json::Value& job) {
  return AppBackup(session, target, master, repository, job).run();
}

}  // namespace synod::cli
