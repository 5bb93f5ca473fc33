// `synod compose up` and `scale`.
#include <fmt/format.h>

#include <algorithm>

#include "cli/compose/attachment.h"
#include "cli/compose/exit_watch.h"
#include "cli/compose/machine_cluster.h"
#include "cli/compose/mounted_files.h"
#include "cli/projects/deploy.h"
#include "cli/projects/operation.h"
#include "cli/projects/remove.h"
#include "cli/projects/survey.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"
#include "server/config/commands.h"

namespace synod::cli {
namespace {

// Starts and scales it, whatever else the file says of it now.
Status add_unchanged(Session& session, const DeployedProject& project, const DeployedService& one,
                     std::int64_t count, projects::Request* request) {
  const auto is_fixed = [](const json::Value& port) { return port["hostPort"].as_int() != 0; };
  if (count > 1 && count != one.definition["instances"].as_int() &&
      !one.definition["labels"][compose::pin_label].is_null() &&
      std::ranges::any_of(one.definition["container"]["portMappings"].items(), is_fixed)) {
    return Error{ErrorCode::invalid_argument,
                 "replicas of " + one.service + " can share its port only without --no-recreate"};
  }
  add_start(session, project, one, false, request);
  json::Value fields = request->changes["/" + one.app];
  request->changes.set("/" + one.app, fields.set("instances", count));
  return {};
}

class UpVerb final : public ComposeVerb {
 public:
  explicit UpVerb(bool only_scales) : only_scales_(only_scales), detaches_(only_scales) {}

  void add_flags(Flags& flags) override {
    flags.toggle("no-deps", &no_dependencies_,
                 "up, scale: do not start what the named services depend on");
    if (only_scales_) {
      return;
    }
    flags.toggle("detach,-d", &detaches_, "up: return once the services are running or healthy");
    flags.toggle("wait", &waits_, "up: the same as --detach");
    flags.number("wait-timeout", &wait_seconds_, "up: fail after so many seconds; 0 is no limit");
    flags.toggle("build", &builds_, "up: build images even if they exist");
    flags.toggle("no-build", &never_builds_, "up: build no image, even if it is missing");
    flags.text("pull=missing|always", &pull_, "up: `always` asks the registry for each tag again");
    flags.toggle("force-recreate", &recreates_,
                 "up: replace containers even if they are unchanged");
    flags.toggle("no-recreate", &keeps_deployed_,
                 "up: replace no container, even if it has changed");
    flags.toggle(
        "renew-anon-volumes,-V", &renews_volumes_,
        "up: replace containers, with new anonymous volumes; `down -v` removes the old ones");
    flags.toggle("abort-on-container-exit", &aborts_on_exit_,
                 "up: stop all services once a container exits, and exit as it did");
    flags.toggle("abort-on-container-failure", &aborts_on_failure_,
                 "up: the same once a container fails");
    flags.text("exit-code-from=SERVICE", &exit_service_,
               "up: as --abort-on-container-exit, but exit as this service did");
    flags.toggle("timestamps", &timestamps_, "up: begin each log line with its time");
    flags.toggle("yes,-y", &always_so_, "up: ask nothing, which is the default");
    flags.toggle("remove-orphans", &removes_orphans_,
                 "up: delete the project's apps that have no service in the file");
    flags.list("scale=SERVICE=N", &scales_, "up: run so many containers of this service");
    flags.toggle("no-log-prefix", &no_prefix_,
                 "up: print log lines without their container's name");
    flags.list("no-attach=SERVICE", &muted_, "up: do not print this service's output");
    flags.toggle("no-color", &always_so_, "up: print no colors, which is the default");
    flags.toggle("quiet-pull", &always_so_, "up: print no progress bars, which is the default");
  }

  bool passes_exit_code() const override { return has_container_exit_; }

