// `synod compose logs`, `exec` and `kill`.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "cli/compose/container_io.h"
#include "cli/compose/earlier_runs.h"
#include "cli/tasks/exec.h"
#include "cli/tasks/logs_command.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/containerizer/images/user.h"
#include "orchestration/containerizer/session.h"
#include "orchestration/mesos/task_setup.h"
#include "platform/base/text/strings.h"
#include "server/calls/services_client.h"

namespace synod::cli {

MergedLogs logs_of_services(const std::vector<DeployedService>& services, bool with_prefix) {
  MergedLogs logs{"compose", {}};
  std::size_t width = 0;
  for (const DeployedService& one : services) {
    logs.names.push_back(one.app);
    width = std::max(width, container_name(one, ".1").size() + 1);
  }
  if (with_prefix) {
    logs.prefix_of = [services, width](const std::string& instance) {
      const auto its = std::ranges::find(services, instance.substr(0, instance.rfind('.')),
                                         &DeployedService::app);
      return fmt::format("{:<{}} | ",
                         its == services.end() ? instance : container_name(*its, instance), width);
    };
  }
  return logs;
}

namespace {

class LogsVerb final : public ComposeVerb {
 public:
  void add_flags(Flags& flags) override {
    flags.toggle("follow,-f", &follows_, "logs: stream new lines");
    flags.text("tail,-n=N|all", &tail_, "logs: only the last N lines of each container");
    flags.toggle("timestamps,-t", &timestamps_, "logs: begin each line with its time");
    flags.text("since=DURATION|TIME", &since_, "logs: only lines since then");
    flags.number("index", &index_, "logs: only this container of one service; 0 is all");
    flags.toggle("no-log-prefix", &no_prefix_, "logs: print lines without their container's name");
    flags.toggle("no-color", &always_so_, "logs: print no colors, which is the default");
  }

  Result<int> run(const ComposeCall& call) override {
    const auto tail = compose::read_integer(tail_ == "all" ? "-1" : tail_);
    if (!tail) {
      return Error{ErrorCode::invalid_argument, "--tail is a number, or all"};
    }
    if (index_ < 0 || (index_ != 0 && call.project.services.size() != 1)) {
      return Error{ErrorCode::invalid_argument, "--index counts from 1, and needs one service"};
    }
    Session session;
    SYNOD_TRY_ASSIGN(const DeployedProject project, find_deployed_project(session, call));
    MergedLogs logs = logs_of_services(project.chosen(call.project.services), !no_prefix_);
    for (const DeployedService& one : project.chosen(call.project.services)) {
      logs.earlier.merge(earlier_runs(session, project.target, one, index_));
    }
    logs.follow = follows_;
    logs.tail = *tail;
    SYNOD_TRY_ASSIGN(logs.times, log_times_of(timestamps_, since_, session.lane().wall()));
    if (index_ != 0 && !logs.names.empty()) {
      logs.names.front() += "." + std::to_string(index_);
    }
    const int exit = print_merged_logs(session, project.target, logs);
    return session.interrupted() ? exit_interrupted : exit;
  }

 private:
  bool follows_ = false;
  std::string tail_ = "all";
  bool timestamps_ = false;
  std::string since_;
  std::int64_t index_ = 0;
  bool no_prefix_ = false;
  bool always_so_ = false;
};

class ExecVerb final : public ComposeVerb {
 public:
  void add_flags(Flags& flags) override {
    process_.add_to(flags);
    flags.number("index", &index_,
                 "exec: which container of the service; 0 is the first that runs");
  }

  Result<int> run(const ComposeCall& call) override {
    if (call.command.empty()) {
      return Error{ErrorCode::invalid_argument, "exec needs a service and a command"};
    }
    ConversationOptions options = process_.conversation();
    options.command = call.command;
    if (!process_.directory.empty()) {
      options.command.insert(options.command.begin(),
                             {"sh", "-c", R"(cd -- "$0" && exec "$@")", process_.directory});
    }
    Session session;
    SYNOD_TRY_ASSIGN(const DeployedProject project, find_deployed_project(session, call));
    SYNOD_TRY_ASSIGN(const auto tasks,
                     running_containers(session, project, call.project.services.front(), index_));
    if (!process_.user.empty()) {
      const auto read = [&](const char* path) {
        const Captured file =
            capture_in(session, project.target, tasks.front(), {{"cat", path}, false, false, {}});
        return file.exit == 0 ? file.output : "";
      };
      SYNOD_TRY_ASSIGN(
          const containerizer::User user,
          containerizer::find_user(process_.user, read("/etc/passwd"), read("/etc/group")));
      options.user = fmt::format("{}:{}", user.uid, user.gid);
      for (const std::uint32_t group : user.groups) {
        options.user += fmt::format(":{}", group);
      }
      options.environment.emplace("HOME", user.home.empty() ? "/" : user.home);
    }
    return exec_in(session, project.target, tasks.front(), options);
  }

 private:
  ProcessFlags process_;
  std::int64_t index_ = 0;
};

class KillVerb final : public ComposeVerb {
 public:
  void add_flags(Flags& flags) override {
    flags.text("signal,-s=SIGNAL", &signal_, "kill: the signal to send");
  }

  // As under Docker, no restart policy revives a container that was killed so.
  Result<int> run(const ComposeCall& call) override {
    const auto number = mesos::signal_number(signal_);
    if (!number) {
      return Error{ErrorCode::invalid_argument, signal_ + " is not a signal"};
    }
    SYNOD_TRY(send(call, *number));
    ComposeCall again = call;
    again.warns_of_other_groups = false;
    return *number == ports::signal_kill ? stop_services(again) : exit_success;
  }

 private:
  // Unlike `stop` and `down`, Compose's `kill` reaches the containers of `run` too.
  static std::vector<DeployedService> with_one_offs(const DeployedProject& project,
                                                    const std::vector<std::string>& named) {
    const compose::Node& enabled = project.open.project.model["services"];
    std::vector<DeployedService> found = project.services;
    std::erase_if(found, [&](const DeployedService& one) {
      const std::string service = one.definition["labels"][compose::oneoff_label].is_null()
                                      ? one.service
                                      : one.service.substr(0, one.service.rfind("-run-"));
      return named.empty() ? !enabled.is_null() && enabled.find(service) == nullptr
                           : !std::ranges::contains(named, service) &&
                                 !std::ranges::contains(named, one.service);
    });
    return found;
  }

  static Status send(const ComposeCall& call, int number) {
    Session session;
    SYNOD_TRY_ASSIGN(const DeployedProject project, find_deployed_project(session, call));
    const ConversationOptions options{
        {containerizer::signal_command, std::to_string(number)}, false, false, {}};
    for (const DeployedService& one : with_one_offs(project, call.project.services)) {
      const auto running = [&] {
        return running_containers(session, project, one.service, 0).value_or({});
      };
      for (const std::string& task : running()) {
        const Captured sent = capture_in(session, project.target, task, options);
        // The container may end before its agent has answered.
        if (sent.exit != 0 && number != ports::signal_kill &&
            std::ranges::contains(running(), task)) {
          return Error{ErrorCode::io, one.service + ": " + std::string(text::trim(sent.output))};
        }
      }
    }
    return {};
  }

  std::string signal_ = "SIGKILL";
};

}  // namespace

std::unique_ptr<ComposeVerb> make_container_verb(std::string_view name) {
  if (name == "logs") {
    return std::make_unique<LogsVerb>();
  }
  if (name == "kill") {
    return std::make_unique<KillVerb>();
  }
  return name == "exec" ? std::make_unique<ExecVerb>() : nullptr;
}

}  // namespace synod::cli
