#include "cli/duties/volume_restore.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "cli/client/waiting.h"
#include "cli/data/tar_stream.h"
#include "cli/data/volume_copy.h"
#include "cli/duties/app_state.h"
#include "cli/duties/content_backup.h"
#include "cli/duties/copy_checks.h"
#include "cli/duties/restoration.h"
#include "cli/duties/stateful_apps.h"
#include "cli/duties/stopped_apps.h"
#include "orchestration/services/core/deployment.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/spec/failover/restore_step.h"
#include "platform/access/rights.h"
#include "platform/base/text/utc.h"
#include "server/calls/services_client.h"

namespace synod::cli {
namespace {

using Snapshot = Repository::Snapshot;

constexpr Duration restored_wait_max = Duration::seconds(600);

// An app that was deleted and created again may be empty, and so may its newest backup.
Status check_one_life(Session& session, const Target& target, const std::string& name,
                      const std::vector<Snapshot>& snapshots) {
  SYNOD_TRY_ASSIGN(const json::Value app, find_app(session, target, name));
  const json::Value::Array& versions = app["versions"].items();
  const auto first =
      std::ranges::find_if(versions, [](const json::Value& one) { return one["first"].as_bool(); });
  // The oldest of a full history is only where that ends.
  if (first == versions.end() ||
      (first == versions.end() - 1 && versions.size() >= services::core::versions_max)) {
    return {};
  }
  const std::string created = text::utc_seconds({(*first)["at_ms"].as_int()});
  const auto is_own = [id = "/" + name](const Snapshot& one) { return one.app == id; };
  const auto newest = std::ranges::find_if(snapshots, is_own);
  const auto before = std::find_if(newest, snapshots.end(), [&](const Snapshot& one) {
    return is_own(one) && one.time + "Z" < created;
  });
  if (before == newest || before == snapshots.end()) {
    return {};
  }
  return Error{ErrorCode::invalid_argument,
               fmt::format("it was created again at {}. For its data from before, add --time {}Z; "
                           "for its newest backup, --time {}Z",
                           created, before->time, newest->time)};
}

// Adds the instances that the app's last backup has, and that have no volumes now.
void add_missing_instances(const std::string& name, const json::Value& definition,
                           const std::vector<Snapshot>& snapshots, AppVolumes* volumes) {
  auto one = std::ranges::find(snapshots, "/" + name, &Snapshot::app);
  const std::string cycle = one == snapshots.end() ? "" : one->member_after(cycle_prefix);
  // 0.7.0 names no cycle, and begins each with the cluster's snapshot.
  for (; one != snapshots.end() && (!cycle.empty() || !one->app.empty()); ++one) {
    if (one->app != "/" + name || one->member_after(cycle_prefix) != cycle) {
      continue;
    }
    const bool is_numbered = one->instance != "all" && one->instance != "any";
    const std::int64_t count = std::max<std::int64_t>(definition["instances"].as_int(), 1);
    for (std::int64_t i = 1; i <= (is_numbered ? 1 : count); ++i) {
      volumes->instances.try_emplace(is_numbered ? one->instance : std::to_string(i),
                                     AppVolumes::Instance{.is_lost = true});
    }
  }
}

class VolumeRestore {
 public:
  VolumeRestore(Session& session, const Target& target, const OpenRepository& source,
                const RestoreChoice& choice, const std::function<void(const std::string&)>& say)
      : session_(session),
        target_(target),
        source_(source),
        choice_(choice),
        say_(say),
        snapshots_(without_partial_copies(source.snapshots)) {}