  Result<int> run(const ComposeCall& typed) override {
    SYNOD_TRY(check_flags());
    ComposeCall call = typed;
    if (only_scales_) {
      scales_ = call.project.services;
      for (std::string& name : call.project.services) {
        name = name.substr(0, name.find('='));
      }
    }
    SYNOD_TRY_ASSIGN(OpenProject open, open_called_project(call));
    open.flags.removes_orphans = removes_orphans_;
    SYNOD_TRY(scale(&open.project));
    SYNOD_TRY(translate_for_any_cluster(open));
    SYNOD_TRY(find_muted(open.project.model["services"]));
    const DeployChoices choices = choices_for(open);
    if (!exit_service_.empty() &&
        (open.project.model["services"].find(exit_service_) == nullptr ||
         (!choices.services.empty() && !choices.services.contains(exit_service_)))) {
      return Error{ErrorCode::not_found,
                   "--exit-code-from: no such service is started: " + exit_service_};
    }
    SYNOD_TRY(provide_machine_cluster(call.cluster));
    call.project.files = open.flags.files;
    call.project.services.assign(choices.services.begin(), choices.services.end());
    Result<int> exit = start_and_follow(call, open, choices);
    if (!must_stop_) {
      return exit;
    }
    SYNOD_TRY_ASSIGN(const int stopped, stop_services(call));
    return exit && stopped != exit_success && (*exit == exit_success || !has_container_exit_)
               ? Result<int>(stopped)
               : exit;
  }

 private:
  bool aborts() const { return aborts_on_exit_ || aborts_on_failure_ || !exit_service_.empty(); }

  Status check_flags() const {
    if (keeps_deployed_ && (recreates_ || renews_volumes_ || aborts())) {
      return Error{ErrorCode::invalid_argument,
                   "--no-recreate excludes --force-recreate, -V, --exit-code-from and --abort-*"};
    }
    if (aborts() && (detaches_ || waits_)) {
      return Error{ErrorCode::invalid_argument,
                   "--detach and --wait exclude --exit-code-from and --abort-*"};
    }
    if (builds_ && never_builds_) {
      return Error{ErrorCode::invalid_argument, "--build and --no-build cannot be combined"};
    }
    if (pull_ != "missing" && pull_ != "always") {
      return Error{ErrorCode::invalid_argument, "--pull is missing or always, not " + pull_};
    }
    if (wait_seconds_ < 0 || wait_seconds_ > INT32_MAX) {
      return Error{ErrorCode::invalid_argument, "--wait-timeout is a number of seconds"};
    }
    return {};
  }

  // With a session of its own, since one stays interrupted.
  Result<int> start_and_follow(const ComposeCall& call, const OpenProject& open,
                               DeployChoices choices) {
    Session session;
    SYNOD_TRY_ASSIGN(const Target target, find_target(session, call.cluster));
    const ChangeOptions options{"compose", Duration::seconds(wait_seconds_), call.cluster};
    if (aborts()) {
      return run_until_an_exit(session, target, call, open, options, std::move(choices));
    }
    if (!detaches_ && !waits_) {
      return run_attached(session, target, call, open, options, choices);
    }
    SYNOD_TRY_ASSIGN(const int exit, keeps_deployed_
                                         ? deploy_missing(session, call, open, options, choices)
                                         : deploy_project(session, target, open, options, choices));
    return session.interrupted() ? exit_interrupted : exit;
  }

  MergedLogs logs_of(const std::vector<DeployedService>& attached) const {
    MergedLogs logs = logs_of_services(attached, !no_prefix_);
    logs.follow = true;
    logs.times.are_shown = timestamps_;
    for (const DeployedService& one : attached) {
      if (std::ranges::contains(muted_, one.service)) {
        logs.muted.insert(one.app);
      }
    }
    return logs;
  }

  Status find_muted(const compose::Node& services) {
    for (const std::string& name : muted_) {
      if (services.find(name) == nullptr) {
        return Error{ErrorCode::not_found, "--no-attach: there is no service " + name};
      }
    }
    for (const compose::Node& service : services.children) {
      if (!compose::read_boolean(service["attach"].text).value_or(true)) {
        muted_.push_back(service.key);
      }
    }
    return {};
  }

