// From Compose files to one project: parse, interpolate, `extends`, `include`, merge, profiles,
// defaults, checks.
//
// Source  The Compose specification. interop/compose compares with `docker compose config`.
// Purity  Files and the environment come in as arguments.
// Errors  invalid_argument, with file and line. A cycle of files or services is one.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "orchestration/compose/node.h"

namespace synod::compose {

// Paths are absolute.
class Files {
 public:
  virtual ~Files() = default;
  // not_found if there is no such file.
  virtual Result<std::string> read(const std::string& path) const = 0;
  virtual bool exists(const std::string& path) const = 0;
  virtual bool is_directory(const std::string& path) const = 0;
};

struct LoadOptions {
  // Later ones override earlier ones. A directory stands for its Compose file and override file;
  // the first one for the files of COMPOSE_FILE, if that is set.
  std::vector<std::string> files;
  std::string working_directory = "/";
  Variables environment = {};
  std::vector<std::string> env_files = {};  // in place of .env
  std::string name = {};
  std::vector<std::string> profiles = {};
  std::vector<std::string> services = {};  // their profiles are enabled too
  std::string project_directory = {};      // in place of that of the first file
};

struct Project {
  std::string name;
  std::string directory;
  std::vector<std::string> files;
  // Normalized (keys.h), with the enabled services only.
  Node model;
  // The `services` that no chosen profile enables, and all `volumes` and `secrets`, used or not.
  Node disabled;
  // The keys of the volumes that are called PROJECT_KEY because the file gives them no name.
  std::set<std::string> prefixed_volumes;
  // The variables of the environment and of .env.
  Variables variables;
  // Those of them that were inserted somewhere.
  Variables inserted;
  std::vector<std::string> warnings;
  bool is_portable = false;    // see portable/paths.h
  bool is_replicated = false;  // all of its volumes
};

Result<Project> load(const Files& files, const LoadOptions& options);

// Whether each directory among the files stands for some. These are not read.
bool names_project(const Files& files, const LoadOptions& options);

// Adds the volumes and secrets of a disabled service to the model. Other names change nothing.
void add_resources_of_disabled(Project* project, const std::string& service);

// Whether the text of a file is meant as a Compose file, valid or not.
bool is_compose_text(const std::string& saved);

// The text with ${NAME} in place of the value of each inserted variable, where that is a word of
// its own, and no part of one of the texts that are `shown`.
std::string without_values(const Project& project, std::string text,
                           const std::vector<std::string>& shown = {});

}  // namespace synod::compose
