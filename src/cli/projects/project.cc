#include "cli/projects/project.h"

#include <fmt/format.h>

#include <filesystem>

#include "cli/apps/validate.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"
#include "platform/base/input_limits.h"
#include "server/config/content.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

compose::LoadOptions load_options_of(const ProjectFlags& flags) {
  return {flags.files,       compose::absolute_in("/", absolute_path(".")),
          own_environment(), flags.env_files,
          flags.name,        flags.profiles,
          flags.services,    flags.directory};
}

}  // namespace

void add_project_flags(Flags& flags, const std::string& command, ProjectFlags* project) {
  project->is_compose_verb = command == "compose";
  if (command == "up" || command == "down") {
    flags.list("file,-f=FILE", &project->files,
               std::string(command == "up" ? "run" : "keep the cluster, and remove") +
                   " the project of this Compose file, or of this directory; may be repeated");
  }
  flags.text("project-name,-p=NAME", &project->name,
             "the Compose project's name (default: from the file, or its directory)");
  flags.text("group=PATH", &project->group, "the group of the project's apps (default: /PROJECT)");
  flags.list("profile=NAME", &project->profiles, "enable the Compose services of this profile");
  flags.list("env-file=FILE", &project->env_files, "read variables from this file instead of .env");
  if (command == "apply" || command == "up" || command == "down") {
    flags.toggle("remove-orphans", &project->removes_orphans,
                 "delete the project's apps that have no service in the Compose file");
  }
  if (command == "down") {
    return;
  }
  flags.toggle("stack", &project->is_stack, "use the defaults of `docker stack deploy`");
  if (command != "validate") {
    flags.toggle("leave-data", &project->leaves_data,
                 "let Compose services start on another node, without the data that they have");
    flags.toggle("portable", &project->is_portable,
                 "from now on, upload the project's files and built images, so that it runs on any "
                 "node (default on a machine that is no node)");
    flags.toggle("replicate", &project->replicates,
                 "from now on, keep a second copy of the project's volumes; implies --portable");
    flags.toggle("end-replicate", &project->ends_replication,
                 "undo --replicate; existing copies stay until `synod volume replicate --off`");
    flags.list("overwrite=PATH", &project->overwritten,
               "replace the data in this volume of a portable project with the local files");
    flags.list("move-port=FROM=TO", &project->moved_ports,
               "publish the Compose file's port FROM as TO, until the project is removed");
    flags.toggle("with-registry-auth", &project->sends_logins,
                 "store your registry logins as secrets of the project, for its pulls");
  }
  if (command == "apply" || command == "up" || command == "compose") {
    flags.toggle("set-limits", &project->sets_limits,
                 "add the limits that the Compose project needs, except root, privileged and "
                 "capabilities; this "
                 "changes the owners of its writable directories");
  }
  if (command == "apply" || command == "plan" || command == "compose") {
    flags.toggle("spread", &project->spreads,
                 "assume that all agents have a container overlay, without asking them");
  }
}

Status reject_project_flags(const Flags& flags) {
  for (const std::string name :
       {"project-name", "group", "profile", "env-file", "stack", "spread", "remove-orphans",
        "volumes", "leave-data", "set-limits", "portable", "overwrite", "replicate",
        "end-replicate", "move-port", "with-registry-auth"}) {
    if (flags.given().contains(name)) {
      return Error{ErrorCode::invalid_argument, "--" + name + " needs a Compose file"};
    }
  }
  return {};
}

std::vector<std::string> project_words(const ProjectFlags& flags) {
  std::vector<std::string> words;
  const auto add = [&words](const std::string& flag, const std::vector<std::string>& values) {
    for (const std::string& value : values) {
      if (!value.empty()) {
        words.push_back(flag + " " + value);
      }
    }
  };
  add("-f", flags.files);
  add("-p", {flags.name});
  add("--group", {flags.group});
  add("--profile", flags.profiles);
  add("--env-file", flags.env_files);
  return words;
}

