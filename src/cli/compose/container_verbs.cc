// `synod compose logs` and `exec`.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "cli/client/services_client.h"
#include "cli/compose/verb.h"
#include "cli/tasks/exec.h"
#include "cli/tasks/logs_command.h"
#include "orchestration/compose/scalars.h"

namespace synod::cli {
namespace {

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

class LogsVerb final : public ComposeVerb {
 public:
  void add_flags(Flags& flags) override {
    flags.toggle("follow,-f", &follows_, "logs: stream new lines");
    flags.text("tail,-n=N|all", &tail_,
               "logs: only the last N lines of each stream of each container");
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
    flags.list("env,-e=NAME=VALUE", &variables_, "exec: set an environment variable");
    flags.number("index", &index_,
                 "exec: which container of the service; 0 is the first that runs");
    flags.toggle("no-tty,-T", &no_terminal_, "exec: allocate no terminal");
    flags.toggle("tty,-t", &terminal_, "exec: allocate a terminal, if input and output are one");
    flags.toggle("interactive,-i", &interactive_, "exec: pass standard input to the command");
  }

  Result<int> run(const ComposeCall& call) override {
    if (call.command.empty()) {
      return Error{ErrorCode::invalid_argument, "exec needs a service and a command"};
    }
    ConversationOptions options;
    options.command = call.command;
    options.interactive = interactive_;
    options.terminal = terminal_ && !no_terminal_ && machine::Console::is_terminal(STDIN_FILENO) &&
                       machine::Console::is_terminal(STDOUT_FILENO);
    const auto own = own_environment();
    for (const std::string& variable : variables_) {
      if (const std::size_t equals = variable.find('='); equals != std::string::npos) {
        options.environment[variable.substr(0, equals)] = variable.substr(equals + 1);
      } else if (own.contains(variable)) {
        options.environment[variable] = own.at(variable);
      }
    }
    Session session;
    SYNOD_TRY_ASSIGN(const DeployedProject project, find_deployed_project(session, call));
    for (const DeployedService& one : project.chosen(call.project.services)) {
      SYNOD_TRY_ASSIGN(const json::Value app, find_app(session, project.target, one.app));
      for (const json::Value& instance : app["tasks"].items()) {
        if (instance["phase"].as_string() == "running" &&
            (index_ == 0 ||
             instance["name"].as_string() == fmt::format("{}.{}", one.app, index_))) {
          return exec_in(session, project.target, std::string(instance["task_id"].as_string()),
                         options);
        }
      }
    }
    return Error{ErrorCode::not_found,
                 fmt::format("service \"{}\" is not running{}", call.project.services.front(),
                             index_ == 0 ? "" : fmt::format(" container #{}", index_))};
  }

 private:
  std::vector<std::string> variables_;
  std::int64_t index_ = 0;
  bool no_terminal_ = false;
  bool terminal_ = true;
  bool interactive_ = true;
};

}  // namespace

int follow_service_logs(Session& session, const Target& target,
                        const std::vector<DeployedService>& services, bool with_prefix) {
  MergedLogs logs = logs_of_services(services, with_prefix);
  logs.follow = true;
  return print_merged_logs(session, target, logs);
}

std::unique_ptr<ComposeVerb> make_container_verb(std::string_view name) {
  if (name == "logs") {
    return std::make_unique<LogsVerb>();
  }
  return name == "exec" ? std::make_unique<ExecVerb>() : nullptr;
}

}  // namespace synod::cli
