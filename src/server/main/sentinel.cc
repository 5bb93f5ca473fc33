// `synod sentinel`: started by a master, reads its order from standard input
// (docs/formats/sentinel.md) and closes the master's session when that pipe ends.
#include "coordination/election/sentinel.h"

#include <csignal>

#include "platform/machine/machine.h"
#include "server/config/commands.h"
#include "server/config/flags.h"

namespace synod::cli {

int sentinel_main(const std::vector<std::string>& arguments) {
  std::string log;
  Flags flags("sentinel", "close a crashed master's session (internal; started by masters)");
  flags.text("log=FILE", &log, "log file (default: standard error)");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  machine::Machine machine({.log_path = log});
  int code = exit_failed;
  election::Sentinel sentinel(machine.main_lane(), machine.network(),
                              machine.stream_of_descriptor(0), [&](int how) {
                                code = how;
                                machine.stop();
                              });
  // A signal meant for the master's group must not end its sentinel before its time: the pipe does.
  machine.on_signal(SIGINT, [] {});
  machine.on_signal(SIGHUP, [] {});
  machine.on_signal(SIGTERM, [&] { sentinel.hurry(); });
  machine.run();
  return code;
}

}  // namespace synod::cli