  Status run() {
    SYNOD_TRY(choose());
    std::string failures;
    const auto note = [&](const std::string& name, const Status& done) {
      failures += done ? "" : fmt::format("\n  {}: {}", name, done.error().message);
      return session_.interrupted() ? done : Status();
    };
    SYNOD_TRY(
        note("the content store", restore_content(session_, target_, source_, choice_, say_)));
    for (const std::string& project : whole_projects()) {
      SYNOD_TRY_ASSIGN(const std::set<std::string> members, members_of(project));
      SYNOD_TRY(note(project, restore_project(project, members)));
      std::erase_if(chosen_, [&members](const auto& one) { return members.contains(one.first); });
    }
    while (!chosen_.empty()) {
      // A global app comes first, or it would replace what a sharer has just brought to its node.
      const auto global = std::ranges::find_if(
          global_, [this](const std::string& one) { return chosen_.contains(one); });
      const auto& [name, volumes] =
          global == global_.end() ? *chosen_.begin() : *chosen_.find(*global);
      const std::set<std::string> group = group_of(name);
      SYNOD_TRY(note(name, group.size() == 1 ? restore_app(name, volumes) : restore_group(group)));
      std::erase_if(chosen_, [&group](const auto& one) { return group.contains(one.first); });
    }
    SYNOD_TRY(failures.empty() && !restored_.empty() ? report_blocked() : Status());
    // After the loss of the cluster, apps may also need what the operator restores next.
    for (const std::string& name :
         choice_.apps.empty() || !failures.empty() ? std::set<std::string>() : restored_) {
      SYNOD_TRY(await_working(name));
    }
    return failures.empty() ? Status() : Error{ErrorCode::io, "not restored:" + failures};
  }

 private:
  bool replaces() const { return choice_.yes && !choice_.only_lost; }
  bool has_backup(const std::string& name) const { return index_.by_app.contains(name); }

  // The newest. Of one cycle, its own precedes the one that stands for any instance.
  const Snapshot* snapshot_of(const std::string& name, const std::string& number) const {
    const Snapshot* any = nullptr;
    for (auto [it, end] = index_.by_app.equal_range(name); it != end; ++it) {
      const Snapshot& one = *it->second;
      const std::string cycle = one.member_after(cycle_prefix);
      if (any != nullptr && (cycle.empty() || cycle != any->member_after(cycle_prefix))) {
        break;
      }
      if (one.instance == number || one.instance == "all") {
        return &one;
      }
      any = any == nullptr && one.instance == "any" ? &one : any;
    }
    return any;
  }

  // The oldest first, whose state is ahead of no volume.
  Result<std::vector<Due>> due_instances(const std::string& name) const {
    std::vector<Due> all;
    for (const auto& [number, instance] : chosen_.at(name).instances) {
      if (!instance.is_lost && !replaces()) {
        continue;
      }
      all.push_back({name, number, instance.agent, snapshot_of(name, number)});
      const auto service = index_.by_app.lower_bound(name + "/");
      if (all.back().snapshot == nullptr && !chosen_.at(name).target.is_null() &&
          service != index_.by_app.end() && is_within_name(service->first, name)) {
        return Error{ErrorCode::refused,
                     "its backups are those of its services, which are deleted. Run `synod "
                     "compose up -d`, and repeat the restore"};
      }
      if (all.back().snapshot == nullptr) {
        return Error{
            ErrorCode::not_found,
            fmt::format("the repository has no backup of {0}.{1}. To {2}start it empty: synod "
                        "volume rm {0}.{1} --yes",
                        name, number, instance.is_lost ? "" : "delete the data that it has and ")};
      }
    }
    std::ranges::stable_sort(all, {}, [](const Due& one) { return one.snapshot->time; });
    return all;
  }

