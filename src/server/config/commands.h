// The subcommands of `synod`. Each lives in a file of its own, named after it, and is listed once
// in commands.cc. catalog.h describes them.
//
// Exit codes, for all of them: 0 success, 1 failed, 2 usage, 3 unreachable, 4 timed out. Those that
// run something and wait for it end as that did (128 and the number of a signal), and with 125
// where it could not be run or nobody knows how it ended, as docker does.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace synod::cli {

enum ExitCode : int {
  exit_success = 0,
  exit_failed = 1,
  exit_usage = 2,
  exit_unreachable = 3,
  exit_timed_out = 4,
  exit_not_run = 125,
  exit_interrupted = 130,  // as of a shell's command
};

// What stands after the subcommand's name. Returns the exit code of the process.
using CommandMain = int (*)(const std::vector<std::string>& arguments);

struct Command {
  std::string_view name;
  CommandMain main;
};

std::span<const Command> commands();
// By name or alias; nullptr if there is none.
CommandMain find_main(std::string_view name);
// Prints the nearest name; returns exit_usage.
int unknown_command(const std::string& name);

}  // namespace synod::cli
