#include "orchestration/controllers/projects/core/project.h"

#include <algorithm>

#include "orchestration/compose/deployed/identity.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"
#include "orchestration/compose/translate.h"
#include "platform/base/text/strings.h"

namespace synod::projects {

Key key_of(const json::Value& app) {
  return {compose::directory_of(std::string(app["id"].as_string())),
          std::string(app["labels"][compose::project_label].as_string())};
}

void adopt(const json::Value::Array& apps, Projects* projects) {
  for (const json::Value& app : apps) {
    const Key key = key_of(app);
    if (key.name.empty()) {
      continue;
    }
    Project& project = (*projects)[key];
    project.may_have_volumes = true;
    project.is_portable |= !app["labels"][compose::portable_label].is_null();
    // External secrets have no revision.
    for (const auto entry : text::fields(app["labels"][compose::secrets_label].as_string(), ",")) {
      project.secrets.insert(key.group + "/" +
                             compose::id_of(std::string(entry.substr(0, entry.find('=')))));
    }
  }
}

bool is_taken(const Projects& projects, const Key& key) {
  return key.group == "/" + compose::id_of(key.name) && !projects.contains(key) &&
         std::ranges::any_of(projects, [&key](const auto& other) {
           return other.first.group == key.group &&
                  "/" + compose::id_of(other.first.name) == key.group;
         });
}

std::string group_for(const Projects& projects, const std::string& name) {
  const Key first{"/" + compose::id_of(name), name};
  const Key second{compose::second_group_of(name), name};
  const bool is_second = projects.contains(second) && !projects.contains(first);
  return is_second || is_taken(projects, first) ? second.group : first.group;
}

json::Value list_of(const Names& names) { return json::Value::Array(names.begin(), names.end()); }

Names names_in(const json::Value& list) {
  Names names;
  for (const json::Value& name : list.items()) {
    names.emplace(name.as_string());
  }
  return names;
}

json::Value to_json(const std::map<std::string, bool>& volume_paths) {
  json::Value json = json::Value::object();
  for (const auto& [path, is_file] : volume_paths) {
    json.append_member(path, is_file ? "file" : "directory");
  }
  return json;
}

std::map<std::string, bool> volume_paths_from(const json::Value& json) {
  std::map<std::string, bool> paths;
  for (const auto& [path, kind] : json.members()) {
    paths[path] = kind.as_string() == "file";
  }
  return paths;
}

json::Value to_json(const Key& key, const Project& project) {
  return json::Value::object({{"name", key.name},
                              {"group", key.group},
                              {"secrets", list_of(project.secrets)},
                              {"volumes", list_of(project.volumes)},
                              {"may_have_volumes", project.may_have_volumes},
                              {"spans", project.spans},
                              {"directory", project.directory},
                              {"portable", project.is_portable},
                              {"volume_paths", to_json(project.volume_paths)}});
}

std::pair<Key, Project> project_from(const json::Value& json) {
  return {{std::string(json["group"].as_string()), std::string(json["name"].as_string())},
          {names_in(json["secrets"]), names_in(json["volumes"]), json["may_have_volumes"].as_bool(),
           json["spans"].as_bool(), std::string(json["directory"].as_string()),
           json["portable"].as_bool(), volume_paths_from(json["volume_paths"])}};
}

}  // namespace synod::projects
