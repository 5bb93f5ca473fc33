// `synod debug`: a container of another image, in the namespaces of a task.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "cli/client/named.h"
#include "cli/tasks/exec.h"
#include "orchestration/containerizer/session.h"
#include "server/calls/rights_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

// The session would pull it too, but must begin within seconds.
Status pull_beside(Session& session, const Target& target, const json::Value& task,
                   const std::string& image) {
  const std::string_view name = task["name"].as_string();
  const std::string path =
      fmt::format("/synod/v1/agents/{}/synod/v1/pulls?group={}&", task["agent_id"].as_string(),
                  http::percent_encode(name.substr(0, name.rfind('.'))));
  auto pull = ask_rights(session, target, "POST", path + "image=" + http::percent_encode(image));
  for (int round = 0; pull && (*pull)["state"].as_string() == "pulling"; ++round) {
    if (round == 5) {
      stdio::println(stderr, " pulling {}", image);
    }
    if (!session.wait(Duration::millis(200))) {
      return Error{ErrorCode::closed, "interrupted"};
    }
    pull =
        ask_rights(session, target, "GET", fmt::format("{}id={}", path, (*pull)["id"].as_string()));
  }
  // Any other error is the session's to report.
  return pull && (*pull)["state"].as_string() == "failed"
             ? Error{ErrorCode::not_found, std::string((*pull)["message"].as_string())}
             : Status();
}

}  // namespace

int debug_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  ConversationOptions conversation;
  std::string image = "busybox";
  std::vector<std::string> words;
  Flags flags("debug");
  add_target_flags(flags, &options);
  flags.text("image=IMAGE", &image, "the image with the tools");
  flags.toggle("interactive,-i", &conversation.interactive, "pass standard input to the command");
  flags.toggle("tty,-t", &conversation.terminal, "allocate a terminal");
  flags.rest("TASK", &words, "an app, web.1 or a task ID; without a command, a shell is opened");
  const auto dashes = std::ranges::find(arguments, "--");
  if (const auto exit = flags.parse({arguments.begin(), dashes})) {
    return *exit;
  }
  if (words.size() != 1) {
    return fail("debug",
                {ErrorCode::invalid_argument, "expected one task, and a command only after --"},
                "synod debug web.1 -- ps");
  }
  conversation.command = {containerizer::debug_command, image};
  if (arguments.end() - dashes > 1) {
    conversation.command.insert(conversation.command.end(), dashes + 1, arguments.end());
  } else {
    conversation.command.emplace_back("sh");
    conversation.interactive = true;
    conversation.terminal = machine::Console::is_terminal(STDIN_FILENO);
  }
  Session session;
  const auto target = find_target_of(session, options, words);
  const auto task = target ? find_any_task(session, *target, words[0]) : target.error();
  if (const Status pulled = task ? pull_beside(session, *target, *task, image) : task.error();
      !pulled) {
    // An app in a crash loop has no task to enter.
    fail("debug", pulled.error(), target && !task ? "synod run -it --like APP -- sh" : "");
    return exit_not_run;
  }
  return exec_in(session, *target, std::string((*task)["id"].as_string()), conversation);
}

}  // namespace synod::cli