  Status choose() {
    SYNOD_TRY_ASSIGN(StoredData data, stored_data(session_, target_));
    std::erase_if(data.owners,
                  [this](const auto& one) { return one.second.is_gone && !has_backup(one.first); });
    data_ = data;
    for (const auto& [name, volumes] : data.owners) {
      const std::string& other = volumes.saved_with;
      if (choice_.includes(name) && (other.empty() || !has_backup(other))) {
        chosen_[name] = volumes;
      } else if (choice_.includes(name) && !choice_.includes(other)) {
        if (!has_backup(name)) {
          return Error{
              ErrorCode::not_found,
              fmt::format("the volumes of {} are in the backup of {}: name that", name, other)};
        }
        chosen_[name] = volumes;
      }
    }
    for (const std::string& name : choice_.apps) {
      SYNOD_TRY_ASSIGN(const json::Value definition, app_definition(session_, target_, name));
      const bool has_volumes = std::ranges::any_of(
          data.owners, [&](const auto& one) { return is_within_name(one.first, name); });
      if (definition.is_null() && !has_volumes) {
        return Error{ErrorCode::not_found,
                     "there is no app \"" + name +
                         "\"; create it with 0 instances first, or bring its project up"};
      }
      if (!has_volumes || chosen_.contains(name)) {
        add_missing_instances(name, definition, snapshots_, &chosen_[name]);
        if (chosen_[name].instances.empty()) {
          return Error{ErrorCode::not_found, "the repository has no backup of " + name};
        }
      }
    }
    for (auto& [name, volumes] : chosen_) {
      SYNOD_TRY_ASSIGN(const json::Value definition, app_definition(session_, target_, name));
      if (is_global(definition) && has_backup(name)) {  // nodes may have joined since
        global_.insert(name);
        std::erase_if(volumes.instances, [this, &app = name](const auto& one) {
          if (one.second.is_away) {
            say_(fmt::format("warning: {}.{} is not restored, because its node is not available",
                             app, one.first));
          }
          return one.second.is_away || one.second.agent.empty() ||
                 snapshot_of(app, one.first) == nullptr;
        });
      }
      if (const std::string_view pin = definition["labels"][services::core::pin_label].as_string();
          !pin.empty() && std::ranges::any_of(volumes.instances,
                                              [](const auto& one) { return one.second.is_away; })) {
        lost_pins_[name] = fmt::format("{} {}", name.substr(0, name.rfind('/')), pin);
      }
      const Status clear = replaces() && choice_.before.empty() && volumes.target.is_null()
                               ? check_one_life(session_, target_, name, snapshots_)
                               : Status();
      SYNOD_TRY(clear ? clear : with_context(name, clear.error()));
    }
    return {};
  }

  // Those of which everything is restored, and no volume's name stands for several.
  std::set<std::string> whole_projects() const {
    std::set<std::string> whole;
    std::set<std::string> partial;
    std::map<std::pair<std::string, std::string>, std::string> agents;  // by project and volume
    for (const auto& [name, app] : chosen_) {
      bool is_whole = !app.project.empty() && choice_.includes(app.project);
      for (const auto& [number, instance] : app.instances) {
        is_whole &= instance.is_lost || replaces();
      }
      for (const auto& [volume, agent] : app.volumes) {
        is_whole &= agents.try_emplace({app.project, volume}, agent).first->second == agent;
      }
      (is_whole ? whole : partial).insert(app.project);
    }
    std::erase_if(whole, [&](const std::string& one) { return partial.contains(one); });
    return whole;
  }

  // Other apps and jobs may be in its folder too. A deleted app may have been a service.
  Result<bool> is_of_project(const std::string& name, const std::string& project) {
    if (name == project || name.substr(0, name.rfind('/')) != project) {
      return name == project;
    }
    SYNOD_TRY_ASSIGN(const json::Value app, app_definition(session_, target_, name));
    return app.is_null() ? !name.contains('@')
                         : !app["labels"][services::core::project_label].is_null();
  }

  // Of the chosen: its services, and the volumes of the jobs that write to theirs.
  Result<std::set<std::string>> members_of(const std::string& project) {
    std::set<std::string> members;
    for (const auto& [name, volumes] : chosen_) {
      SYNOD_TRY_ASSIGN(const bool is_member, is_of_project(name, project));
      if (is_member) {
        members.insert(name);
      }
    }
    for (const auto& [name, volumes] : chosen_) {
      const auto is_linked = [this, &own = volumes](const std::string& member) {
        return are_linked(own, chosen_.at(member));
      };
      if (!volumes.idle_ids.empty() && has_backup(name) &&
          std::ranges::any_of(members, is_linked)) {
        members.insert(name);
      }
    }
    return members;
  }

