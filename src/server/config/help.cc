#include "server/config/help.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "platform/base/text/strings.h"
#include "server/config/typed.h"

namespace synod::cli {
namespace {

using HelpRows = std::vector<std::pair<std::string, std::string>>;

constexpr std::size_t help_width = 100;
constexpr std::size_t help_column_max = 34;

// The first line continues at `column`; further lines are indented to it.
std::string wrapped(const std::string& text, std::size_t column) {
  std::string out;
  std::size_t at = column;
  for (const std::string& word : split_words(text)) {
    if (at > column && at + 1 + word.size() > help_width) {
      out += "\n" + std::string(column, ' ');
      at = column;
    }
    out += (at > column ? " " : "") + word;
    at += (at > column ? 1 : 0) + word.size();
  }
  return out;
}

std::size_t description_column(const HelpRows& rows) {
  std::size_t column = 0;
  for (const auto& [left, right] : rows) {
    column = left.size() + 4 > help_column_max ? column : std::max(column, left.size() + 4);
  }
  return column == 0 ? help_column_max : column;
}

std::string help_section(std::string_view title, const HelpRows& rows, std::size_t column = 0) {
  column = column == 0 ? description_column(rows) : column;
  std::string text;
  for (const auto& [left, right] : rows) {
    const bool fits = left.size() + 4 <= column;
    text += "  " + left + (fits ? "" : "\n");
    text += std::string(fits ? column - left.size() - 2 : column, ' ');
    text += wrapped(right, column) + "\n";
  }
  return rows.empty() ? "" : "\n" + std::string(title) + ":\n" + text;
}

std::string comma_separated(const std::vector<std::string>& words) {
  return fmt::to_string(fmt::join(words, ", "));
}

template <typename Selects>
HelpRows flag_rows(const Usage& usage, Selects selects) {
  HelpRows rows;
  for (const FlagInfo& flag : usage.flags) {
    if (!selects(flag)) {
      continue;
    }
    const bool names_verbs = usage.verb == nullptr && !flag.verbs.empty();
    rows.emplace_back(
        (flag.short_name.empty() ? "    " : flag.short_name + ", ") + flag.name +
            (flag.type.empty() ? "" : " " + flag.type),
        (names_verbs ? comma_separated(flag.verbs) + ": " : "") + flag.help +
            (flag.default_value.empty() ? "" : " (default: " + flag.default_value + ")"));
  }
  return rows;
}

std::string examples_section(std::string_view examples) {
  std::string text = "\nExamples:\n  ";
  for (const char c : examples) {
    text += c == '\n' ? std::string("\n  ") : std::string(1, c);
  }
  return text + "\n";
}

std::string verbs_section(const CommandInfo& command) {
  HelpRows rows;
  for (const VerbInfo& verb : command.verbs) {
    rows.emplace_back(comma_separated(split_words(verb.names)) +
                          (verb.arguments.empty() ? "" : " ") + std::string(verb.arguments),
                      verb.summary);
  }
  return help_section("Verbs", rows);
}

}  // namespace

std::string synopsis(const Usage& usage) {
  const std::string head = "synod " + usage.name;
  const auto with = [](const std::string& text, std::string_view arguments) {
    return text + (arguments.empty() ? "" : " ") + std::string(arguments);
  };
  if (usage.verb != nullptr) {
    return with(head + " " + first_name(usage.verb->names) + " [FLAGS]", usage.verb->arguments);
  }
  if (usage.command == nullptr) {
    return head + " [FLAGS]";
  }
  if (usage.command->verbs.empty() || usage.arguments.empty()) {
    return with(head + " [FLAGS]", usage.command->arguments);
  }
  return head + (usage.command->default_verb.empty() ? " VERB" : " [VERB]") + " [FLAGS]";
}

std::string help_text(const Usage& usage) {
  std::string text = usage.summary + ".\n\nUsage: " + synopsis(usage) + "\n";
  text[0] = text::to_upper(text[0]);
  const CommandInfo* command = usage.command;
  const bool has_verbs = command != nullptr && !command->verbs.empty();
  if (command != nullptr) {
    const auto names = split_words(usage.verb != nullptr ? usage.verb->names : command->names);
    if (names.size() > 1) {
      text += "Aliases: " + comma_separated({names.begin() + 1, names.end()}) + "\n";
    }
    text += usage.verb == nullptr ? verbs_section(*command) : "";
    text += examples_section(usage.verb != nullptr ? usage.verb->example : command->example);
  }
  HelpRows arguments;
  for (const FlagInfo& argument : usage.arguments) {
    arguments.emplace_back(argument.name, argument.help);
  }
  text += has_verbs ? "" : help_section("Arguments", arguments);
  text += help_section("Flags",
                       flag_rows(usage, [](const FlagInfo& f) { return !f.common && !f.ignored; }));
  text +=
      help_section("Common flags", flag_rows(usage, [](const FlagInfo& f) { return f.common; }));
  text += help_section("Accepted without effect",
                       flag_rows(usage, [](const FlagInfo& f) { return f.ignored; }));
  text += usage.footer.empty() ? "" : "\n" + usage.footer + "\n";
  if (has_verbs && usage.verb == nullptr) {
    text += "\nRun `synod " + usage.name + " VERB --help` for the flags and examples of a verb.\n";
  }
  return text;
}

std::string overview_text() {
  constexpr std::size_t column = 22;
  std::string text = "synod " SYNOD_VERSION
                     ": a workload orchestrator and ZooKeeper-compatible coordination service\n\n"
                     "Usage: synod COMMAND [FLAGS] [ARGUMENTS]\n";
  for (const CommandGroup& group : command_groups()) {
    HelpRows rows;
    for (const CommandInfo& command : group.commands) {
      std::vector<std::string> names = split_words(command.names);
      names.resize(std::min<std::size_t>(names.size(), 2));
      rows.emplace_back(comma_separated(names), command.summary);
    }
    text += help_section(group.title, rows, column);
  }
  return text + as_typed("\nRun `synod COMMAND --help` for its flags and examples.\n");
}

}  // namespace synod::cli
