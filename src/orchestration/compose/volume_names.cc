#include "orchestration/compose/volume_names.h"

#include <algorithm>

#include "orchestration/compose/deployed/identity.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"
#include "orchestration/compose/translate.h"
#include "platform/base/text/mount_fields.h"
#include "platform/base/text/strings.h"

namespace synod::compose {
namespace {

// The apps with the project's name, which may be in several groups.
struct Namesakes {
  std::set<std::string> own_volumes;
  std::set<std::string> other_volumes;
  std::set<std::string> own_former_names;  // "NEW=OLD"
};

Namesakes namesakes_of(const Project& project, const std::string& group,
                       const json::Value::Array& apps) {
  Namesakes found;
  for (const json::Value& app : apps) {
    if (app["labels"][project_label].as_string() != project.name) {
      continue;
    }
    const bool is_own = directory_of(std::string(app["id"].as_string())) == group;
    (is_own ? found.own_volumes : found.other_volumes).merge(volumes_of_app(app));
    if (is_own) {
      for (const auto entry : text::split(app["labels"][former_volumes_label].as_string(), ',')) {
        found.own_former_names.emplace(entry);
      }
    }
  }
  return found;
}

std::string name_in_group(const std::string& group, const std::string& plain) {
  std::string prefix = group.substr(1);
  std::ranges::replace(prefix, '/', '_');
  return prefix + "." + plain;
}

bool is_in_namespace_of(const HeldVolume& volume, const std::string& group) {
  return volume.owner_namespace.empty() || (group + "/").starts_with(volume.owner_namespace + "/");
}

}  // namespace

std::set<std::string> volumes_of_app(const json::Value& app) {
  std::set<std::string> names;
  for (const json::Value& parameter : app["container"]["docker"]["parameters"].items()) {
    const std::string_view key = parameter["key"].as_string();
    const std::string_view value = parameter["value"].as_string();
    if (key == "volume" || key == "v") {
      names.emplace(value.substr(0, value.find(':')));
    } else if (key == "mount") {
      for (const std::string& part : text::mount_fields(value)) {
        if (part.starts_with("source=") || part.starts_with("src=")) {
          names.emplace(part.substr(part.find('=') + 1));
        }
      }
    }
  }
  // Host paths, and objects of the content store.
  std::erase_if(names, [](const std::string& name) { return name.contains('/'); });
  return names;
}

std::map<std::string, std::string> name_volumes(Project* project, const std::string& group,
                                                const VolumeFacts& facts, Unowned unowned) {
  std::map<std::string, std::string> former;
  if (group == "/" + id_of(project->name) || group == second_group_of(project->name)) {
    return former;
  }
  const Namesakes apps = namesakes_of(*project, group, facts.apps);
  for (Node& volume : project->model.member("volumes").children) {
    const std::string plain = volume["name"].text;
    if (!project->prefixed_volumes.contains(volume.key) || apps.own_volumes.contains(plain)) {
      continue;
    }
    const std::string scoped = name_in_group(group, plain);
    const bool is_free = unowned == Unowned::adopt && !apps.other_volumes.contains(plain);
    const bool has_scoped = apps.own_volumes.contains(scoped) ||
                            std::ranges::contains(facts.held, scoped, &HeldVolume::name);
    const bool has_plain = std::ranges::any_of(facts.held, [&](const HeldVolume& one) {
      return one.name == plain &&
             (one.owner.empty() ? is_free && is_in_namespace_of(one, group) : one.owner == group);
    });
    if (has_plain && !has_scoped) {
      continue;
    }
    volume.set("name", scoped);
    // A deployed app keeps its label, whoever applies the file: a change would restart it.
    if (has_scoped ? apps.own_former_names.contains(scoped + "=" + plain)
                   : is_free && !facts.is_complete) {
      former[scoped] = plain;
    }
  }
  return former;
}

}  // namespace synod::compose
