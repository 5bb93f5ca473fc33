// `synod compose down`, `pull`, `build`, `start`, `stop` and `restart`.
#include <fmt/format.h>

#include <algorithm>

#include "cli/compose/machine_cluster.h"
#include "cli/compose/mounted_files.h"
#include "cli/compose/verb.h"
#include "cli/projects/builder.h"
#include "cli/projects/deploy.h"
#include "cli/projects/operation.h"
#include "cli/projects/remove.h"
#include "cli/projects/survey.h"
#include "orchestration/compose/deployed/containers.h"
#include "orchestration/compose/service.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

void add_grace_flag(Flags& flags, std::int64_t* seconds) {
  flags.number(
      "timeout,-t", seconds,
      "stop, restart, down: seconds until SIGKILL; -1 is each service's stop_grace_period");
}

class DownVerb final : public ComposeVerb {
 public:
  void add_flags(Flags& flags) override {
    add_grace_flag(flags, &grace_seconds_);
    flags.toggle("volumes,-v", &removes_volumes_, "down: also remove the project's volumes");
    flags.toggle("remove-orphans", &removes_orphans_,
                 "down: also delete the project's apps that have no service in the file");
  }

  Result<int> run(const ComposeCall& call) override {
    SYNOD_TRY_ASSIGN(OpenProject open, open_called_project(call));
    open.flags.removes_orphans = removes_orphans_;
    Session session;
    SYNOD_TRY_ASSIGN(const Target target, find_target(session, call.cluster));
    SYNOD_TRY(
        remove_project(session, target, std::move(open), {}, removes_volumes_, grace_seconds_));
    return exit_success;
  }

 private:
  std::int64_t grace_seconds_ = -1;
  bool removes_volumes_ = false;
  bool removes_orphans_ = false;
};

class PullVerb final : public ComposeVerb {
 public:
  void add_flags(Flags& flags) override {
    flags.toggle("include-deps", &includes_dependencies_,
                 "pull: also the images of what the named services depend on");
    flags.toggle("ignore-buildable", &ignores_buildable_, "pull: skip services that have `build`");
  }

  Result<int> run(const ComposeCall& call) override {
    SYNOD_TRY_ASSIGN(const OpenProject open, open_called_project(call));
    SYNOD_TRY(translate_for_any_cluster(open));
    SYNOD_TRY(provide_machine_cluster(call.cluster));
    Session session;
    SYNOD_TRY_ASSIGN(const Target target, find_target(session, call.cluster));
    const std::vector<std::string>& named = call.project.services;
    SYNOD_TRY(pull_project(session, target, open,
                           includes_dependencies_
                               ? with_dependencies(open, named)
                               : std::set<std::string>(named.begin(), named.end()),
                           ignores_buildable_));
    return exit_success;
  }

 private:
  bool includes_dependencies_ = false;
  bool ignores_buildable_ = false;
};

class BuildVerb final : public ComposeVerb {
 public:
  void add_flags(Flags& flags) override {
    flags.list("build-arg=NAME=VALUE", &arguments_, "build: set an ARG of the Dockerfile");
    flags.toggle("no-cache", &no_cache_, "build: do not use cached layers");
    flags.toggle("pull", &pulls_, "build: pull base images again");
    flags.toggle("quiet,-q", &is_quiet_, "build: print nothing to standard output");
  }

  Result<int> run(const ComposeCall& call) override {
    SYNOD_TRY_ASSIGN(OpenProject open, open_called_project(call));
    SYNOD_TRY(translate_for_any_cluster(open));
    SYNOD_TRY(provide_machine_cluster(call.cluster));
    Session session;
    SYNOD_TRY_ASSIGN(const Target target, find_target(session, call.cluster));
    SYNOD_TRY(identify_project(session, target, &open));
    const std::vector<std::string>& named = call.project.services;
    for (const compose::Node& service : open.project.model["services"].children) {
      if (!service["build"].is_map() ||
          (!named.empty() && !std::ranges::contains(named, service.key))) {
        continue;
      }
      if (!compose::is_built(service, open.site().is_stack)) {
        stdio::println(stderr, " warning: {} is not built, because a stack runs its `image`",
                       service.key);
        continue;
      }
      SYNOD_TRY(build_image(session, target, open, with_flags(service, open), is_quiet_));
    }
    return exit_success;
  }

