// `synod cp`: files to and from a running task.
#include "cli/client/json_summary.h"
#include "cli/client/named.h"
#include "cli/client/task_agent.h"
#include "cli/compose/copy_verb.h"
#include "server/config/commands.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

bool names_path_in_task(const std::string& word) {
  return word.contains(':') && !word.starts_with('.');
}

// The copy opens sessions of its own.
Result<std::string> id_of_running_task(const TargetOptions& options, std::string name) {
  Session session;
  SYNOD_TRY_ASSIGN(const Target target, find_target_of(session, options, {&name, 1}));
  SYNOD_TRY_ASSIGN(const json::Value task, find_task(session, target, name, Living::only));
  return std::string(task["id"].as_string());
}

}  // namespace

int cp_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::vector<std::string> words;
  Flags flags("cp");
  add_target_flags(flags, &options);
  flags.rest("SOURCE", &words,
             "and the destination: TASK:PATH and a local path, or - for a tar stream");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (words.size() != 2 || names_path_in_task(words[0]) == names_path_in_task(words[1])) {
    return fail("cp", {ErrorCode::invalid_argument, "expected one TASK:PATH and one local path"},
                "synod cp ./app.conf web.1:/tmp/");
  }
  if (words[1] != "-") {
    summarize_as(options.output);
  }
  const bool uploads = names_path_in_task(words[1]);
  std::string& remote = words[uploads ? 1 : 0];
  const auto task = id_of_running_task(options, remote.substr(0, remote.find(':')));
  remote.erase(0, remote.find(':') + 1);
  remote = remote.empty() ? "." : remote;
  const Status copied =
      task ? copy_with_task(options, *task, uploads, words[0], words[1]) : task.error();
  return copied ? exit_success : fail("cp", copied.error());
}

}  // namespace synod::cli
