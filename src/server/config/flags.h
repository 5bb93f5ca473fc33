// Flags of a subcommand: `--name=value` or `--name value`, as Mesos and every other tool have them.
//
// CLI11 does the parsing, hidden in flags.cc. Unknown flags are errors that name the nearest known
// one; `--help` prints the list. Flags of Mesos that mean nothing here are accepted with one
// warning. For a value `file:///path` stands what that file holds, as in Mesos.
//
// A flag's `name` may add a short form and the type of its value: "nodes,-n=N", "to=DIR",
// "stream=stdout|stderr". `--output` always has `-o`. A `help` that begins with verbs, as in
// "set, back: ...", is shown for these verbs only.
//
// Memory  Targets are borrowed and must outlive parse(). A target keeps its value if its flag is
//         absent: that value is the default, and `--help` shows it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "platform/base/instant.h"
#include "platform/base/log.h"
#include "platform/base/result.h"
#include "server/config/commands.h"

namespace synod::cli {

class Flags {
 public:
  // `summary`: of an internal command. Those of the others are in the catalog.
  explicit Flags(const std::string& command, const std::string& summary = "");
  ~Flags();
  Flags(const Flags&) = delete;
  Flags& operator=(const Flags&) = delete;

  void text(const std::string& name, std::string* target, const std::string& help);
  // The name of a file: for file:///path it stands itself, not what that file holds.
  void path(const std::string& name, std::string* target, const std::string& help);
  void number(const std::string& name, std::int64_t* target, const std::string& help);
  // Present or absent, or `--name=true|false`.
  void toggle(const std::string& name, bool* target, const std::string& help);
  // May be given several times.
  void list(const std::string& name, std::vector<std::string>* target, const std::string& help);
  // As Mesos writes them: 500ms, 10secs, 1mins, 2hrs, 3days, 1weeks; also 10s, 1m, 2h, 3d.
  void duration(const std::string& name, Duration* target, const std::string& help);
  // Accepted without effect; `why` is printed once as a warning if it is given.
  void without_meaning(const std::string& name, const std::string& why);
  // While set, new flags are listed in the help as common to most commands.
  void set_common(bool common);
  // Arguments that are not flags, among flags or after `--`. Of a command with verbs, parse()
  // checks them against the catalog (verbs.h).
  void rest(const std::string& name, std::vector<std::string>* target, const std::string& help);
  // The same, but from the first one on everything is taken as it is: a command with its own flags.
  void command_line(const std::string& name, std::vector<std::string>* target,
                    const std::string& help);

  // Flags that are absent are looked for in the environment, as MESOS_WORK_DIR if `prefix` is
  // MESOS_. Empty variables count as absent, others that begin so are ignored. Of several prefixes
  // the first counts most.
  void environment_prefix(const std::string& prefix);
  // Printed at the end of `--help`.
  void footer(const std::string& text);

  // nullopt: go on. Otherwise the exit code (0 after --help, 2 after an error told on stderr).
  [[nodiscard]] std::optional<int> parse(const std::vector<std::string>& arguments);

  // After parse(): each flag that was given, with its value, wherever that came from.
  const std::map<std::string, std::string>& given() const;
  // `message` with the variable's name in place of each --flag that the environment gave.
  std::string as_given(const std::string& message) const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

struct Usage;
// What a command, or one of its verbs, declares. Nothing is run or printed.
Usage usage_of(CommandMain main, const std::string& verb = "");

// The text form of Flags::duration. invalid_argument otherwise.
Result<Duration> parse_duration(const std::string& text);

// "128", "512MB", "2GB", "1.5g" -> MiB. A unit is a power of 1024, as in Mesos. invalid_argument
// otherwise.
Result<double> parse_mebibytes(const std::string& text);

// What --logging_level names: DEBUG, INFO, WARNING or ERROR; anything else is INFO.
LogLevel log_level_of(const std::string& name);

}  // namespace synod::cli
