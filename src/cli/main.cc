// `synod SUBCOMMAND ...`: finds the subcommand and hands over.
#include <algorithm>
#include <csignal>
#include <string>
#include <vector>

#include "cli/client/json_summary.h"
#include "server/config/catalog.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/typed.h"

int main(int argc, char** argv) {
  namespace cli = synod::cli;
  // A peer that goes away is an error of the write, never a death of ours.
  std::signal(SIGPIPE, SIG_IGN);
  const std::vector<std::string> arguments(argv + std::min(argc, 1), argv + argc);
  cli::set_typed_name(argc > 0 ? argv[0] : "");
  if (arguments.empty() || arguments[0] == "--help" || arguments[0] == "-h") {
    cli::find_main("help")({});
    return arguments.empty() ? cli::exit_usage : cli::exit_success;
  }
  const std::string name = arguments[0] == "--version" ? "version" : arguments[0];
  const cli::CommandMain command = cli::find_main(name);
  if (command == nullptr) {
    return cli::unknown_command(name);
  }
  cli::set_typed_command(name);
  if (cli::find_command(name) != nullptr) {  // internal commands speak to programs
    cli::escape_standard_streams();
  }
  return cli::print_summary(command({arguments.begin() + 1, arguments.end()}));
}