  // Anybody can put the name of another team's volume into an app, and so into its backups.
  Status check_own_volumes(const SavedCopy& copy, const std::string& path) const {
    for (const json::Value& instance : copy.manifest["instances"].items()) {
      for (const json::Value& volume : instance["volumes"].items()) {
        if (choice_.is_restricted && volume["kind"].as_string() == "named" &&
            volume["namespace"].as_string() != access::top_of(path)) {
          return Error{ErrorCode::permission_denied,
                       fmt::format("the volume {} did not belong to {}", volume["name"].as_string(),
                                   access::top_of(path))};
        }
      }
    }
    return {};
  }

  // Whether it has only other volumes by now. Its znodes and keys then belong with those.
  bool has_left(const std::string& sharer, const std::string& name) const {
    const auto name_of = &VolumesOnAgents::value_type::first;
    return data_.owners.contains(sharer) && data_.owners.contains(name) &&
           std::ranges::none_of(data_.owners.at(sharer).volumes, [&](const auto& one) {
             return std::ranges::contains(data_.owners.at(name).volumes, one.first, name_of);
           });
  }

  // A copy that was made live gets the marker of the app's restore command.
  Result<Restoration> open(const Snapshot& snapshot) {
    const std::string name = snapshot.app.substr(1);
    Restoration one;
    SYNOD_TRY_ASSIGN(one.copy, open_copy(session_, *source_.repository, snapshot));
    SYNOD_TRY(check_own_volumes(one.copy, snapshot.app));
    json::Value sharers = json::Value::object();
    for (const auto& [other, saved] : std::as_const(one.copy.manifest)["sharers"].members()) {
      if (choice_.includes(other) || !has_left(other, name)) {
        sharers.set(other, saved);
      }
    }
    one.copy.manifest.set("sharers", sharers);
    for (const auto& [app, had_command] : dumps_in(one.copy.manifest, name)) {
      SYNOD_TRY(add_marker(app, had_command, &one));
    }
    return one;
  }

  Status add_marker(const std::string& name, bool had_command, Restoration* what) {
    SYNOD_TRY_ASSIGN(const json::Value app, app_definition(session_, target_, name));
    const bool has_command = !app["labels"][services::restore_command_label].as_string().empty();
    if (!has_command && choice_.is_job && app["instances"].as_int() != 0) {
      return Error{
          ErrorCode::refused,
          fmt::format(
              "{0} would start on files that were copied while it wrote them. Give it the label "
              "backup.restore-command, or first: synod stop {0}",
              name)};
    }
    if (!has_command) {
      say_(torn_files_warning(name));
    }
    // A later command must not load this dump over what the app has written since.
    if (has_command || (app.is_null() && had_command)) {
      restored_.insert(name);
      for (const auto& [file, read] : what->copy.volumes) {
        what->markers[file].insert(services::restore_marker(name));
      }
    }
    return {};
  }

  // In one operation, so that the apps stop together and move to one node.
  Status restore_project(const std::string& project, const std::set<std::string>& members) {
    Restoration all;
    all.apps = members;
    std::set<std::string> seen;
    std::set<std::string> apps;
    Supplied supplied;
    std::string newest_cycle;
    for (const Snapshot& one : snapshots_) {
      const std::string name = one.app.empty() ? "" : one.app.substr(1);
      // Replicas without a named volume have a snapshot each.
      const bool is_of_replica = members.contains(name) &&
                                 chosen_.at(name).instances.contains(one.instance) &&
                                 snapshot_of(name, one.instance) == &one;
      if (!seen.insert(name).second && !is_of_replica) {
        continue;
      }
      SYNOD_TRY_ASSIGN(const bool is_idle_service,
                       members.contains(project) ? is_of_project(name, project) : false);
      if (members.contains(name) || name == project || is_idle_service) {
        apps.insert(name);
        SYNOD_TRY_ASSIGN(const Restoration its, open(one));
        const bool adds = merge_copy(its, one.member_after(copy_prefix), &supplied, &all);
        SYNOD_TRY(adds ? checks_.check(one, its.copy.manifest, all.apps, "") : Status());
        newest_cycle = apps.size() == 1 ? one.member_after(cycle_prefix) : newest_cycle;
        // Another app's copy may have brought all of its volumes.
        if (adds || chosen_.contains(name) || one.member_after(cycle_prefix) == newest_cycle) {
          all.add_states(name, its.copy.manifest);
        }
      }
    }
    if (apps.empty()) {
      return Error{ErrorCode::not_found, "the repository has no backup of it"};
    }
    add_nested_markers(&all);
    restored_.merge(apps);
    json::Value request = volume_request("restore", project, {}, "");
    add_idle_volumes(members, &request);
    return while_stopped(all.apps_with_state(), [&] { return restore(request, all); });
  }

