// A command of `synod compose`, and the project that it acts on.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "cli/compose/project.h"
#include "server/session/session.h"

namespace synod::cli {

struct ComposeCall {
  TargetOptions cluster;
  ProjectFlags project;              // its `services` are the arguments
  std::vector<std::string> command;  // of `exec` and `run`
};

class ComposeVerb {
 public:
  virtual ~ComposeVerb() = default;
  virtual void add_flags(Flags& /*flags*/) {}
  // The exit code.
  virtual Result<int> run(const ComposeCall& call) = 0;
};

// Each is nullptr for the verbs of the others.
std::unique_ptr<ComposeVerb> make_lifecycle_verb(std::string_view name);  // lifecycle_verbs.cc
std::unique_ptr<ComposeVerb> make_listing_verb(std::string_view name);    // listing_verbs.cc
std::unique_ptr<ComposeVerb> make_container_verb(std::string_view name);  // container_verbs.cc
std::unique_ptr<ComposeVerb> make_config_verb(std::string_view name);     // config_verb.cc
std::unique_ptr<ComposeVerb> make_run_verb(std::string_view name);        // run_verb.cc
std::unique_ptr<ComposeVerb> make_copy_verb(std::string_view name);       // copy_verb.cc

// Dependents first. The exit code.
Result<int> stop_services(const ComposeCall& call);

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
  std::vector<DeployedService> services;  // each after those that it depends on

  // Without names, those that the file enables.
  std::vector<DeployedService> chosen(const std::vector<std::string>& names) const;
};

// Needs no file if the project's name is given.
Result<DeployedProject> find_deployed_project(Session& session, const ComposeCall& call);

// Of the instance "shop/web.2": "web-2".
std::string container_name(const DeployedService& service, std::string_view instance);

// Follows them until all have exited, or until Ctrl-C. The exit code.
int follow_service_logs(Session& session, const Target& target,
                        const std::vector<DeployedService>& services, bool with_prefix);

}  // namespace synod::cli
