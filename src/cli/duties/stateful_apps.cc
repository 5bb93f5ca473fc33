#include "cli/duties/stateful_apps.h"

#include <algorithm>
#include <cstdlib>

#include "cli/data/volume_client.h"

namespace synod::cli {
namespace {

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
  instance.is_lost |=
      row["state"].as_string() == "unavailable" || row["state"].as_string() == "missing";
  instance.agent = row["agent_id"].as_string();
  instance.is_in_use |= row["state"].as_string() == "in use";
}

std::string name_of_target(const json::Value& target) {
  std::string name(target["target"].as_string());
  if (target["kind"].as_string() == "job") {
    std::ranges::replace(name, '.', '/');
    name += "@job";
  } else if (target["kind"].as_string() == "volume") {
    name.append("@").append(target["volume_id"].as_string());
    if (const std::string_view name_space = target["namespace"].as_string();
        name_space.size() > 1) {
      name.insert(0, std::string(name_space.substr(1)) + "/");
    }
  }
  return name;
}

// An app needs no backup of its own if one that has a backup uses all of its volumes too.
void find_sharers(const std::set<std::string>& targets, std::map<std::string, AppVolumes>* owners) {
  for (auto& [name, app] : *owners) {
    if (targets.contains(name) || app.volumes.empty()) {
      continue;
    }
    for (const std::string& other : targets) {
      if (!owners->at(other).is_read_only &&
          std::ranges::includes(owners->at(other).volumes, app.volumes)) {
        app.saved_with = other;
        app.project = owners->at(other).project;
      }
    }
  }
}

}  // namespace

StoredData stored_data_in(const json::Value& listing) {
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
        add_volume(row, name.substr(dot + 1),
                   std::ranges::count(row["users"].items(), row["instance"]) != 0,
                   &data.owners[name.substr(0, dot)]);
      }
    }
  }
  std::set<std::string> targets;
  for (const json::Value& target : listing["targets"].items()) {
    AppVolumes& owner = data.owners[*targets.insert(name_of_target(target)).first];
    owner.project = target["project"].as_string();
    owner.path = target["path"].as_string();
    owner.is_read_only = true;
    for (const json::Value& use : target["uses"].items()) {
      add_volume(use, std::to_string(use["instance"].as_int()), use["writes"].as_bool(), &owner);
      owner.is_read_only &= !use["writes"].as_bool();
    }
    if (!target["volume_id"].as_string().empty()) {
      owner.target = json::Value::object({{"volume_id", target["volume_id"]}});
    } else if (target["kind"].as_string() != "app" || owner.is_read_only) {
      owner.target = json::Value::object({{"app", target["target"]}, {"only", target["volumes"]}});
    }
  }
  find_sharers(targets, &data.owners);
  return data;
}

Result<StoredData> stored_data(Session& session, const Target& target) {
  SYNOD_TRY_ASSIGN(const json::Value listing, list_backup_targets(session, target));
  return stored_data_in(listing);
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

AppVolumes part_on(AppVolumes app, const std::string& agent) {
  if (!agent.empty()) {
    const auto is_elsewhere = [&agent](const auto& volume) { return volume.second != agent; };
    std::erase_if(app.instances, [&agent](const auto& one) { return one.second.agent != agent; });
    std::erase_if(app.volumes, is_elsewhere);
    std::erase_if(app.written, is_elsewhere);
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
