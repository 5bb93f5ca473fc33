// A command of `synod compose`, and the project that it acts on.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "cli/apps/change.h"
#include "cli/projects/project.h"
#include "cli/tasks/logs_command.h"
#include "server/session/session.h"

namespace synod::cli {

struct ComposeCall {
  TargetOptions cluster;
  ProjectFlags project;              // its `services` are the arguments
  std::vector<std::string> command;  // of `exec` and `run`
  bool warns_of_other_groups = true;
};

class ComposeVerb {
 public:
  virtual ~ComposeVerb() = default;
  virtual void add_flags(Flags& /*flags*/) {}
  // The exit code.
  virtual Result<int> run(const ComposeCall& call) = 0;
  // Its exit code is a container's. Otherwise every failure is 1.
  virtual bool passes_exit_code() const { return false; }
};

// Each is nullptr for the verbs of the others.
std::unique_ptr<ComposeVerb> make_lifecycle_verb(std::string_view name);  // lifecycle_verbs.cc
std::unique_ptr<ComposeVerb> make_listing_verb(std::string_view name);    // listing_verbs.cc
std::unique_ptr<ComposeVerb> make_container_verb(std::string_view name);  // container_verbs.cc
std::unique_ptr<ComposeVerb> make_config_verb(std::string_view name);     // config_verb.cc
std::unique_ptr<ComposeVerb> make_run_verb(std::string_view name);        // run_verb.cc
std::unique_ptr<ComposeVerb> make_copy_verb(std::string_view name);       // copy_verb.cc
std::unique_ptr<ComposeVerb> make_up_verb(std::string_view name);         // up_verb.cc
std::unique_ptr<ComposeVerb> make_small_verb(std::string_view name);      // small_verbs.cc

// Dependents first. `grace_seconds`: negative for each service's own. The exit code.
Result<int> stop_services(const ComposeCall& call, std::int64_t grace_seconds = -1);

// Without --file, that of the working directory or of one above it. Checks the named services.
Result<OpenProject> open_called_project(const ComposeCall& call);

// `names` and all that they depend on.
std::set<std::string> with_dependencies(const OpenProject& open,
                                        const std::vector<std::string>& names);

struct DeployedService {
  std::string service;
  std::string app;         // "shop/web"
  json::Value definition;  // of /v2/apps
};

struct DeployedProject {
  OpenProject open;  // without services if only its name is known
  Target target;
  std::vector<DeployedService> services;

  // Without names, those that the file enables.
  std::vector<DeployedService> chosen(const std::vector<std::string>& names) const;
};

// Needs no file if the project's name is given.
Result<DeployedProject> find_deployed_project(Session& session, const ComposeCall& call);

std::set<std::string> ids_of(const std::vector<DeployedService>& services);

// Of the instance "shop/web.2": "web-2".
std::string container_name(const DeployedService& service, std::string_view instance);

MergedLogs logs_of_services(const std::vector<DeployedService>& services, bool with_prefix);

}  // namespace synod::cli
