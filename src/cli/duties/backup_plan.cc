#include "cli/duties/backup_plan.h"

#include <algorithm>
#include <set>

#include "cli/data/volume_copy.h"
#include "cli/duties/backup_groups.h"
#include "cli/duties/ensemble_backup.h"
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

// Null if all of its apps are saved with one that opts out. It has the name of an app if it can.
json::Value job_of_group(const std::set<std::string>& names, const StoredData& data,
                         const std::map<std::string, json::Value>& apps) {
  std::vector<std::string> members;
  std::int64_t limit_s = 0;
  for (const std::string& name : names) {
    const AppVolumes& own = data.owners.at(name);
    const json::Value& app = apps.at(name);
    if (!is_saved_with_other(name, own, app) ||
        (!apps.contains(own.saved_with) && has_backup_labels(app))) {
      members.push_back(name);
      const Duration limit = backup_timeout(app).value_or({});
      limit_s = std::max(limit_s, limit == Duration() ? default_limit_s : limit.millis() / 1000);
    }
  }
  if (members.empty()) {
    return {};
  }
  const std::string& first = *std::ranges::min_element(members, {}, [&](const std::string& name) {
    return std::pair(!data.owners.at(name).idle_ids.empty(), data.owners.at(name).path.empty());
  });
  json::Value others = json::Value::array();
  for (const std::string& name : names) {
    if (name != first) {
      others.push("/" + name);
    }
  }
  const bool has_command =
      !apps.at(first)["labels"][services::backup_command_label].as_string().empty();
  return json::Value::object({{"path", "/" + first},
                              {"others", others},
                              {"suspends", members.size() > 1 || !has_command},
                              {"limit_s", limit_s}});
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
      if (!data.owners.contains(path.substr(1)) && !opts_out(app)) {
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
  // Without those that opt out.
  std::map<std::string, json::Value> apps;
  std::map<std::string, AppVolumes> owners;
  for (const auto& [name, volumes] : data.owners) {
    // Its job reports a failure.
    json::Value app = app_definition(session, target, name).value_or({});
    if (!opts_out(app) && !volumes.is_gone) {
      apps[name] = std::move(app);
      owners[name] = volumes;
    }
  }
  json::Value planned = json::Value::array();
  json::Value unprotected = json::Value::object();
  for (const std::set<std::string>& names : backup_groups(owners)) {
    if (json::Value job = job_of_group(names, data, apps); !job.is_null()) {
      planned.push(std::move(job));
      continue;
    }
    for (const std::string& name : names) {
      unprotected.set("/" + name, "it shares its volumes with an app that has backup.mode=off");
    }
  }
  for (const auto& [name, own] : owners) {
    const auto is_linked = [&own](const auto& other) {
      return &other.second != &own && other.second.saved_with.empty() &&
             are_linked(own, other.second);
    };
    if (!can_join_copy(own) && !own.is_read_only && std::ranges::any_of(owners, is_linked)) {
      unprotected.set("/" + name, "no copy is of one moment with the apps that share its volumes");
    }
  }
  SYNOD_TRY(add_state_without_volumes(session, target, data, &unprotected));
  for (const auto& [path, directory] : data.unprotected) {
    const json::Value app = app_definition(session, target, path.substr(1)).value_or({});
    if (app.is_null()) {
      unprotected.set(path, directory);
    } else if (!opts_out(app) && !owners.contains(path.substr(1))) {
      planned.push(json::Value::object({{"path", path}}));  // which fails, and says what it lacks
    }
  }
  SYNOD_TRY_ASSIGN(const json::Value ensembles, team_ensembles(session, target));
  for (const auto& [name, ensemble] : ensembles.members()) {
    planned.push(json::Value::object({{"path", "/" + name}}));
  }
  return json::Value::object({{"planned", planned}, {"unprotected", unprotected}});
}

}  // namespace synod::cli