  Result<int> run_attached(Session& session, const Target& target, const ComposeCall& call,
                           const OpenProject& open, const ChangeOptions& options,
                           const DeployChoices& choices) {
    SYNOD_TRY_ASSIGN(const DeployedProject before, find_deployed_project(session, call));
    const std::set<Launch> known = known_runs(session, target, before.chosen(open.flags.services));
    std::unique_ptr<LogStream> stream;
    ChangeOptions attaching = options;
    attaching.meanwhile = [&] {
      if (stream != nullptr) {
        stream->poll();
      } else if (const auto project = find_deployed_project(session, call); project) {
        const std::vector<DeployedService> attached = project->chosen(open.flags.services);
        stream = attach_to(session, target, attached, known, logs_of(attached));
      }
    };
    SYNOD_TRY_ASSIGN(
        int exit, keeps_deployed_
                      ? deploy_missing(session, call, open, options, choices, attaching.meanwhile)
                      : deploy_project(session, target, open, attaching, choices));
    if (!session.interrupted() && (exit == exit_success || keeps_deployed_)) {
      attaching.meanwhile();
    }
    if (stream != nullptr && !session.interrupted()) {
      stream->catch_up();
      exit = exit == exit_success ? stream->follow() : exit;
    }
    must_stop_ = session.interrupted() && stream != nullptr;
    return session.interrupted() ? exit_interrupted : exit;
  }

  Result<int> run_until_an_exit(Session& session, const Target& target, const ComposeCall& call,
                                const OpenProject& open, const ChangeOptions& options,
                                DeployChoices choices) {
    ExitWatch watch(session, target);
    SYNOD_TRY_ASSIGN(const DeployedProject before, find_deployed_project(session, call));
    SYNOD_TRY(watch.skip_ended(before.services));
    choices.unfollowed = &deployment_;
    if (const int exit = deploy_project(session, target, open, options, choices);
        exit != exit_success) {
      return session.interrupted() ? exit_interrupted : exit;
    }
    SYNOD_TRY_ASSIGN(const DeployedProject project, find_deployed_project(session, call));
    std::vector<std::string> names = open.flags.services;
    if (!names.empty()) {
      names.push_back(exit_service_);
    }
    const std::vector<DeployedService> attached = project.chosen(names);
    MergedLogs logs = logs_of(attached);
    logs.skipped = watch.skipped();
    std::optional<Result<int>> outcome;
    logs.is_over = [&] {
      outcome = look_for_exit(session, project, attached, watch);
      return outcome.has_value();
    };
    const int followed = print_merged_logs(session, target, logs);
    must_stop_ = true;
    has_container_exit_ = outcome && !session.interrupted();
    return session.interrupted() ? exit_interrupted : outcome.value_or(followed);
  }

  // nullopt: it goes on.
  std::optional<Result<int>> look_for_exit(Session& session, const DeployedProject& project,
                                           const std::vector<DeployedService>& attached,
                                           ExitWatch& watch) const {
    // Asked first, because a container's failure fails it too.
    const json::Value deployment =
        ask_scheduler(session, project.target, "GET", "/synod/v1/deployments/" + deployment_)
            .value_or({});
    const auto seen = watch.look(attached, may_succeed(project.open));
    if (!seen) {
      const bool is_gone = seen.error().code == ErrorCode::not_found;
      return is_gone ? std::optional<Result<int>>(seen.error()) : std::nullopt;
    }
    if (!seen->exit && !seen->have_all_exited) {
      const std::string_view state = deployment["state"].as_string();
      if (state != "failed" && state != "rolled_back") {
        return std::nullopt;
      }
      return Result<int>(Error{
          ErrorCode::internal,
          fmt::format("{}: {}", deployment["app"].as_string(), deployment["message"].as_string())});
    }
    const auto own = exit_service_.empty() ? seen : watch.look(project.chosen({exit_service_}));
    if (own && (own->exit || exit_service_.empty())) {
      return Result<int>(own->exit.value_or(exit_success));
    }
    // Tests that are cut short have not passed, however they answer the signal.
    return Result<int>(
        Error{ErrorCode::internal, exit_service_ + " is stopped before it has exited"});
  }

  // The services whose exit with 0 stops nothing.
  std::set<std::string> may_succeed(const OpenProject& open) const {
    std::set<std::string> names;
    for (const compose::Node& service : open.project.model["services"].children) {
      if (aborts_on_failure_ && !aborts_on_exit_) {
        names.insert(service.key);
      }
      for (const compose::Node& other : service["depends_on"].children) {
        if (other["condition"].text == "service_completed_successfully") {
          names.insert(other.key);
        }
      }
    }
    names.erase(exit_service_);
    return names;
  }

