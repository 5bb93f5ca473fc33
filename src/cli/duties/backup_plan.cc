#include "cli/duties/backup_plan.h"

#include <algorithm>
#include <set>

#include "cli/data/volume_copy.h"
#include "cli/duties/backup_groups.h"
#include "cli/duties/repository.h"
#include "orchestration/services/spec/failover/restore_step.h"
#include "platform/access/limits.h"
#include "server/calls/services_client.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

constexpr std::int64_t default_limit_s = 86'400;

// Its labels then count in the backup of the app that has all of its volumes.
bool joins_backup(const std::string& name, const AppVolumes& volumes) {
  return !volumes.saved_with.empty() &&
         access::top_of("/" + name) == access::top_of("/" + volumes.saved_with);
}

bool has_backup_labels(const json::Value& app) {
  return std::ranges::any_of(app["labels"].members(),
                             [](const auto& label) { return label.first.starts_with("backup."); });
}

void merge_job(const json::Value& other, json::Value* job) {
  const json::Value own = *job;
  json::Value others = json::Value(own["others"]).push(other["path"]);
  for (const json::Value& one : other["others"].items()) {
    others.push(one);
  }
  job->set("others", others)
      .set("suspends", own["suspends"].as_bool() || other["suspends"].as_bool())
      .set("limit_s", std::max(own["limit_s"].as_int(default_limit_s),
                               other["limit_s"].as_int(default_limit_s)));
}

// Apps that have further volumes beside a shared one become one job. Copies from two moments could
// not restore both.
void join_groups(const StoredData& data, const std::map<std::string, json::Value>& apps,
                 std::map<std::string, json::Value>* jobs, json::Value* unprotected) {
  std::set<std::string> with_job;
  for (const auto& [name, job] : *jobs) {
    if (apps.contains(name)) {
      with_job.insert(name);
    }
  }
  const BackupGroups found = find_backup_groups(data.owners, apps, with_job);
  for (const std::vector<BackupGroups::Names>& group : found.groups) {
    json::Value::Array parts;
    for (const BackupGroups::Names& names : group) {
      json::Value& part = parts.emplace_back(jobs->extract(names.front()).mapped());
      for (std::size_t i = 1; i < names.size(); ++i) {
        merge_job(jobs->extract(names[i]).mapped(), &part);
      }
    }
    json::Value& joint = (*jobs)[group.front().front()] = parts.front();
    for (std::size_t i = 1; i < parts.size(); ++i) {
      merge_job(parts[i], &joint);
    }
    if (parts.size() > 1) {
      joint.set("parts", parts);
    }
  }
  for (const auto& [name, why] : found.apart) {
    unprotected->set("/" + name, why);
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

}  // namespace

Result<Duration> backup_timeout(const json::Value& app) {
  const std::string text(app["labels"]["backup.timeout"].as_string());
  auto limit = text.empty() ? Duration() : parse_duration(text);
  if (!limit ||
      (!text.empty() && (*limit < Duration::seconds(1) || *limit > Duration::seconds(604'800)))) {
    return Error{ErrorCode::invalid_argument, "the label backup.timeout must be from 1s to 7d"};
  }
  return limit;
}

bool is_saved_with_other(const std::string& name, const AppVolumes& volumes,
                         const json::Value& app) {
  return has_backup_labels(app) ? joins_backup(name, volumes) : !volumes.saved_with.empty();
}

Result<json::Value> plan_backups(Session& session, const Target& target) {
  SYNOD_TRY_ASSIGN(const StoredData data, stored_data(session, target));
  std::map<std::string, json::Value> labelled;  // without those that opt out
  for (const auto& [name, volumes] : data.owners) {
    // Its job reports a failure.
    json::Value app = app_definition(session, target, name).value_or({});
    if (app["labels"]["backup.mode"].as_string() != "off" && !volumes.is_gone) {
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
  json::Value planned = json::Value::array();
  json::Value unprotected = json::Value::object();
  join_groups(data, labelled, &jobs, &unprotected);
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

}  // namespace synod::cli
