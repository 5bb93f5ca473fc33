// `synod exchange-paths A B`: swaps two directories in one step, as mv(1) can only since 9.5.
// Internal: agent/io/commit_volume.sh runs it.
#include <cstdio>

#include "platform/machine/durable_files.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"

namespace synod::cli {

int exchange_paths_main(const std::vector<std::string>& arguments) {
  if (arguments.size() != 2) {
    stdio::println(stderr, "synod exchange-paths: internal; started by the agent");
    return exit_usage;
  }
  const Status done = machine::exchange_paths(arguments[0], arguments[1]);
  if (!done) {
    stdio::println(stderr, "{}", done.error().message);
  }
  return done ? exit_success : exit_failed;
}

}  // namespace synod::cli
