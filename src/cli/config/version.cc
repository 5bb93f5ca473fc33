// `synod version`.
#include <cstdio>

#include "cli/config/commands.h"
#include "cli/config/flags.h"

namespace synod::cli {

int version_main(const std::vector<std::string>& arguments) {
  Flags flags("version");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  std::printf("synod %s\n", SYNOD_VERSION);
  return exit_success;
}

}  // namespace synod::cli
