#include "orchestration/controllers/projects/core/removal.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/compose/service.h"
#include "orchestration/compose/translate.h"

namespace synod::projects {
namespace {

bool is_named(const DownChoices& choices, const std::string& service) {
  return choices.services.empty() || choices.services.contains(service);
}

// Another file may have the same project name, if only by its directory: so orphans stay.
void choose_apps(compose::Project* file, const DownChoices& choices, const json::Value::Array& apps,
                 Removal* removal) {
  Request& request = removal->request;
  for (const json::Value& app : apps) {
    const std::string id(app["id"].as_string());
    const std::string service(app["labels"][compose::service_label].as_string());
    const bool is_enabled = file->model["services"].find(service) != nullptr;
    const bool is_disabled = !is_enabled && file->disabled["services"].find(service) != nullptr;
    const bool is_live_one_off =
        !app["labels"][compose::oneoff_label].is_null() && !choices.abandoned.contains(id);
    const std::string original = service.substr(0, service.rfind("-run-"));
    const bool is_of_disabled =
        is_live_one_off && file->disabled["services"].find(original) != nullptr;
    if (key_of(app) != request.project) {
      request.remove.erase(id);
    } else if ((is_disabled || is_of_disabled) && choices.spares_profiles) {
      removal->notes.push_back(id.substr(1) + " is kept, because its profile was not given");
    } else if (is_live_one_off && choices.spares_profiles && choices.removes_orphans &&
               file->model["services"].find(original) == nullptr) {
      // Compose ends a one-off with its service, and takes none that runs for an orphan.
      request.remove.erase(id);
      request.prunes = false;
      removal->notes.push_back(
          fmt::format("{0} still runs and is kept; `synod delete {0}` ends it", id.substr(1)));
    } else if (is_enabled || is_disabled
                   ? is_named(choices, service)
                   : choices.removes_orphans ||
                         (choices.abandoned.contains(id) && is_named(choices, service))) {
      compose::add_resources_of_disabled(file, service);
      request.remove.insert(id);
    } else if (request.remove.erase(id); choices.services.empty()) {
      request.prunes = false;
      removal->notes.push_back(
          fmt::format("{} {} and is kept; --remove-orphans deletes it", id.substr(1),
                      app["labels"][compose::oneoff_label].is_null() ? "has no service in the file"
                                                                     : "is a one-off container"));
    }
  }
}

Names declared_volumes(const compose::Project& file, const DownChoices& choices) {
  Names mounted;
  for (const std::string& service : choices.services) {
    for (const compose::Node& mount : file.model["services"][service]["volumes"].children) {
      mounted.insert(mount["source"].text);
    }
  }
  Names names;
  for (const compose::Node& volume : file.model["volumes"].children) {
    if (!compose::is_true(volume["external"]) &&
        (choices.services.empty() || mounted.contains(volume.key))) {
      names.insert(volume["name"].text);
    }
  }
  return names;
}

}  // namespace

Names secrets_in(const compose::Project& file, const std::string& group, bool external) {
  Names paths;
  for (const char* kind : {"secrets", external ? "configs" : ""}) {
    for (const compose::Node& one : file.model[kind].children) {
      if (compose::is_true(one["external"]) == external) {
        paths.insert(compose::secret_path(group, one));
      }
    }
  }
  return paths;
}

Removal plan_down(compose::Project file, const std::string& group, const DownChoices& choices,
                  const compose::VolumeFacts& facts) {
  Removal removal{{.project = {group, file.name}, .prunes = choices.services.empty()}};
  Request& request = removal.request;
  // Also those that are not deployed: an earlier `up` may be about to, or have left volumes.
  for (const compose::Node& service : file.model["services"].children) {
    if (is_named(choices, service.key)) {
      request.remove.insert(group + "/" + compose::id_of(service.key));
    }
  }
  choose_apps(&file, choices, facts.apps, &removal);
  if (!std::ranges::contains(facts.apps, request.project, key_of)) {
    removal.notes.push_back(fmt::format("the project {} has no apps in {}", file.name, group));
  }
  request.secrets = request.prunes ? secrets_in(file, group, false) : Names();
  request.external = secrets_in(file, group, true);
  const Names plain = declared_volumes(file, choices);
  if (!choices.removes_volumes) {
    if (!plain.empty()) {
      removal.notes.emplace_back("its named volumes are kept; --volumes removes them");
    }
    return removal;
  }
  compose::name_volumes(&file, group, facts, compose::Unowned::leave);
  request.volumes = declared_volumes(file, choices);
  request.anonymous_of = request.remove;
  for (const compose::HeldVolume& volume : facts.held) {
    if (volume.owner.empty() && plain.contains(volume.name) &&
        !request.volumes.contains(volume.name)) {
      removal.notes.push_back("the volume " + volume.name +
                              " may be another project's and is kept");
    }
  }
  return removal;
}

}  // namespace synod::projects
