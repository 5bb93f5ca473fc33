// `synod dataplane`: DNS, virtual IPs and xDS for one agent's machine.
#include <cstdio>

#include "cli/config/commands.h"
#include "cli/config/flags.h"

namespace synod::cli {

int dataplane_main(const std::vector<std::string>& arguments) {
  Flags flags("dataplane",
              "serve DNS and virtual IPs on one machine (internal; started by agents)");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  std::fprintf(stderr, "synod dataplane: the agent still serves DNS and virtual IPs itself\n");
  return exit_usage;
}

}  // namespace synod::cli
