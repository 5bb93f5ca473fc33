#include "cli/duties/repository_restore.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/client/waiting.h"
#include "cli/duties/content_backup.h"
#include "cli/duties/ensemble_backup.h"
#include "cli/duties/restoration.h"
#include "cli/duties/saved_copy.h"
#include "orchestration/services/core/deployment.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/spec/failover/restore_step.h"
#include "platform/access/rights.h"
#include "platform/base/text/utc.h"
#include "server/calls/services_client.h"

namespace synod::cli {
namespace {

namespace volume_ops = services::volume_ops;

constexpr Duration restored_wait_max = Duration::seconds(600);

Result<std::map<std::string, json::Value>> all_apps(Session& session, const Target& target) {
  SYNOD_TRY_ASSIGN(const json::Value listed, read_from_scheduler(session, target, "/v2/apps"));
  std::map<std::string, json::Value> apps;
  for (const json::Value& app : listed["apps"].items()) {
    apps.emplace(app["id"].as_string().substr(1), app);
  }
  return apps;
}

std::set<volume_ops::VolumeOnNode> on_nodes(const VolumesOnAgents& volumes) {
  std::set<volume_ops::VolumeOnNode> all;
  for (const auto& [name, agent] : volumes) {
    all.insert({agent, name});
  }
  return all;
}

bool is_hidden_from(const RestoreChoice& choice, const std::string& path) {
  return choice.is_restricted && !choice.apps.empty() &&
         access::top_of(path) != access::top_of("/" + choice.apps.front() + "/");
}

volume_ops::RestoreQuestion question_of(const RestoreChoice& choice, const StoredData& data,
                                        const std::map<std::string, json::Value>& apps) {
  volume_ops::RestoreQuestion question{choice.apps, choice.options.lost, {}, {}, {}};
  for (const auto& [name, its] : data.owners) {
    const json::Value app = apps.contains(name) ? apps.at(name) : json::Value();
    const bool is_app = its.target.is_null() || !app.is_null();
    volume_ops::VolumeOwner& owner = question.owners[name] = {
        .written = on_nodes(its.written),
        .mounted = on_nodes(its.volumes),
        .has_persistent = its.has_persistent,
        .is_app = is_app,
        .can_join = is_app || !its.idle_ids.empty(),
        .is_global = is_global(app),
        .has_backups = app["labels"]["backup.mode"].as_string() != "off",
        .wanted = app["instances"].as_int(),
        .project = its.project,
        .pin = std::string(app["labels"][services::core::pin_label].as_string()),
        .saved_with = its.saved_with,
        .is_hidden = is_hidden_from(choice, "/" + name)};
    for (const auto& [number, one] : its.instances) {
      const bool may_return = choice.is_unattended && data.silent_agents.contains(one.agent);
      owner.instances[number] = {one.agent, one.is_lost && !may_return, one.is_away};
    }
  }
  return question;
}

// An app that was deleted and created again may be empty, and so may its newest backup.
Status check_one_life(const RestoreSetting& setting, const std::string& name) {
  SYNOD_TRY_ASSIGN(const json::Value app, find_app(setting.session, setting.target, name));
  const json::Value::Array& versions = app["versions"].items();
  const auto first =
      std::ranges::find_if(versions, [](const json::Value& one) { return one["first"].as_bool(); });
  // The oldest of a full history is only where that ends.
  if (first == versions.end() ||
      (first == versions.end() - 1 && versions.size() >= services::core::versions_max)) {
    return {};
  }
  const std::string created = text::utc_seconds({(*first)["at_ms"].as_int()});
  const auto is_own = [id = "/" + name](const BackupSnapshot& one) { return one.app == id; };
  const auto newest = std::ranges::find_if(setting.snapshots, is_own);
  const auto before = std::find_if(newest, setting.snapshots.end(), [&](const BackupSnapshot& one) {
    return is_own(one) && one.time + "Z" < created;
  });
  if (before == newest || before == setting.snapshots.end()) {
    return {};
  }
  return Error{ErrorCode::invalid_argument,
               fmt::format("{} was created again at {}. For its data from before, add --backup {}; "
                           "for its newest backup, --backup {}",
                           name, created, before->name(), newest->name())};
}

Result<std::vector<volume_ops::RestoredGroup>> choose_groups(
    RestoreSetting& setting, const std::vector<const BackupSnapshot*>& ensembles) {
  const RestoreChoice& choice = setting.choice;
  SYNOD_TRY_ASSIGN(setting.data, stored_data(setting.session, setting.target));
  SYNOD_TRY_ASSIGN(setting.apps, all_apps(setting.session, setting.target));
  auto& owners = setting.data.owners;
  std::erase_if(owners, [&setting](const auto& one) {
    return one.second.is_gone &&
           !std::ranges::contains(setting.snapshots, "/" + one.first, &BackupSnapshot::app);
  });
  for (const std::string& name : choice.apps) {
    if (setting.apps.contains(name)) {
      owners.try_emplace(name);
    } else if (std::ranges::none_of(
                   owners, [&](const auto& one) { return is_within_name(one.first, name); }) &&
               std::ranges::none_of(ensembles, [&](const auto* one) {
                 return is_within_name(one->app.substr(1), name);
               })) {
      return Error{ErrorCode::not_found,
                   "there is no app \"" + name +
                       "\"; create it with 0 instances first, or bring its project up"};
    }
  }
  volume_ops::RestoreQuestion question = question_of(choice, setting.data, setting.apps);
  question.backups = saved_instances(setting.snapshots);
  for (const auto& [id, written] : setting.data.jobs) {
    question.jobs[id] = {on_nodes(written), is_scheduled(setting.session, setting.target, id),
                         is_hidden_from(choice, access::place_of_job(id))};
  }
  std::vector<volume_ops::RestoredGroup> groups = volume_ops::choose_restore(std::move(question));
  for (const volume_ops::RestoredGroup& group : groups) {
    for (const std::string& name : group.whole) {
      const bool takes_newest =
          choice.options.all && choice.before.empty() && choice.backup.empty();
      SYNOD_TRY(takes_newest && setting.apps.contains(name) ? check_one_life(setting, name)
                                                            : Status());
    }
  }
  return groups;
}

// Until it has a primary, or has loaded its dump.
Status await_working(const RestoreSetting& setting, const std::string& name) {
  const json::Value app = setting.app(name);
  const bool needs_primary = !app["primaryCheck"].is_null();
  if (app["instances"].as_int() == 0 && !app.is_null()) {
    setting.say(fmt::format("{0} is stopped: synod start {0}", name));
  }
  if (app["instances"].as_int() == 0 ||
      (!needs_primary && app["labels"][services::restore_command_label].is_null())) {
    return {};
  }
  bool fails = false;
  Waiting waiting(setting.session, restored_wait_max);
  do {
    const json::Value state = find_app(setting.session, setting.target, name).value_or({});
    for (const json::Value& task : state["tasks"].items()) {
      if (task["phase"].as_string() == "running" && (!needs_primary || task["primary"].as_bool())) {
        setting.say(fmt::format("{} is {}", task["name"].as_string(),
                                needs_primary ? "the primary" : "running"));
        return {};
      }
      fails |= task["phase"].as_string() == "restarting" && task["failures"].as_int() > 2;
    }
  } while (!fails && waiting.goes_on() && setting.session.wait(Duration::millis(500)));
  return Error{ErrorCode::io,
               fmt::format("the data is restored, but {0} {1}: synod explain {0}", name,
                           fails           ? "fails to start"
                           : needs_primary ? "has no primary"
                                           : "is not running yet")};
}

// An unmet constraint is an invalid argument.
bool lacks_room(const Status& done) {
  return !done &&
         (done.error().code == ErrorCode::full || done.error().code == ErrorCode::invalid_argument);
}

// `restored` gets the apps that now have other data.
Status restore_group(const RestoreSetting& setting, const volume_ops::RestoredGroup& group,
                     Restores& restores, std::set<std::string>* restored) {
  std::ranges::for_each(group.warnings, setting.say);
  if (!group.refusal.empty()) {
    return Error{ErrorCode::busy, group.refusal};
  }
  SYNOD_TRY_ASSIGN(RestoreWork work, work_for(setting, group));
  if (work.requests.empty()) {
    return {};
  }
  const auto run = [&](const RestoreWork& some) -> Status {
    VolumeOperation operation(setting.session, setting.target, {});
    const KeepAlive alive(setting.repository, operation);
    SYNOD_TRY(restores.run(operation, some));
    if (setting.choice.options.yes) {
      for (const json::Value& note : operation.state()["notes"].items()) {
        setting.say(std::string(note.as_string()));
      }
      restored->emplace(operation.state()["app"].as_string());
      for (const json::Value& other : operation.state()["others"].items()) {
        restored->emplace(other["app"].as_string());
      }
    }
    return {};
  };
  Status done = run(work);
  if (!lacks_room(done) || !setting.choice.options.lost || work.requests.size() == 1) {
    return done;
  }
  // What one lost node had does not depend on the others, so it need not wait for their room.
  done = {};
  for (const json::Value& request : std::exchange(work.requests, {})) {
    work.requests = {request};
    const Status one = run(work);
    if (one) {
      work.states.clear();
    }
    done = done ? one : done;
  }
  return done;
}

// The newest backup of each managed ensemble that is named, by itself or by its namespace.
Result<std::vector<const BackupSnapshot*>> named_ensembles(const RestoreSetting& setting,
                                                           const BackupSnapshots& all) {
  std::vector<const BackupSnapshot*> found;
  for (const BackupSnapshot& one : all) {
    if (one.instance == ensemble_instance && !setting.choice.apps.empty() &&
        setting.choice.includes(one.app.substr(1)) &&
        !std::ranges::contains(found, one.app, &BackupSnapshot::app)) {
      found.push_back(&one);
    }
  }
  SYNOD_TRY_ASSIGN(const json::Value existing,
                   found.empty() ? json::Value() : team_ensembles(setting.session, setting.target));
  std::erase_if(found,
                [&](const BackupSnapshot* one) { return existing[one->app.substr(1)].is_null(); });
  return found;
}

// It replaces no znode.
Status fill_ensemble(const RestoreSetting& setting, const BackupSnapshot& backup) {
  const std::string name = backup.app.substr(1);
  const std::string what =
      fmt::format("the ensemble {} from backup {} of {}Z", name, backup.name(), backup.time);
  if (!setting.choice.options.yes) {
    setting.say("fill     " + what + ", if it is empty");
    return {};
  }
  const Status done = restore_ensemble(setting.session, setting.target, setting.repository, backup);
  if (!done && (done.error().code != ErrorCode::already_exists ||
                std::ranges::contains(setting.choice.apps, name))) {
    return done;
  }
  setting.say(done ? "restored " + what : name + " is not empty, and stays as it is");
  return {};
}

}  // namespace

Status settle_scope(Session& session, const Target& target, RestoreChoice* choice) {
  RestoreOptions& options = choice->options;
  if (!options.lost && !options.all) {
    SYNOD_TRY_ASSIGN(const StoredData data, stored_data(session, target));
    SYNOD_TRY_ASSIGN(const auto apps, all_apps(session, target));
    options.lost = volume_ops::has_lost_volumes(question_of(*choice, data, apps));
    options.all = !options.lost;
  }
  return {};
}

Status restore_apps(Session& session, const Target& target, const OpenRepository& source,
                    const RestoreChoice& choice, const Restores::Say& say) {
  RestoreSetting setting{session, target, choice, *source.repository, say, source.snapshots};
  std::erase_if(setting.snapshots, [](const BackupSnapshot& one) {
    return one.app.empty() || one.instance == ensemble_instance;
  });
  SYNOD_TRY_ASSIGN(const auto ensembles, named_ensembles(setting, source.snapshots));
  SYNOD_TRY_ASSIGN(const auto groups, choose_groups(setting, ensembles));
  Error failures{ErrorCode::io, ""};
  const auto note = [&](const std::string& name, const Status& done) {
    if (!done) {
      failures.message += fmt::format("\n  {}: {}", name, done.error().message);
      failures.code = lacks_room(done) ? ErrorCode::full : failures.code;
    }
    return session.interrupted() ? done : Status();
  };
  if (choice.options.yes) {
    SYNOD_TRY(note("the content store", restore_content(session, target, source, choice, say)));
  }
  Restores restores(session, choice.options, say);
  for (const BackupSnapshot* ensemble : ensembles) {
    restores.has_plan |= !choice.options.yes;
    SYNOD_TRY(note(ensemble->app.substr(1), fill_ensemble(setting, *ensemble)));
  }
  std::set<std::string> restored;
  for (const volume_ops::RestoredGroup& group : groups) {
    SYNOD_TRY(note(group.name, restore_group(setting, group, restores, &restored)));
  }
  if (choice.options.lost) {
    say(groups.empty()
            ? "no volume is lost; a node that has just failed may still count as available"
            : "volumes that are not lost stay as they are");
  }
  const Status concluded = restores.conclude();
  if (!failures.message.empty()) {
    return Error{failures.code, "not restored:" + failures.message};
  }
  // After the loss of the cluster, apps may also need what the operator restores next.
  for (const std::string& name : choice.apps.empty() ? std::set<std::string>() : restored) {
    SYNOD_TRY(await_working(setting, name));
  }
  return concluded;
}

}  // namespace synod::cli