  void add_idle_volumes(const std::set<std::string>& names, json::Value* request) const {
    json::Value::Array ids;
    for (const std::string& name : names) {
      ids.append_range(chosen_.at(name).idle_ids);
    }
    if (!ids.empty()) {
      request->set("with_volumes", ids);
    }
  }

  // The chosen apps that have a copy or a lost pin in common with `name`, or with these.
  std::set<std::string> group_of(const std::string& name) const {
    const auto copies_of = [this](const std::string& app) {
      std::set<std::string> ids;
      for (const Due& one : due_instances(app).value_or({})) {
        ids.insert(one.copy());
      }
      ids.erase("");
      return ids;
    };
    std::set<std::string> group = {name};
    for (std::vector<std::string> open = {name}; !open.empty();) {
      const std::set<std::string> ids = copies_of(open.back());
      const auto pin = lost_pins_.find(open.back());
      open.pop_back();
      for (const auto& [other, its] : lost_pins_) {
        if (pin != lost_pins_.end() && its == pin->second && chosen_.contains(other) &&
            group.insert(other).second) {
          open.push_back(other);
        }
      }
      for (const std::string& id : ids) {
        for (const std::string& other : index_.by_copy.at(id)) {
          if (chosen_.contains(other) && copies_of(other).contains(id) &&
              group.insert(other).second) {
            open.push_back(other);
          }
        }
      }
    }
    return group;
  }

  // Instances of one node and one copy, with their request. `states` gets the znodes and keys.
  Result<std::pair<json::Value, Restoration>> merge_instances(const std::vector<Due>& dues,
                                                              const std::set<std::string>& together,
                                                              Restoration* states) {
    Restoration all;
    for (const Due& due : dues) {
      all.apps.insert(due.app);
    }
    Supplied supplied;
    std::vector<const Due*> saved;
    for (const Due& due : dues) {
      SYNOD_TRY_ASSIGN(Restoration its, open(*due.snapshot));
      SYNOD_TRY(checks_.check(*due.snapshot, its.copy.manifest, together, due.agent));
      if (select_instance(due, &its.copy.manifest)) {
        merge_copy(its, due.copy(), &supplied, &all);
        saved.push_back(&due);
      }
      if (due_instances(due.app).value_or({}).size() == chosen_.at(due.app).instances.size()) {
        states->add_states(due.app, its.copy.manifest);
      }
    }
    add_nested_markers(&all);
    json::Value volumes = json::Value::array();
    for (const json::Value& instance : all.copy.manifest["instances"].items()) {
      for (const json::Value& volume : instance["volumes"].items()) {
        volumes.push(volume);
      }
    }
    json::Value request;
    json::Value instances = json::Value::array();
    json::Value companions = json::Value::array();
    const auto is_app = [this](const Due* due) { return chosen_.at(due->app).idle_ids.empty(); };
    std::ranges::stable_partition(saved, is_app);
    for (const Due* due : saved) {
      all.instances.insert(due->name());
      if (due->app != saved.front()->app) {
        if (is_app(due)) {
          companions.push(due->name());
        }
        continue;
      }
      request = volume_request("restore", due->app,
                               is_app(due) ? AppVolumes() : chosen_.at(due->app), "");
      instances.push(json::Value::object(
          {{"instance", std::int64_t{std::strtoll(due->number.c_str(), nullptr, 10)}},
           {"volumes", volumes}}));
    }
    if (!companions.items().empty()) {
      request.set("with_instances", companions);
    }
    add_idle_volumes(all.apps, &request);
    all.copy.manifest.set("instances", instances);
    return std::pair(request, all);
  }

