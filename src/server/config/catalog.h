// What `synod` says about its commands: names, aliases, verbs, summaries and examples. The help,
// the shell completion, the manual page and docs/cli.md are made from this table and from the flags
// that each command declares.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace synod::cli {

// `new` in `synod token new NAME`.
struct VerbInfo {
  std::string_view names;      // separated by spaces; the code sees the first, the rest are aliases
  std::string_view arguments;  // "PATH [DATA]", "NAME...": checked by Flags::parse
  std::string_view summary;
  std::string_view example;  // one command a line
};

struct CommandInfo {
  std::string_view names;  // as of a verb
  std::string_view arguments;
  std::string_view summary;
  std::string_view example;
  std::span<const VerbInfo> verbs = {};
  // The verb that is meant when none is given. The code sees no verb then, even if it was typed.
  std::string_view default_verb = {};
};

struct CommandGroup {
  std::string_view title;
  std::span<const CommandInfo> commands;
};

std::span<const CommandGroup> command_groups();

// By name or alias; nullptr if there is none. Internal commands are not listed.
const CommandInfo* find_command(std::string_view name);
const VerbInfo* find_verb(const CommandInfo& command, std::string_view name);

// "kill delete" -> {"kill", "delete"}.
std::vector<std::string> split_words(std::string_view text);
// "kill delete" -> "kill".
std::string first_name(std::string_view names);

}  // namespace synod::cli
