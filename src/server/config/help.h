// The texts of `--help`, from the catalog and from the flags that a command declares.
#pragma once

#include <string>
#include <vector>

#include "server/config/catalog.h"

namespace synod::cli {

// A flag, or a positional argument.
struct FlagInfo {
  std::string name;        // "--output"; of a positional argument "FILE"
  std::string short_name;  // "-o", or empty
  std::string type;        // "DURATION", "text|json"; empty: it takes no value
  std::string help;
  std::string default_value;
  std::vector<std::string> verbs;  // those that it applies to; empty: all
  bool common = false;             // most commands have it
  bool ignored = false;            // accepted without effect; `help` says why
};

// The interface of one command, or of one of its verbs.
struct Usage {
  std::string name;
  std::string summary;
  const CommandInfo* command = nullptr;  // nullptr: an internal one
  const VerbInfo* verb = nullptr;
  std::vector<FlagInfo> arguments;
  std::vector<FlagInfo> flags;
  std::string footer;
};

// "synod token new [FLAGS] USER"
std::string synopsis(const Usage& usage);
std::string help_text(const Usage& usage);
// Of `synod --help`.
std::string overview_text();

}  // namespace synod::cli