Result<std::string> DiskFiles::read(const std::string& path) const {
  std::error_code error;
  // A terminal would wait for input.
  if (std::filesystem::is_character_file(path, error) && path != "/dev/null") {
    return Error{ErrorCode::invalid_argument, "is a device, not a file"};
  }
  auto content = read_content(path, limits::document_size);
  if (!content) {
    return Error{content.error().code, content.error().message.substr(path.size() + 1)};
  }
  return content;
}

bool DiskFiles::exists(const std::string& path) const {
  std::error_code error;
  return std::filesystem::exists(path, error);
}

bool DiskFiles::is_directory(const std::string& path) const {
  std::error_code error;
  return std::filesystem::is_directory(path, error);
}

bool names_compose_files(const std::vector<std::string>& files) {
  std::error_code error;
  // A pipe can be read only once.
  return std::filesystem::is_directory(files.front(), error) ||
         (std::filesystem::is_regular_file(files.front(), error) &&
          compose::is_compose_text(DiskFiles().read(files.front()).value_or("")));
}

bool is_project_directory(ProjectFlags flags, const std::string& directory) {
  flags.files = {directory};
  return compose::names_project(DiskFiles(), load_options_of(flags));
}

Error OpenProject::for_others(Error error) const {
  error.message = compose::without_values(project, std::move(error.message));
  return error;
}

std::string group_of_project(const ProjectFlags& flags, const std::string& name) {
  return compose::absolute_in("/", flags.group.empty() ? compose::id_of(name) : flags.group);
}

Result<OpenProject> open_project(const ProjectFlags& flags) {
  OpenProject open;
  open.flags = flags;
  SYNOD_TRY_ASSIGN(open.project, compose::load(DiskFiles(), load_options_of(flags)));
  open.group = group_of_project(flags, open.project.name);
  if (open.group == "/") {
    return Error{ErrorCode::invalid_argument, "--group must be below /, such as /shop"};
  }
  open.why_a_stack = flags.is_stack ? "--stack" : compose::sign_of_stack(open.project);
  return open;
}

std::vector<Spec> specs_of(const OpenProject& open, const compose::Translation& translation) {
  std::vector<Spec> specs;
  specs.reserve(translation.apps.size());
  const compose::Node& services = open.project.model["services"];
  const auto index = compose::index_of(services);
  for (const compose::ServiceApp& one : translation.apps) {
    const std::string& where = services.children[index.at(one.service)].where;
    specs.push_back({one.app, std::make_shared<const SpecFile>(SpecFile{where, "", {}}), 0, {}});
  }
  return specs;
}

Result<compose::Translation> translate_project(const OpenProject& open, const compose::Site& site) {
  auto translation = compose::translate(open.project, DiskFiles(), site);
  if (!translation) {
    return translation;
  }
  std::vector<std::string> problems;
  for (const Spec& spec : specs_of(open, *translation)) {
    const std::vector<std::string> lines = problems_of_app(spec);
    problems.append_range(lines);
  }
  if (!problems.empty()) {
    return open.for_others(
        {ErrorCode::invalid_argument, fmt::format("{}", fmt::join(problems, "\n"))});
  }
  return translation;
}

Result<compose::Translation> translate_for_any_cluster(const OpenProject& open) {
  compose::Site site = open.site();
  site.placement.spans = site.is_stack;
  return translate_project(open, site);
}

std::vector<std::string> warnings_of(const OpenProject& open,
                                     const compose::Translation& translation) {
  std::vector<std::string> warnings = open.project.warnings;
  if (!translation.ignored.empty()) {
    warnings.push_back(fmt::format("ignored keys: {}", fmt::join(translation.ignored, ", ")));
  }
  for (const std::string& service : translation.with_docker_socket) {
    warnings.push_back(
        service +
        " gets a read-only Docker socket: it can list containers, but not start or change any");
  }
  return warnings;
}

}  // namespace synod::cli
