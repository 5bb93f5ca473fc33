#include "cli/duties/restoration.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/duties/stateful_apps.h"

namespace synod::cli {

std::vector<Repository::Snapshot> without_partial_copies(
    std::vector<Repository::Snapshot> snapshots) {
  std::set<std::string> whole;
  std::set<std::string> newest;
  std::set<std::pair<std::string, std::string>> seen;
  for (const Repository::Snapshot& one : snapshots) {
    if (!one.member_after("size-").ends_with("=0")) {
      whole.insert(one.member_after(copy_prefix));
      if (seen.emplace(one.app, one.instance).second) {
        newest.insert(one.member_after(copy_prefix));
      }
    }
  }
  std::set<std::string> behind;  // apps with a part of a copy that is still another's newest
  for (const Repository::Snapshot& one : snapshots) {
    if (one.member_after("size-").ends_with("=0") &&
        newest.contains(one.member_after(copy_prefix))) {
      behind.insert(one.app);
    }
  }
  std::erase_if(snapshots, [&](const Repository::Snapshot& one) {
    return behind.contains(one.app) && !whole.contains(one.member_after(copy_prefix));
  });
  return snapshots;
}

bool select_instance(const Due& due, json::Value* manifest) {
  const json::Value::Array saved = (*manifest)["instances"].items();
  const auto own = std::ranges::find_if(saved, [&due](const json::Value& one) {
    return due.snapshot->instance != "all" ||
           std::to_string(one["instance"].as_int()) == due.number;
  });
  if (own == saved.end()) {
    return false;
  }
  json::Value volumes = json::Value::array();
  for (json::Value volume : (*own)["volumes"].items()) {
    const bool is_persistent = volume["kind"].as_string() == "persistent";
    volumes.push(is_persistent ? volume.set("mounted_by", due.name()) : volume);
  }
  manifest->set("instances", json::Value::Array{json::Value(*own).set("volumes", volumes)});
  return true;
}

void add_nested_markers(Restoration* all) {
  std::map<std::string, std::string> files;  // by path
  for (const json::Value& instance : all->copy.manifest["instances"].items()) {
    for (const json::Value& volume : instance["volumes"].items()) {
      if (volume["kind"].as_string() == "directory") {
        files.emplace(volume["name"].as_string(), volume["file"].as_string());
      }
    }
  }
  const auto own = all->markers;
  for (const auto& [parent, parent_file] : files) {
    for (const auto& [child, file] : files) {
      if (child != parent && is_within_name(child, parent) && own.contains(file)) {
        for (const std::string& marker : own.at(file)) {
          all->markers[parent_file].insert(
              fmt::format("{}/{}", child.substr(parent.size() + 1), marker));
        }
      }
    }
  }
}

bool merge_copy(const Restoration& one, const std::string& id, Supplied* supplied,
                Restoration* all) {
  const std::size_t before = supplied->size();
  json::Value instances = all->copy.manifest["instances"];
  for (json::Value instance : one.copy.manifest["instances"].items()) {
    json::Value volumes = json::Value::array();
    for (json::Value volume : instance["volumes"].items()) {
      const std::string own(volume["file"].as_string());
      const auto [source, is_new] = supplied->try_emplace(
          fmt::format("{} {} {}", volume["kind"].as_string(), volume["name"].as_string(),
                      volume["mounted_by"].as_string()),
          id, fmt::format("volume-{}.tar", supplied->size() + 1));
      const std::string& file = source->second.second;
      if (is_new) {
        all->copy.volumes[file] = one.copy.volumes.at(own);
        volumes.push(volume.set("file", file));
      }
      if (one.markers.contains(own) && (is_new || (!id.empty() && source->second.first == id))) {
        all->markers[file].insert(one.markers.at(own).begin(), one.markers.at(own).end());
      }
    }
    instances.push(instance.set("volumes", volumes));
  }
  all->copy.manifest =
      json::Value(all->copy.manifest.is_null() ? one.copy.manifest : all->copy.manifest)
          .set("instances", instances);
  return supplied->size() > before;
}

}  // namespace synod::cli
