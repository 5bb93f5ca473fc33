// `synod version`.

#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {

int version_main(const std::vector<std::string>& arguments) {
  Flags flags("version");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  stdio::println("synod {}", SYNOD_VERSION);
  return exit_success;
}

}  // namespace synod::cli
