// A Compose project as the command line names it.
#pragma once

#include <string>
#include <vector>

#include "cli/apps/documents.h"
#include "orchestration/compose/portable/paths.h"
#include "orchestration/compose/translate.h"
#include "orchestration/controllers/projects/core/project.h"
#include "server/config/flags.h"

namespace synod::cli {

struct ProjectFlags {
  std::vector<std::string> files;
  std::string name;
  std::string group;
  std::vector<std::string> profiles;
  std::vector<std::string> env_files;
  std::vector<std::string> services;  // that are named, which enables their profiles
  std::string directory;
  bool is_stack = false;
  bool is_compose_verb = false;  // `synod compose`, which does as `docker compose`
  bool spreads = false;
  bool removes_orphans = false;
  bool leaves_data = false;
  bool sets_limits = false;
  bool is_portable = false;
  bool replicates = false;
  bool ends_replication = false;
  bool sends_logins = false;
  std::vector<std::string> moved_ports;  // "80=10080"
  std::vector<std::string> overwritten;  // paths of a portable project
};

// Those that `command` has.
void add_project_flags(Flags& flags, const std::string& command, ProjectFlags* project);
// An error if one of them was given.
Status reject_project_flags(const Flags& flags);
// The files and flags, to be typed again.
std::vector<std::string> project_words(const ProjectFlags& flags);

// Whether the first of them is a Compose file, or a directory.
bool names_compose_files(const std::vector<std::string>& files);

// Whether the directory has a compose.yaml, or COMPOSE_FILE is set for it.
bool is_project_directory(ProjectFlags flags, const std::string& directory);

class DiskFiles final : public compose::Files {
 public:
  Result<std::string> read(const std::string& path) const override;
  bool exists(const std::string& path) const override;
  bool is_directory(const std::string& path) const override;
};

struct OpenProject {
  ProjectFlags flags;
  compose::Project project;
  std::string group;        // "/shop"
  std::string why_a_stack;  // "": it is none
  bool spans = false;       // as it is deployed
  json::Value directories;  // of its record
  bool was_portable = false;
  compose::VolumePaths volume_paths;
  std::set<std::string> released_paths;  // that were volumes until this deployment
  compose::PortablePaths paths;          // if it is portable
  std::set<std::string> unconverted;     // its apps that still write to what is to become a volume
  // Paths whose conversion was deployed, and taken down before a container had filled their
  // volumes.
  std::set<std::string> unfilled_paths = {};

  projects::Key key() const { return {group, project.name}; }
  compose::Site site() const { return {group, !why_a_stack.empty()}; }
  // Without the values of variables.
  Error for_others(Error error) const;
};

std::string group_of_project(const ProjectFlags& flags, const std::string& name);
Result<OpenProject> open_project(const ProjectFlags& flags);

// Translated, and checked as the scheduler would check the apps.
Result<compose::Translation> translate_project(const OpenProject& open, const compose::Site& site);
// Where any cluster might do: for what can be said without one.
Result<compose::Translation> translate_for_any_cluster(const OpenProject& open);

std::vector<Spec> specs_of(const OpenProject& open, const compose::Translation& translation);
// The loader's warnings, and one line for all keys that are ignored.
std::vector<std::string> warnings_of(const OpenProject& open,
                                     const compose::Translation& translation);

}  // namespace synod::cli
