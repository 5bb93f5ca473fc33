// `synod compose rm`, `wait`, `push` and `version`.
#include <fmt/format.h>

#include <cstdio>

#include "cli/client/waiting.h"
#include "cli/compose/exit_watch.h"
#include "cli/projects/builder.h"
#include "cli/projects/operation.h"
#include "cli/projects/remove.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

class RemoveVerb final : public ComposeVerb {
 public:
  void add_flags(Flags& flags) override {
    flags.toggle("force,-f", &is_forced_, "rm: do not ask");
    flags.toggle("stop,-s", &stops_, "rm: also remove services that are running");
    flags.toggle("volumes,-v", &removes_volumes_, "rm: also remove their anonymous volumes");
  }

  Result<int> run(const ComposeCall& call) override {
    SYNOD_TRY_ASSIGN(const std::vector<std::string> names, removable(call));
    if (names.empty()) {
      stdio::println(" no service is stopped");
      return exit_success;
    }
    if (!is_forced_) {
      stdio::print(stderr, " remove {}? [y/N] ", fmt::join(names, ", "));
      if (const int answer = std::getchar(); answer != 'y' && answer != 'Y') {
        return exit_success;
      }
    }
    Session session;
    SYNOD_TRY_ASSIGN(const DeployedProject project, find_deployed_project(session, call));
    const projects::Names ids = ids_of(project.chosen(names));
    return run_operation(session, project.target,
                         {.project = project.open.key(),
                          .remove = ids,
                          .anonymous_of = removes_volumes_ ? ids : projects::Names(),
                          .only_ended = !stops_});
  }

 private:
  Result<std::vector<std::string>> removable(const ComposeCall& call) const {
    Session session;
    SYNOD_TRY_ASSIGN(const DeployedProject project, find_deployed_project(session, call));
    std::vector<std::string> names;
    for (const DeployedService& one : project.chosen(call.project.services)) {
      if (stops_ || has_ended(session, project.target, one.definition)) {
        names.push_back(one.service);
      }
    }
    return names;
  }

  bool is_forced_ = false;
  bool stops_ = false;
  bool removes_volumes_ = false;
};

class WaitVerb final : public ComposeVerb {
 public:
  bool passes_exit_code() const override { return true; }

  Result<int> run(const ComposeCall& call) override {
    Session session;
    SYNOD_TRY_ASSIGN(const DeployedProject project, find_deployed_project(session, call));
    const std::vector<DeployedService> services = project.chosen(call.project.services);
    if (services.empty()) {
      return Error{ErrorCode::not_found, "there are no containers to wait for"};
    }
    ExitWatch watch(session, project.target);
    Waiting waiting(session);
    do {
      SYNOD_TRY_ASSIGN(const ExitWatch::Look seen, watch.look(services));
      if (seen.have_all_exited) {
        return seen.exit ? Result<int>(*seen.exit) : watch.exit_code(services.front());
      }
    } while (waiting.goes_on());
    return exit_interrupted;
  }
};

class PushVerb final : public ComposeVerb {
 public:
  void add_flags(Flags& flags) override {
    flags.toggle("ignore-push-failures", &ignores_failures_, "push: continue after a failure");
    flags.toggle("include-deps", &includes_dependencies_,
                 "push: also the images of what the named services depend on");
    flags.toggle("quiet,-q", &is_quiet_, "push: print no progress");
  }

  Result<int> run(const ComposeCall& call) override {
    SYNOD_TRY_ASSIGN(const OpenProject open, open_called_project(call));
    const std::vector<std::string>& named = call.project.services;
    const auto chosen = includes_dependencies_ ? with_dependencies(open, named)
                                               : std::set<std::string>(named.begin(), named.end());
    Session session;
    for (const compose::Node& service : open.project.model["services"].children) {
      if (!service["build"].is_map() || service["image"].text.empty() ||
          (!named.empty() && !chosen.contains(service.key))) {
        continue;
      }
      if (const Status pushed = push_image(session, open, service, is_quiet_); !pushed) {
        SYNOD_TRY(ignores_failures_ && !session.interrupted() ? Status() : pushed);
        stdio::println(stderr, " warning: {}", pushed.error().message);
      }
    }
    return exit_success;
  }

 private:
  bool ignores_failures_ = false;
  bool includes_dependencies_ = false;
  bool is_quiet_ = false;
};

class VersionVerb final : public ComposeVerb {
 public:
  void add_flags(Flags& flags) override {
    flags.toggle("short", &is_short_, "version: print only the number");
    flags.text("format,-f=pretty|json", &format_, "version: the output format");
  }

  Result<int> run(const ComposeCall& /*call*/) override {
    if (format_ != "pretty" && format_ != "json") {
      return Error{ErrorCode::invalid_argument, "--format is pretty or json"};
    }
    stdio::println("{}", is_short_           ? SYNOD_VERSION
                         : format_ == "json" ? R"({"version":")" SYNOD_VERSION R"("})"
                                             : "Synod Compose version " SYNOD_VERSION);
    return exit_success;
  }

 private:
  bool is_short_ = false;
  std::string format_ = "pretty";
};

}  // namespace

std::unique_ptr<ComposeVerb> make_small_verb(std::string_view name) {
  if (name == "rm") {
    return std::make_unique<RemoveVerb>();
  }
  if (name == "push") {
    return std::make_unique<PushVerb>();
  }
  if (name == "wait") {
    return std::make_unique<WaitVerb>();
  }
  return name == "version" ? std::make_unique<VersionVerb>() : nullptr;
}

}  // namespace synod::cli