 private:
  compose::Node with_flags(compose::Node service, const OpenProject& open) const {
    compose::Node& build = service.member("build");
    for (const std::string& argument : arguments_) {
      if (const std::size_t equals = argument.find('='); equals != std::string::npos) {
        build.member("args").set(argument.substr(0, equals), argument.substr(equals + 1));
      } else if (open.project.variables.contains(argument)) {
        build.member("args").set(argument, open.project.variables.at(argument));
      }
    }
    if (no_cache_) {
      build.set("no_cache", "true");
    }
    if (pulls_) {
      build.set("pull", "true");
    }
    return service;
  }

  std::vector<std::string> arguments_;
  bool no_cache_ = false;
  bool pulls_ = false;
  bool is_quiet_ = false;
};

class StopVerb final : public ComposeVerb {
 public:
  void add_flags(Flags& flags) override { add_grace_flag(flags, &grace_seconds_); }
  Result<int> run(const ComposeCall& call) override { return stop_services(call, grace_seconds_); }

 private:
  std::int64_t grace_seconds_ = -1;
};

class StartVerb final : public ComposeVerb {
 public:
  explicit StartVerb(bool restarts) : restarts_(restarts) {}

  void add_flags(Flags& flags) override {
    if (restarts_) {
      flags.toggle("no-deps", &is_alone_, "restart: restart no service that depends on these");
      add_grace_flag(flags, &grace_seconds_);
    } else {
      flags.toggle("wait", &always_so_, "start: wait until they are healthy, which is the default");
    }
  }

  Result<int> run(const ComposeCall& call) override {
    Session session;
    SYNOD_TRY_ASSIGN(const DeployedProject project, find_deployed_project(session, call));
    const std::vector<std::string>& names = call.project.services;
    std::set<std::string> all =
        restarts_ ? std::set(names.begin(), names.end()) : with_dependencies(project.open, names);
    for (std::size_t before = 0;
         restarts_ && !is_alone_ && std::exchange(before, all.size()) != all.size();) {
      all.merge(compose::restarted_with(project.open.project, all));
    }
    projects::Request request{.project = project.open.key(), .grace_seconds = grace_seconds_};
    for (const DeployedService& one : project.chosen({all.begin(), all.end()})) {
      add_start(session, project, one, restarts_, &request);
    }
    SYNOD_TRY_ASSIGN(const int exit, run_operation(session, project.target, request));
    for (const std::string& name : call.project.services) {
      if (project.chosen({name}).empty()) {
        return not_created(name);
      }
    }
    return project.services.empty() ? not_created("the project " + project.open.project.name)
                                    : Result<int>(exit);
  }

 private:
  static Error not_created(const std::string& what) {
    return {ErrorCode::not_found,
            what + " has no containers; create them with: synod compose up -d"};
  }

  const bool restarts_;
  bool is_alone_ = false;
  std::int64_t grace_seconds_ = -1;
  bool always_so_ = false;
};

}  // namespace

Result<int> stop_services(const ComposeCall& call, std::int64_t grace_seconds) {
  Session session;
  SYNOD_TRY_ASSIGN(const DeployedProject project, find_deployed_project(session, call));
  return run_operation(session, project.target,
                       {.project = project.open.key(),
                        .stop = ids_of(project.chosen(call.project.services)),
                        .grace_seconds = grace_seconds});
}

std::unique_ptr<ComposeVerb> make_lifecycle_verb(std::string_view name) {
  if (name == "down") {
    return std::make_unique<DownVerb>();
  }
  if (name == "pull") {
    return std::make_unique<PullVerb>();
  }
  if (name == "build") {
    return std::make_unique<BuildVerb>();
  }
  if (name == "stop") {
    return std::make_unique<StopVerb>();
  }
  if (name == "start" || name == "restart") {
    return std::make_unique<StartVerb>(name == "restart");
  }
  return nullptr;
}

}  // namespace synod::cli
