// `synod bind`: mounts a path that a task chose, unless it leads out of its root. Internal: agents
// and executors run it, with the arguments of orchestration/containerizer/confinement.h.
#include <unistd.h>

#include <cstdio>

#include "platform/machine/posix/mounts.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"

namespace synod::cli {

namespace {

constexpr std::size_t bind_words = 5;

Status bind_and_run(const std::vector<std::string>& arguments) {
  const machine::ConfinedPath path{arguments[2], arguments[3], arguments[0] != "trust-root",
                                   arguments[1] == "create"};
  const std::string& target = arguments[4];
  if (arguments.size() == bind_words) {
    return machine::bind_confined(path, target);  // in the caller's own mount namespace
  }
  SYNOD_TRY(machine::unshare_mounts());
  SYNOD_TRY(machine::bind_confined(path, target));
  SYNOD_TRY(machine::forbid_links(target));
  std::vector<char*> argv;
  for (std::size_t i = bind_words; i < arguments.size(); ++i) {
    argv.push_back(const_cast<char*>(arguments[i].c_str()));
  }
  argv.push_back(nullptr);
  ::execvp(argv[0], argv.data());
  return machine::last_error(std::string("start ") + argv[0]);
}

}  // namespace

// Not by Flags: no word of a task's may be read as a flag, or as file:///path.
int bind_main(const std::vector<std::string>& arguments) {
  if (arguments.size() < bind_words) {
    stdio::println(stderr, "synod bind: internal; started by the agent");
    return exit_usage;
  }
  const Status done = bind_and_run(arguments);
  if (!done) {
    stdio::println(stderr, "{}", done.error().message);
  }
  return done ? exit_success : exit_failed;
}

}  // namespace synod::cli
