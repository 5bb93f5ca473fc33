#include "cli/compose/verb.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/projects/survey.h"
#include "orchestration/compose/scalars.h"

namespace synod::cli {
namespace {

// Empty if there is no project.
std::vector<std::string> files_of_call(const ProjectFlags& flags) {
  if (!flags.files.empty()) {
    return flags.files;
  }
  const std::string here = compose::absolute_in("/", absolute_path("."));
  if (!own_environment()["COMPOSE_FILE"].empty()) {
    return {here};
  }
  const std::string start = compose::absolute_in(here, flags.directory);
  for (std::string directory = start;; directory = compose::directory_of(directory)) {
    if (is_project_directory(flags, directory)) {
      return {directory};
    }
    if (directory == "/") {
      return {};
    }
  }
}

Error no_such_service(const std::string& name) {
  return {ErrorCode::not_found, "no such service: " + name};
}

Result<OpenProject> open_files_of_call(ProjectFlags flags) {
  flags.files = files_of_call(flags);
  if (flags.files.empty()) {
    return Error{ErrorCode::not_found,
                 "there is no compose.yaml in this directory or above it; give --file"};
  }
  return open_project(flags);
}

Result<OpenProject> open_project_or_name(const ProjectFlags& flags) {
  const std::string name =
      flags.name.empty() ? own_environment()["COMPOSE_PROJECT_NAME"] : flags.name;
  // As in Compose, --project-name alone does not mean the files that happen to be here.
  if (name.empty() || !flags.files.empty() ||
      (flags.name.empty() && !files_of_call(flags).empty())) {
    return open_files_of_call(flags);
  }
  OpenProject open;
  open.flags = flags;
  open.project.name = name;
  open.group = group_of_project(flags, name);
  return open;
}

}  // namespace

Result<OpenProject> open_called_project(const ComposeCall& call) {
  SYNOD_TRY_ASSIGN(OpenProject open, open_files_of_call(call.project));
  for (const std::string& name : call.project.services) {
    if (open.project.model["services"].find(name) == nullptr) {
      return no_such_service(name);
    }
  }
  return open;
}

std::set<std::string> with_dependencies(const OpenProject& open,
                                        const std::vector<std::string>& names) {
  std::set<std::string> all;
  for (std::vector<std::string> left = names; !left.empty();) {
    const auto [name, is_new] = all.insert(left.back());
    left.pop_back();
    if (is_new) {
      for (const compose::Node& other :
           open.project.model["services"][*name]["depends_on"].children) {
        left.push_back(other.key);
      }
    }
  }
  return all;
}

std::vector<DeployedService> DeployedProject::chosen(const std::vector<std::string>& names) const {
  const compose::Node& enabled = open.project.model["services"];
  std::vector<DeployedService> found = services;
  std::erase_if(found, [&](const DeployedService& one) {
    return names.empty() ? !enabled.is_null() && enabled.find(one.service) == nullptr
                         : !std::ranges::contains(names, one.service);
  });
  return found;
}

Result<DeployedProject> find_deployed_project(Session& session, const ComposeCall& call) {
  DeployedProject found;
  SYNOD_TRY_ASSIGN(found.open, open_project_or_name(call.project));
  SYNOD_TRY_ASSIGN(found.target, find_target(session, call.cluster));
  SYNOD_TRY_ASSIGN(const json::Value::Array apps,
                   identify_project(session, found.target, &found.open));
  if (call.warns_of_other_groups) {
    warn_of_other_groups(found.open, apps);
  }
  for (const json::Value& app : apps) {
    if (is_of_project(app, found.open)) {
      found.services.push_back({std::string(app["labels"][compose::service_label].as_string()),
                                std::string(app["id"].as_string().substr(1)), app});
    }
  }
  for (const std::string& name : call.project.services) {
    if (found.open.project.model["services"].find(name) == nullptr &&
        found.chosen({name}).empty()) {
      return no_such_service(name);
    }
  }
  return found;
}

std::set<std::string> ids_of(const std::vector<DeployedService>& services) {
  std::set<std::string> ids;
  for (const DeployedService& one : services) {
    ids.insert("/" + one.app);
  }
  return ids;
}

std::string container_name(const DeployedService& service, std::string_view instance) {
  return fmt::format("{}-{}", service.service, instance.substr(instance.rfind('.') + 1));
}

}  // namespace synod::cli