  static Result<int> deploy_missing(Session& session, const ComposeCall& call,
                                    const OpenProject& open, ChangeOptions options,
                                    DeployChoices choices,
                                    const std::function<void()>& meanwhile = {}) {
    SYNOD_TRY_ASSIGN(const DeployedProject project, find_deployed_project(session, call));
    const compose::Node& services = open.project.model["services"];
    for (const compose::Node& service : services.children) {
      if (call.project.services.empty()) {
        choices.services.insert(service.key);
      }
    }
    projects::Request request{project.open.key()};
    if (open.flags.removes_orphans) {
      SYNOD_TRY_ASSIGN(const auto apps, list_apps(session, project.target));
      request.remove = find_orphans(session, project.target, project.open, apps);
    }
    for (const DeployedService& one : project.chosen(call.project.services)) {
      choices.services.erase(one.service);
      SYNOD_TRY(add_unchanged(session, project, one, compose::replicas_of(services[one.service]),
                              &request));
    }
    SYNOD_TRY_ASSIGN(const int exit,
                     run_operation(session, project.target, request, options.limit));
    options.meanwhile = meanwhile;  // only now will all services exist
    return choices.services.empty() || exit != exit_success
               ? exit
               : deploy_project(session, project.target, open, options, choices);
  }

  Status scale(compose::Project* project) const {
    for (const std::string& setting : scales_) {
      const std::size_t equals = std::min(setting.find('='), setting.size() - 1);
      compose::Node* service = project->model.member("services").find(setting.substr(0, equals));
      const auto count =
          compose::read_integer(setting.substr(std::min(equals + 1, setting.size())));
      if (service == nullptr || count.value_or(-1) < 0 || compose::is_global(*service)) {
        return Error{
            ErrorCode::invalid_argument,
            "--scale needs a replicated service and a number, such as web=3; got " + setting};
      }
      service->member("deploy").set("replicas", std::to_string(*count));
    }
    return {};
  }

  DeployChoices choices_for(const OpenProject& open) const {
    const std::vector<std::string>& named = open.flags.services;
    DeployChoices choices;
    choices.renews_volumes = renews_volumes_;
    choices.no_dependencies = no_dependencies_ && !named.empty();
    choices.reruns_completed = true;
    choices.pulls = pull_ == "always" ? Pulls::always : Pulls::missing;
    choices.services = no_dependencies_ ? std::set<std::string>(named.begin(), named.end())
                                        : with_dependencies(open, named);
    for (const compose::Node& service : open.project.model["services"].children) {
      if ((recreates_ || renews_volumes_) &&
          (named.empty() || std::ranges::contains(named, service.key))) {
        choices.recreated.insert(service.key);
      }
    }
    choices.builds = builds_         ? DeployChoices::Builds::always
                     : never_builds_ ? DeployChoices::Builds::never
                                     : DeployChoices::Builds::if_missing;
    return choices;
  }

  const bool only_scales_;
  bool detaches_;
  bool waits_ = false;
  std::int64_t wait_seconds_ = 0;
  bool builds_ = false;
  bool never_builds_ = false;
  std::string pull_ = "missing";
  bool no_dependencies_ = false;
  bool recreates_ = false;
  bool removes_orphans_ = false;
  std::vector<std::string> scales_;
  std::vector<std::string> muted_;
  bool no_prefix_ = false;
  bool always_so_ = false;
  bool keeps_deployed_ = false;
  bool renews_volumes_ = false;
  bool aborts_on_exit_ = false;
  bool aborts_on_failure_ = false;
  std::string exit_service_;
  bool timestamps_ = false;
  std::string deployment_;
  bool must_stop_ = false;
  bool has_container_exit_ = false;
};

}  // namespace

std::unique_ptr<ComposeVerb> make_up_verb(std::string_view name) {
  return name == "up" || name == "scale" ? std::make_unique<UpVerb>(name == "scale") : nullptr;
}

}  // namespace synod::cli
