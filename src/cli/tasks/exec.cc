// `synod exec` and `synod attach`: a command beside a task, and what a task writes.
#include "cli/tasks/exec.h"

#include <unistd.h>

#include <cstdio>

#include "cli/client/named.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

using Json = json::Value;

// Without a token or a certificate, a master accepts these requests from its own machine only.
int refused_to_strangers(const Session& session, const std::string& command, const Error& error,
                         const ClusterView& view) {
  const bool anonymous = session.proof().token.empty() && !session.proof().by_certificate;
  const std::string leader = view.master_leader();
  return fail(command, error,
              error.code == ErrorCode::permission_denied && anonymous
                  ? "ssh " + leader.substr(0, leader.rfind(':')) + " synod " + command + " ..."
                  : "");
}

}  // namespace

int exec_in(Session& session, const Target& target, const std::string& task_name,
            const ConversationOptions& options) {
  // Every other code is the command's.
  const auto not_run = [](int /*told*/) { return static_cast<int>(exit_not_run); };
  const auto task = find_any_task(session, target, task_name);
  if (!task) {
    return not_run(fail("exec", task.error(), "synod ps"));
  }
  const auto agent = TaskAgent::reach(session, target, *task);
  if (!agent) {
    return not_run(fail("exec", agent.error()));
  }
  const auto container = agent->container();
  if (!container) {
    return not_run(fail("exec", container.error(), "synod ps"));
  }
  std::optional<Result<int>> code;
  {
    Conversation conversation(session, *agent, *container);
    code = conversation.run(options);
  }  // the terminal is as it was
  if (code->has_value()) {
    return **code;
  }
  if (session.interrupted()) {
    return exit_interrupted;
  }
  if (code->error().code == ErrorCode::invalid_argument) {
    constexpr int not_started = 127;  // as of a shell's command
    fail("exec", code->error());
    return not_started;
  }
  const auto view = read_cluster_view(session, target);
  return not_run(view ? refused_to_strangers(session, "exec", code->error(), *view)
                      : fail("exec", code->error()));
}

int exec_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  ConversationOptions wishes;
  std::vector<std::string> words;
  Flags flags("exec");
  add_target_flags(flags, &options);
  flags.toggle("interactive,-i", &wishes.interactive, "pass standard input to the command");
  flags.toggle("tty,-t", &wishes.terminal, "allocate a terminal, for shells and editors");
  flags.command_line(
      "TASK", &words,
      "an app, web.1, a task ID or a prefix of one; then the command and its arguments");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (words.size() > 1 && words[1] == "--") {
    words.erase(words.begin() + 1);
  }
  if (words.size() < 2) {
    return fail("exec", Error{ErrorCode::invalid_argument, "expected a task and a command"},
                "synod exec -it web.1 -- sh");
  }
  if (wishes.terminal && wishes.interactive && !machine::Console::is_terminal(STDIN_FILENO)) {
    return fail("exec", Error{ErrorCode::invalid_argument,
                              "-t needs a terminal as standard input; leave it out"});
  }
  Session session;
  const auto target = find_target_of(session, options, words, 1);
  if (!target) {
    return fail("exec", target.error());
  }
  wishes.command.assign(words.begin() + 1, words.end());
  return exec_in(session, *target, words.front(), wishes);
}

int attach_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::vector<std::string> names;
  Flags flags("attach");
  add_target_flags(flags, &options);
  flags.rest("TASK", &names, "web.1, a task ID or a prefix of one");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (names.size() != 1) {
    return fail("attach", Error{ErrorCode::invalid_argument, "expected one task"}, "synod ps");
  }
  Session session;
  const auto target = find_target_of(session, options, names);
  if (!target) {
    return fail("attach", target.error());
  }
  const auto task = find_task(session, *target, names.front(), Living::only);
  if (!task) {
    return fail("attach", task.error(), "synod ps");
  }
  const auto agent = TaskAgent::reach(session, *target, *task);
  const auto container = agent ? agent->container() : Result<std::string>(agent.error());
  if (!container) {
    return fail("attach", container.error());
  }
  Conversation conversation(session, *agent, *container);
  const auto code = conversation.listen();
  if (!code) {
    const auto view = read_cluster_view(session, *target);
    return view ? refused_to_strangers(session, "attach", code.error(), *view)
                : fail("attach", code.error());
  }
  if (!*code) {
    stdio::println(stderr, "\n {} keeps running", std::string((*task)["name"].as_string()));
    return exit_success;
  }
  return **code;
}

}  // namespace synod::cli