  // One operation for each node, so that those who share a volume stop and move together.
  Status restore_group(const std::set<std::string>& group) {
    std::map<std::tuple<std::string, std::string, std::string>, std::vector<Due>> places;
    // By copy and agent. An instance without volumes has no agent yet.
    std::map<std::pair<std::string, std::string>, std::set<std::string>> restored;
    for (const std::string& name : group) {
      SYNOD_TRY_ASSIGN(const std::vector<Due> dues, due_instances(name));
      for (const Due& due : dues) {
        using Place = decltype(places)::key_type;
        places[lost_pins_.contains(name) ? Place("", lost_pins_.at(name), due.agent)
                                         : Place(due.snapshot->time, due.copy(),
                                                 due.agent.empty() ? due.number : due.agent)]
            .push_back(due);
        restored[{due.copy(), due.agent}].insert(name);
        restored[{due.copy(), ""}].insert(name);
      }
    }
    Restoration states;
    std::vector<std::pair<json::Value, Restoration>> steps;
    std::vector<std::pair<json::Value, Restoration>> relocations;  // after the nodes that they get
    for (const auto& [place, dues] : places) {
      std::set<std::string> together;
      for (const Due& due : dues) {
        together.merge(std::set(restored[{due.copy(), due.agent}]));
      }
      SYNOD_TRY_ASSIGN(auto step, merge_instances(dues, together, &states));
      if (!step.second.instances.empty()) {
        const bool is_away = chosen_.at(dues[0].app).instances.at(dues[0].number).is_away;
        (is_away ? relocations : steps).push_back(std::move(step));
      }
    }
    // After a move, a global app's copy of that node must not replace the data of its sharer.
    std::ranges::stable_partition(steps, [this](const auto& step) {
      return std::ranges::includes(global_, step.second.apps);
    });
    steps.append_range(relocations);
    std::set<std::string> stopped = states.apps_with_state();
    if (steps.size() > 1) {
      stopped.insert(group.begin(), group.end());
    }
    restored_.insert(group.begin(), group.end());
    return while_stopped(stopped, [&]() -> Status {
      for (auto& [request, what] : steps) {
        what.states = std::exchange(states.states, {});
        SYNOD_TRY(restore(request, what));
      }
      return {};
    });
  }

  Status restore_app(const std::string& name, const AppVolumes& volumes) {
    SYNOD_TRY_ASSIGN(std::vector<Due> steps, due_instances(name));
    if (steps.empty()) {
      say_(name +
           " has its volumes. If a node has just failed, power it off and pass --lost --yes. To "
           "replace the data of all instances, name the app and pass --yes");
      return {};
    }
    const bool is_whole = steps.size() == volumes.instances.size();
    const auto has_neighbor = [&steps](const Due& one) {
      return !one.agent.empty() && std::ranges::count(steps, one.agent, &Due::agent) > 1;
    };
    if (!is_whole && volumes.has_named && std::ranges::any_of(steps, has_neighbor)) {
      return restore_group({name});
    }
    if (is_whole && steps.back().snapshot->instance == "all") {
      steps = {{name, "", "", steps.back().snapshot}};
    }
    SYNOD_TRY_ASSIGN(Restoration next, open(*steps[0].snapshot));
    SYNOD_TRY(checks_.check(*steps[0].snapshot, next.copy.manifest, {}, steps[0].agent));
    if (is_whole) {
      next.add_states(name, next.copy.manifest);
    }
    restored_.insert(name);
    // Old and restored instances must not run side by side.
    std::set<std::string> stopped = next.apps_with_state();
    if (steps.size() > 1) {
      stopped.insert(name);
    }
    return while_stopped(stopped, [&]() -> Status {
      for (std::size_t i = 0; i < steps.size(); ++i) {
        const Due& due = steps[i];
        if (i != 0 && due.snapshot != steps[i - 1].snapshot) {
          SYNOD_TRY_ASSIGN(next, open(*due.snapshot));
        }
        SYNOD_TRY(i == 0 ? Status()
                         : checks_.check(*due.snapshot, next.copy.manifest, {}, due.agent));
        next.apps = {name};
        next.instances = due.number.empty() ? std::set<std::string>() : std::set{due.name()};
        SYNOD_TRY(restore(volume_request("restore", name, volumes, due.number), next));
        next.states.clear();
      }
      return {};
    });
  }

