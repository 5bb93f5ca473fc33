#include "cli/duties/stateful_apps.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "cli/data/volume_client.h"

namespace synod::cli {
namespace {

constexpr std::size_t names_size_max = 2000;  // in a URL

// "shop/" of "shop/db". Apps outside folders count as one namespace.
std::string folder_of_app(const std::string& name) { return name.substr(0, name.find('/') + 1); }

void add_volume(const json::Value& row, const std::string& number, bool writes, AppVolumes* owner) {
  owner->has_persistent |= row["type"].as_string() == "persistent";
  if (row["type"].as_string() != "persistent") {
    owner->has_named |= row["type"].as_string() != "anonymous";
    owner->volumes.emplace(row["name"].as_string(), row["agent_id"].as_string());
    if (writes) {
      owner->written.emplace(row["name"].as_string(), row["agent_id"].as_string());
    }
  }
  AppVolumes::Instance& instance = owner->instances[number];
  instance.is_away |= row["state"].as_string() == "unavailable";
  instance.is_lost |= instance.is_away || row["state"].as_string() == "missing";
  instance.agent = row["agent_id"].as_string();
  instance.is_in_use |= row["state"].as_string() == "in use";
}

// An app needs no backup of its own if one that has a backup uses all of its volumes too. A team
// can restore only the backups of its namespace.
void find_sharers(const std::set<std::string>& targets, std::map<std::string, AppVolumes>* owners) {
  for (auto& [name, app] : *owners) {
    if (targets.contains(name) || app.volumes.empty()) {
      continue;
    }
    std::vector<std::string> own;
    std::vector<std::string> foreign;
    for (const std::string& other : targets) {
      if (share_a_volume(app, owners->at(other))) {
        (folder_of_app(name) == folder_of_app(other) ? own : foreign).push_back(other);
      }
    }
    for (const std::string& other : own.empty() ? foreign : own) {
      // The restore of an app that only reads them may leave them as they are.
      const bool writes_them = std::ranges::includes(owners->at(other).written, app.written);
      if (!owners->at(other).is_read_only && (writes_them || app.saved_with.empty()) &&
          std::ranges::includes(owners->at(other).volumes, app.volumes)) {
        app.saved_with = other;
        app.project = owners->at(other).project;
      }
    }
  }
}

void add_target(const json::Value& target, AppVolumes* owner) {
  const std::string_view kind = target["kind"].as_string();
  const json::Value::Array& uses = target["uses"].items();
  owner->project = target["project"].as_string();
  owner->path = target["path"].as_string();
  owner->is_gone = target["lost"].as_bool();
  owner->is_read_only = true;
  const auto is_beside_first = [&uses](const json::Value& use) {
    return use["type"].as_string() == "named" && use["agent_id"] == uses.front()["agent_id"];
  };
  const bool can_join =
      (kind == "job" || kind == "volume") && std::ranges::all_of(uses, is_beside_first);
  for (const json::Value& use : uses) {
    add_volume(use, std::to_string(use["instance"].as_int()), use["writes"].as_bool(), owner);
    owner->is_read_only &= !use["writes"].as_bool();
    if (can_join) {
      owner->idle_ids.emplace(use["id"].as_string());
    }
  }
  if (!target["volume_id"].as_string().empty()) {
    owner->target = json::Value::object({{"volume_id", target["volume_id"]}});
  } else if (kind != "app" || owner->is_read_only) {
    owner->target = json::Value::object({{"app", target["target"]}, {"only", target["volumes"]}});
  }
}

void add_jobs(const json::Value& rows, StoredData* data) {
  std::multimap<VolumesOnAgents::value_type, std::string> writers;
  for (const json::Value& row : rows.items()) {
    data->jobs[std::string(row["job"].as_string())].emplace(row["name"].as_string(),
                                                            row["agent_id"].as_string());
  }
  std::erase_if(data->jobs, [](const auto& job) { return job.second.size() == 1; });
  for (const auto& [job, volumes] : data->jobs) {
    for (const auto& volume : volumes) {
      writers.emplace(volume, job);
    }
  }
  for (auto& [name, owner] : data->owners) {
    for (const auto& volume : owner.volumes) {
      for (auto [it, end] = writers.equal_range(volume); it != end; ++it) {
        owner.jobs.emplace(it->second, volume.second);
      }
    }
  }
}

}  // namespace

Result<StoredData> stored_data(Session& session, const Target& target,
                               const std::set<std::string>& names) {
  const std::string around = fmt::to_string(fmt::join(names, "\n"));
  SYNOD_TRY_ASSIGN(
      const json::Value listing,
      list_backup_targets(session, target, around.size() > names_size_max ? "" : around));
  StoredData data;
  for (const char* list : {"volumes", "directories"}) {
    for (const json::Value& row : listing[list].items()) {
      const std::string name(row["instance"].as_string());
      const std::size_t dot = name.rfind('.');
      if (!row["in_backups"].as_bool(true)) {
        data.unprotected.emplace(
            name.empty() ? std::string(row["owner"].as_string()) : "/" + name.substr(0, dot),
            row["name"].as_string());
      } else if (dot != std::string::npos) {
        // The catalog has all instances of a global app as its number 0.
        const auto is_it = [&](const json::Value& user) {
          return user.as_string() == name || user.as_string() == name.substr(0, dot) + ".0";
        };
        add_volume(row, name.substr(dot + 1), std::ranges::any_of(row["users"].items(), is_it),
                   &data.owners[name.substr(0, dot)]);
      }
    }
  }
  std::set<std::string> targets;
  for (const json::Value& row : listing["targets"].items()) {
    add_target(row, &data.owners[*targets.emplace(row["name"].as_string()).first]);
  }
  find_sharers(targets, &data.owners);
  add_jobs(listing["jobs"], &data);
  for (const json::Value& agent : listing["unlisted"].items()) {
    if (!agent["removed"].as_bool()) {
      data.silent_agents.emplace(agent["agent_id"].as_string());
    }
  }
  data.awaits_nodes = listing["awaits_nodes"].as_bool();
  return data;
}

bool is_within_name(std::string_view name, std::string_view group) {
  return group.empty() || name == group || (name.starts_with(group) && name[group.size()] == '/');
}

bool writes_to(const AppVolumes& writer, const AppVolumes& other) {
  return std::ranges::any_of(writer.written, [&other](const auto& one) {
    return other.volumes.contains(one) ||
           std::ranges::any_of(other.written, [&one](const auto& its) {
             return one.second == its.second &&
                    (is_within_name(one.first, its.first) || is_within_name(its.first, one.first));
           });
  });
}

bool share_a_volume(const AppVolumes& one, const AppVolumes& other) {
  return writes_to(one, other) || std::ranges::any_of(one.volumes, [&other](const auto& volume) {
           return other.volumes.contains(volume);
         });
}

bool are_linked(const AppVolumes& one, const AppVolumes& other) {
  return share_a_volume(one, other) || std::ranges::any_of(one.jobs, [&other](const auto& job) {
           return other.jobs.contains(job);
         });
}

AppVolumes part_on(AppVolumes app, const std::string& agent) {
  if (!agent.empty()) {
    const auto is_elsewhere = [&agent](const auto& volume) { return volume.second != agent; };
    std::erase_if(app.instances, [&agent](const auto& one) { return one.second.agent != agent; });
    std::erase_if(app.volumes, is_elsewhere);
    std::erase_if(app.written, is_elsewhere);
    std::erase_if(app.jobs, is_elsewhere);
  }
  return app;
}

json::Value volume_request(const char* kind, const std::string& name, const AppVolumes& volumes,
                           const std::string& instance) {
  if (!volumes.target.is_null()) {
    return json::Value(volumes.target).set("kind", kind);
  }
  json::Value request = json::Value::object({{"kind", kind}, {"app", name}});
  if (!instance.empty()) {
    request.set("instance", std::int64_t{std::strtoll(instance.c_str(), nullptr, 10)});
  }
  return request;
}

}  // namespace synod::cli
