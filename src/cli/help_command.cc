// `synod help`: the list of commands, the help of one, or all of it as JSON, from which the manual
// page and docs/cli.md are generated.
#include <cstdio>

#include "cli/equivalents.h"
#include "platform/base/nearest.h"
#include "platform/json/value.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/help.h"
#include "server/config/typed.h"

namespace synod::cli {
namespace {

json::Value strings_to_json(const std::vector<std::string>& strings) {
  return json::Value::Array(strings.begin(), strings.end());
}

json::Value flags_to_json(const std::vector<FlagInfo>& flags) {
  json::Value all = json::Value::array();
  for (const FlagInfo& flag : flags) {
    all.push(json::Value::object({{"name", flag.name},
                                  {"short", flag.short_name},
                                  {"type", flag.type},
                                  {"help", flag.help},
                                  {"default", flag.default_value},
                                  {"verbs", strings_to_json(flag.verbs)},
                                  {"common", flag.common},
                                  {"ignored", flag.ignored}}));
  }
  return all;
}

template <typename Info>
json::Value usage_to_json(const Info& info, const Usage& usage) {
  return json::Value::object({{"names", strings_to_json(split_words(info.names))},
                              {"summary", info.summary},
                              {"usage", synopsis(usage)},
                              {"example", info.example},
                              {"flags", flags_to_json(usage.flags)}});
}

json::Value command_to_json(const CommandInfo& command) {
  const CommandMain main = find_main(first_name(command.names));
  const Usage usage = usage_of(main);
  json::Value verbs = json::Value::array();
  for (const VerbInfo& verb : command.verbs) {
    verbs.push(usage_to_json(verb, usage_of(main, first_name(verb.names))));
  }
  return usage_to_json(command, usage)
      .set("arguments", command.verbs.empty() ? flags_to_json(usage.arguments) : flags_to_json({}))
      .set("verbs", verbs)
      .set("footer", usage.footer);
}

json::Value catalog_to_json() {
  json::Value groups = json::Value::array();
  for (const CommandGroup& group : command_groups()) {
    json::Value commands = json::Value::array();
    for (const CommandInfo& command : group.commands) {
      commands.push(command_to_json(command));
    }
    groups.push(json::Value::object({{"title", group.title}, {"commands", commands}}));
  }
  return json::Value::object({{"version", SYNOD_VERSION}, {"groups", groups}});
}

}  // namespace

int unknown_command(const std::string& name) {
  std::vector<std::string> names;
  for (const CommandGroup& group : command_groups()) {
    for (const CommandInfo& command : group.commands) {
      const std::vector<std::string> its = split_words(command.names);
      names.append_range(its);
    }
  }
  const std::string equivalent(equivalent_of(name));
  const auto suggestion = equivalent.empty() ? nearest(name, names) : std::nullopt;
  const std::string hint = suggestion ? "; did you mean \"" + *suggestion + "\"?" : "";
  stdio::println(stderr, "synod: unknown command \"{}\"{}\ntry: {}", name, hint,
                 as_typed(equivalent.empty() ? "synod help" : equivalent));
  return exit_usage;
}

int help_main(const std::vector<std::string>& arguments) {
  std::string output = "text";
  std::vector<std::string> words;
  Flags flags("help");
  flags.text("output=text|json", &output, "json describes all commands, for tools");
  flags.rest("COMMAND", &words, "a command, and optionally one of its verbs");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (output != "text" && (output != "json" || !words.empty())) {
    stdio::println(stderr, "synod help: --output is text, or json without a command");
    return exit_usage;
  }
  if (words.empty()) {
    const std::string text =
        output == "json" ? json::to_pretty_string(catalog_to_json()) + "\n" : overview_text();
    stdio::print("{}", text);
    return exit_success;
  }
  const CommandMain main = find_main(words.front());
  if (main == nullptr) {
    return unknown_command(words.front());
  }
  // Anything but a verb must not reach the command: `synod help run true` runs nothing.
  const CommandInfo* command = find_command(words.front());
  const bool has_verb =
      words.size() > 1 && command != nullptr && find_verb(*command, words[1]) != nullptr;
  return has_verb ? main({words[1], "--help"}) : main({"--help"});
}

}  // namespace synod::cli