  // It is a failure if the instance ran before.
  Status report_blocked() {
    SYNOD_TRY_ASSIGN(const StoredData data, stored_data(session_, target_, restored_));
    for (const BlockedInstance& one : data.blocked) {
      if (one.is_running || (!restored_.contains(one.app) && !stopped_.contains(one.app))) {
        continue;
      }
      const std::string what = fmt::format("{}.{} cannot start: {}", one.app, one.number, one.why);
      if (data_.owners[one.app].instances[one.number].is_in_use) {
        return Error{ErrorCode::io, "the data is restored, but " + what};
      }
      say_("warning: " + what);
    }
    return {};
  }

  // `counts` gets the instances that each had.
  Status stop_all(const std::set<std::string>& names, std::map<std::string, std::int64_t>* counts) {
    SYNOD_TRY(names.empty() ? Status() : check_can_restart(session_, target_, names));
    stopped_.insert(names.begin(), names.end());
    for (const std::string& name : names) {
      SYNOD_TRY_ASSIGN(const json::Value app, app_definition(session_, target_, name));
      // A global app cannot be scaled. Each operation suspends the instance of its node.
      if (app.is_null() || is_global(app)) {
        continue;
      }
      if (app["instances"].as_int() != 0) {
        say_("stopping " + name);
        (*counts)[name] = app["instances"].as_int();
        SYNOD_TRY(scale_app(session_, target_, name, 0));
      }
      SYNOD_TRY(await_stopped(session_, target_, name));
    }
    return {};
  }

  // As by `synod stop`, so that an app that is restored in part stays stopped if this process dies.
  Status while_stopped(const std::set<std::string>& names, const std::function<Status()>& work) {
    std::map<std::string, std::int64_t> counts;
    has_changed_data_ = false;
    Status done = replaces() ? stop_all(names, &counts) : Status();
    done = done ? work() : done;
    const bool is_partial = !done && has_changed_data_;
    for (const auto& [name, count] : counts) {
      if (is_partial) {
        // A backup that is made meanwhile would have the partial data.
        say_(fmt::format(
            "{0} stays stopped. Repeat the restore with --time {1}Z, and then: synod start {0}",
            name, source_.snapshots.front().time));
      } else if (const Status started = scale_app(session_, target_, name, count); !started) {
        say_(fmt::format("{0} may still be stopped: synod start {0}", name));
        done = done ? with_context(name, started.error()) : done;
      }
    }
    return done;
  }

  // The data of a node that has returned meanwhile is newer than any backup.
  Status check_still_lost(const Restoration& what) {
    if (replaces()) {
      return {};
    }
    SYNOD_TRY_ASSIGN(StoredData data, stored_data(session_, target_, what.apps));
    for (const std::string& app : what.apps) {
      for (const auto& [number, one] : data.owners[app].instances) {
        if (!one.is_lost && (what.instances.empty() ||
                             what.instances.contains(fmt::format("{}.{}", app, number)))) {
          return Error{
              ErrorCode::busy,
              fmt::format("{}.{} has its volumes again, and no data was changed", app, number)};
        }
      }
    }
    return {};
  }

  // The znodes and keys are written once all data has been read, and before an instance can start.
  Status upload(VolumeOperation& operation, const Restoration& what) {
    SYNOD_TRY(checks_.check_plan(operation.state()));
    SYNOD_TRY(check_still_lost(what));
    const json::Value::Array parts = operation.state()["parts"].items();
    for (const json::Value& part : parts) {
      const auto volume = what.copy.volumes.find(std::string(part["file"].as_string()));
      if (volume == what.copy.volumes.end()) {
        return Error{ErrorCode::not_found,
                     fmt::format("the backup has no volume {}", part["name"].as_string())};
      }
      PieceSource source = volume->second();
      if (const auto markers = what.markers.find(volume->first); markers != what.markers.end()) {
        for (const std::string& marker : markers->second) {
          const std::size_t slash = marker.rfind('/');
          source = slash == std::string::npos
                       ? with_empty_file(std::move(source), marker)
                       : with_empty_file_in(std::move(source), marker.substr(0, slash),
                                            marker.substr(slash + 1));
        }
      }
      SYNOD_TRY(upload_part(operation, [&]() -> Result<Bytes> {
        Result<Bytes> piece = source();
        if (piece && piece->empty() && &part == &parts.back()) {
          SYNOD_TRY(check_still_lost(what));
          has_changed_data_ = true;
          for (const auto& [name, state] : what.states) {
            SYNOD_TRY(write_app_state(session_, target_, "/" + name, state,
                                      source_.repository->meanwhile));
            say_("restored the znodes and keys of " + name);
          }
        }
        return piece;
      }));
    }
    return operation.await("done");
  }

