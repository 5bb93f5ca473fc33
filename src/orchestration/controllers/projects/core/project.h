// A Compose project, and what it owns.
//
// Format  docs/formats/projects.md.
// Purity  Functions of their arguments.
#pragma once

#include <map>
#include <set>
#include <string>

#include "platform/json/value.h"

namespace synod::projects {

using Names = std::set<std::string>;

struct Key {
  std::string group;  // "/my-app"
  std::string name;   // exact: "my_app"

  friend auto operator<=>(const Key&, const Key&) = default;
};

// Its services are the apps that have its key.
struct Project {
  Names secrets = {};             // paths
  Names volumes = {};             // anonymous ones too, once `down` has listed them
  bool may_have_volumes = false;  // beyond those
  bool spans = false;             // machines
  std::string directory = {};     // of its file, where `up` last ran
  bool is_portable = false;
  std::map<std::string, bool> volume_paths = {};  // compose::VolumePaths

  friend bool operator==(const Project&, const Project&) = default;
};
using Projects = std::map<Key, Project>;

// Of an app of /v2/apps. Its name is empty if it is no service.
Key key_of(const json::Value& app);

// Gives their projects what these apps have. Earlier releases, and their clients, write no record.
void adopt(const json::Value::Array& apps, Projects* projects);

// Whether another project, whose name gives the same IDs, was in that group first.
bool is_taken(const Projects& projects, const Key& key);
// Unless the user names one.
std::string group_for(const Projects& projects, const std::string& name);

json::Value list_of(const Names& names);
Names names_in(const json::Value& list);
json::Value to_json(const std::map<std::string, bool>& volume_paths);
std::map<std::string, bool> volume_paths_from(const json::Value& json);
json::Value to_json(const Key& key, const Project& project);
std::pair<Key, Project> project_from(const json::Value& json);

}  // namespace synod::projects