  // It does not wait for the instance, which may need one that is restored later.
  Status restore(json::Value request, const Restoration& what) {
    json::Value manifest = what.copy.manifest;
    // In the manifest, because 0.8.0 rejects unknown fields of the request.
    manifest.set("state", {}).set("sharers", {}).set("only_lost", !replaces());
    request.set("yes", choice_.yes).set("manifest", manifest);
    if (choice_.is_restricted) {
      request.set("restricted", true);
    }
    if (replaces()) {
      request.set("force", true);  // an app whose minAvailable lets none stop would wait forever
    }
    VolumeOperation operation(session_, target_, {});
    const KeepAlive alive(*source_.repository, operation);
    SYNOD_TRY(operation.begin(request));
    if (const Status done = upload(operation, what); !done) {
      return operation.finish(done, "");
    }
    for (const json::Value& note : operation.state()["notes"].items()) {
      say_(std::string(note.as_string()));
    }
    return {};
  }

  // Until it has a primary, or has loaded its dump.
  Status await_working(const std::string& name) {
    SYNOD_TRY_ASSIGN(const json::Value app, app_definition(session_, target_, name));
    const bool needs_primary = !app["primaryCheck"].is_null();
    if (app["instances"].as_int() == 0 && !app.is_null()) {
      say_(fmt::format("{0} is stopped: synod start {0}", name));
    }
    if (app["instances"].as_int() == 0 ||
        (!needs_primary && app["labels"][services::restore_command_label].is_null())) {
      return {};
    }
    bool fails = false;
    Waiting waiting(session_, restored_wait_max);
    do {
      SYNOD_TRY_ASSIGN(const json::Value state, find_app(session_, target_, name));
      for (const json::Value& task : state["tasks"].items()) {
        if (task["phase"].as_string() == "running" &&
            (!needs_primary || task["primary"].as_bool())) {
          say_(fmt::format("{} is {}", task["name"].as_string(),
                           needs_primary ? "the primary" : "running"));
          return {};
        }
        fails |= task["phase"].as_string() == "restarting" && task["failures"].as_int() > 2;
      }
    } while (!fails && waiting.goes_on() && session_.wait(Duration::millis(500)));
    return Error{ErrorCode::io,
                 fmt::format("the data is restored, but {0} {1}: synod explain {0}", name,
                             fails           ? "fails to start"
                             : needs_primary ? "has no primary"
                                             : "is not running yet")};
  }

  Session& session_;
  const Target& target_;
  const OpenRepository& source_;
  const RestoreChoice& choice_;
  const std::function<void(const std::string&)>& say_;
  const std::vector<Snapshot> snapshots_;  // the newest first
  const SnapshotIndex index_{snapshots_};
  StoredData data_;
  CopyChecks checks_{session_, target_, choice_, index_, data_, say_};
  std::map<std::string, AppVolumes> chosen_;  // and not restored yet
  std::set<std::string> restored_;
  std::set<std::string> stopped_;
  std::set<std::string> global_;
  std::map<std::string, std::string> lost_pins_;  // equal for services that must move together
  bool has_changed_data_ = false;
};

}  // namespace

Status restore_apps(Session& session, const Target& target, const OpenRepository& source,
                    const RestoreChoice& choice,
                    const std::function<void(const std::string&)>& say) {
  return VolumeRestore(session, target, source, choice, say).run();
}

}  // namespace synod::cli
