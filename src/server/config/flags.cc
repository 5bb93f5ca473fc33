#include "server/config/flags.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <ranges>

#include "platform/base/check.h"
#include "platform/base/nearest.h"
#include "platform/base/saved_text.h"
#include "platform/base/text/duration.h"
#include "platform/base/text/strings.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/help.h"
#include "server/config/typed.h"
#include "server/config/verbs.h"

namespace synod::cli {
namespace {

constexpr std::string_view file_scheme = "file://";

// What the file of "file:///path" holds, as people save it: nothing but the value counts.
std::string value_in_file(const std::string& flag, const std::string& value) {
  const std::string path = value.substr(file_scheme.size());
  const auto content = read_content(path);
  if (!content) {
    throw CLI::ValidationError(flag, content.error().message);
  }
  std::string text = to_utf8(*content);
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  return text;
}

std::string invalid_value(const FlagInfo& flag, const std::string& value) {
  const std::string expected = flag.type.empty()         ? "true or false"
                               : flag.type == "N"        ? "a whole number"
                               : flag.type == "DURATION" ? "a duration such as 500ms, 10s or 2h"
                                                         : flag.type;
  return "invalid value \"" + value + "\": expected " + expected;
}

// A help that begins with "set, back: " declares a flag of these verbs.
void split_off_verbs(const CommandInfo& command, FlagInfo* flag) {
  const std::size_t colon = flag->help.find(": ");
  if (colon == std::string::npos) {
    return;
  }
  std::vector<std::string> verbs;
  for (const std::string& word : split_words(std::string_view(flag->help).substr(0, colon))) {
    const VerbInfo* verb = find_verb(command, word.substr(0, word.find(',')));
    if (verb == nullptr) {
      return;
    }
    verbs.push_back(first_name(verb->names));
  }
  flag->verbs = std::move(verbs);
  flag->help.erase(0, colon + 2);
}

// Set while usage_of() runs a command: --help then stores its Usage here and prints nothing.
thread_local Usage* requested_usage = nullptr;

}  // namespace

struct Flags::Impl {
  Impl(const std::string& name, const std::string& summary) : app("", "synod " + name) {
    usage.name = name;
    usage.command = find_command(name);
    usage.summary = usage.command != nullptr ? std::string(usage.command->summary) : summary;
    app.set_help_flag("-h,--help");
    app.allow_extras(false);
  }

  using Take = std::function<bool(const std::string&)>;
  struct Known {
    std::string name;  // without dashes
    CLI::Option* option;
    Take take;
  };

  // Records the flag for the help. `spec`: "name", "name,-n", "name=TYPE" or "name,-n=TYPE".
  FlagInfo& declare(const std::string& spec, const std::string& type, const std::string& help) {
    const std::size_t equals = spec.find('=');
    const std::string names = spec.substr(0, equals);
    const std::size_t comma = names.find(',');
    FlagInfo& flag = usage.flags.emplace_back();
    flag.name = "--" + names.substr(0, comma);
    flag.short_name = comma == std::string::npos ? "" : names.substr(comma + 1);
    flag.type = equals == std::string::npos ? type : spec.substr(equals + 1);
    if (flag.name == "--output") {
      flag.short_name = "-o";
    }
    flag.help = help;
    flag.common = declares_common;
    if (usage.command != nullptr) {
      split_off_verbs(*usage.command, &flag);
    }
    return flag;
  }

  static std::string spellings(const FlagInfo& flag) {
    return flag.name + (flag.short_name.empty() ? "" : "," + flag.short_name);
  }

  CLI::Option* add(const FlagInfo& flag, const Take& take) {
    CLI::Option* option = app.add_option_function<std::string>(
        spellings(flag), [take, flag](const std::string& value) {
          if (!take(value)) {
            throw CLI::ValidationError(flag.name, invalid_value(flag, value));
          }
        });
    known.push_back({flag.name.substr(2), option, take});
    return option;
  }

  // For file:///path the flag takes what that file holds.
  CLI::Option* add_with_files(const FlagInfo& flag, const Take& take) {
    return add(flag, [take, name = flag.name](const std::string& value) {
      return take(value.starts_with(file_scheme) ? value_in_file(name, value) : value);
    });
  }

  // After --help: narrowed to the verb, if one was typed.
  Usage asked_for() const {
    Usage narrowed = usage;
    if (usage.command != nullptr && positional != nullptr && !positional->results().empty()) {
      narrowed.verb = find_verb(*usage.command, positional->results().front());
    }
    if (narrowed.verb != nullptr) {
      narrowed.summary = narrowed.verb->summary;
      std::erase_if(narrowed.flags, [name = first_name(narrowed.verb->names)](const FlagInfo& f) {
        return !f.verbs.empty() && !std::ranges::contains(f.verbs, name);
      });
    }
    return narrowed;
  }

  int reject(const std::string& message, const std::string& advice) const {
    stdio::println(stderr, "synod {}: {}\ntry: {}", typed_command(usage.name), message,
                   as_typed(advice));
    return exit_usage;
  }

  // CLI11 takes any positive number for true.
  static void reject_counted_switch(const Known& flag, const std::string& value) {
    if (flag.option->get_expected_max() == 0 && !value.empty() && value != "0" && value != "1" &&
        value.find_first_not_of("0123456789") == std::string::npos) {
      throw CLI::ValidationError("--" + flag.name + " is a switch and takes no count");
    }
  }

  // After the command line, which counts more.
  void take_environment() {
    for (std::size_t i = 0; i < known.size(); ++i) {
      const Known& flag = known[i];
      if (flag.option->count() > 0) {
        const std::vector<std::string>& values = flag.option->results();
        given[flag.name] = values.empty() ? "" : values.back();
        reject_counted_switch(flag, given[flag.name]);
        continue;
      }
      for (const std::string& prefix : prefixes) {
        const std::string variable = prefix + in_capitals(flag.name);
        const char* value = std::getenv(variable.c_str());
        if (value == nullptr || *value == '\0') {
          continue;
        }
        variables["--" + flag.name] = variable;
        given[flag.name] = value;
        if (!flag.take(value)) {
          throw CLI::ValidationError(variable, invalid_value(usage.flags[i], value));
        }
        break;
      }
    }
  }

  static std::string in_capitals(std::string name) {
    std::replace(name.begin(), name.end(), '-', '_');
    return text::to_upper(name);
  }

  CLI::App app;
  Usage usage;
  bool declares_common = false;
  std::vector<Known> known;  // in the order of usage.flags
  CLI::Option* positional = nullptr;
  std::vector<std::string>* words = nullptr;  // the target of `positional`
  std::vector<std::string> prefixes;
  std::map<std::string, std::string> given;
  std::map<std::string, std::string> variables;  // by --flag, of those that the environment gave
};

Flags::Flags(const std::string& command, const std::string& summary)
    : impl_(std::make_unique<Impl>(command, summary)) {}
Flags::~Flags() = default;

void Flags::text(const std::string& name, std::string* target, const std::string& help) {
  FlagInfo& flag = impl_->declare(name, "TEXT", help);
  flag.default_value = *target;
  impl_->add_with_files(flag, [target](const std::string& value) {
    *target = value;
    return true;
  });
}

void Flags::path(const std::string& name, std::string* target, const std::string& help) {
  impl_->add(impl_->declare(name, "FILE", help), [target](const std::string& value) {
    *target = value.substr(value.starts_with(file_scheme) ? file_scheme.size() : 0);
    return true;
  });
}

void Flags::number(const std::string& name, std::int64_t* target, const std::string& help) {
  FlagInfo& flag = impl_->declare(name, "N", help);
  flag.default_value = std::to_string(*target);
  impl_->add_with_files(flag, [target](const std::string& value) {
    const char* last = value.data() + value.size();
    const auto [end, error] = std::from_chars(value.data(), last, *target);
    return error == std::errc() && end == last;
  });
}

void Flags::toggle(const std::string& name, bool* target, const std::string& help) {
  FlagInfo& flag = impl_->declare(name, "", help);
  flag.default_value = *target ? "true" : "";
  CLI::Option* option = impl_->app.add_flag(Impl::spellings(flag), *target);
  impl_->known.push_back({flag.name.substr(2), option, [target](const std::string& value) {
                            *target = value == "true" || value == "1";
                            return *target || value == "false" || value == "0";
                          }});
}

void Flags::list(const std::string& name, std::vector<std::string>* target,
                 const std::string& help) {
  const Impl::Take take = [target](const std::string& value) {
    target->push_back(value);
    return true;
  };
  impl_->add_with_files(impl_->declare(name, "TEXT", help), take)->trigger_on_parse();
}

void Flags::duration(const std::string& name, Duration* target, const std::string& help) {
  FlagInfo& flag = impl_->declare(name, "DURATION", help);
  flag.default_value = target->nanos() % 1'000'000'000 == 0
                           ? std::to_string(target->seconds()) + "s"
                           : std::to_string(target->millis()) + "ms";
  impl_->add_with_files(flag, [target](const std::string& value) {
    const Result<Duration> parsed = parse_duration(value);
    if (parsed) {
      *target = *parsed;
    }
    return parsed.has_value();
  });
}

void Flags::without_meaning(const std::string& name, const std::string& why) {
  FlagInfo& flag = impl_->declare(name, "TEXT", why);
  flag.ignored = true;
  const Impl::Take take = [this, name = flag.name, why](const std::string&) {
    stdio::println(stderr, "warning: {} has no effect here: {}", as_given(name), why);
    return true;
  };
  impl_->add_with_files(flag, take)->expected(0, 1);
}

void Flags::set_common(bool common) { impl_->declares_common = common; }

void Flags::rest(const std::string& name, std::vector<std::string>* target,
                 const std::string& help) {
  // CLI11 2.4 throws otherwise, that of Debian 12 takes anything.
  SYNOD_CHECK(
      std::all_of(name.begin(), name.end(), [](unsigned char c) { return std::isalpha(c) != 0; }));
  impl_->positional = impl_->app.add_option(name, *target, help);
  impl_->words = target;
  FlagInfo& argument = impl_->usage.arguments.emplace_back();
  argument.name = name;
  argument.help = help;
}

void Flags::command_line(const std::string& name, std::vector<std::string>* target,
                         const std::string& help) {
  rest(name, target, help);
  impl_->app.positionals_at_end(true);
}

void Flags::environment_prefix(const std::string& prefix) { impl_->prefixes.push_back(prefix); }

void Flags::footer(const std::string& text) { impl_->usage.footer = text; }

namespace {

// The first argument that looks like a flag and is none of `known`.
std::string unknown_flag(const std::vector<std::string>& arguments,
                         const std::vector<std::string>& known) {
  for (const std::string& argument : arguments) {
    const std::string name = argument.substr(0, argument.find('='));
    if (argument == "--") {
      break;
    }
    if (name.starts_with("--") && name != "--help" && !std::ranges::contains(known, name)) {
      return name;
    }
  }
  return "";
}

}  // namespace

std::optional<int> Flags::parse(const std::vector<std::string>& arguments) {
  const Usage& usage = impl_->usage;
  try {
    std::vector<std::string> reversed(arguments.rbegin(), arguments.rend());
    impl_->app.parse(reversed);
    impl_->take_environment();
  } catch (const CLI::CallForHelp&) {
    if (requested_usage != nullptr) {
      *requested_usage = impl_->asked_for();
    } else {
      stdio::print("{}", help_text(impl_->asked_for()));
    }
    return exit_success;
  } catch (const CLI::ParseError& error) {
    std::vector<std::string> names(std::from_range,
                                   std::views::transform(usage.flags, &FlagInfo::name));
    // A value that a known flag cannot take is blamed on that flag, whatever else is there.
    const bool of_value = dynamic_cast<const CLI::ValidationError*>(&error) != nullptr ||
                          dynamic_cast<const CLI::ConversionError*>(&error) != nullptr;
    const std::string unknown = of_value ? "" : unknown_flag(arguments, names);
    const auto suggestion = nearest(unknown, names);
    return impl_->reject(
        unknown.empty()
            ? std::string(error.what())
            : "unknown flag " + unknown + (suggestion ? "; did you mean " + *suggestion + "?" : ""),
        "synod " + typed_command(usage.name) + " --help");
  }
  if (usage.command != nullptr && !usage.command->verbs.empty() && impl_->words != nullptr) {
    if (const auto error = resolve_verb(*usage.command, impl_->words)) {
      return impl_->reject(error->message, error->advice);
    }
  }
  return std::nullopt;
}

Usage usage_of(CommandMain main, const std::string& verb) {
  Usage usage;
  requested_usage = &usage;
  main(verb.empty() ? std::vector<std::string>{"--help"}
                    : std::vector<std::string>{verb, "--help"});
  requested_usage = nullptr;
  return usage;
}

const std::map<std::string, std::string>& Flags::given() const { return impl_->given; }

std::string Flags::as_given(const std::string& message) const {
  std::string out;
  std::size_t at = 0;
  while (at < message.size()) {
    std::size_t end = at + 1;
    if (message.compare(at, 2, "--") == 0) {
      end = std::min(message.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-", at),
                     message.size());
    }
    const std::string word = message.substr(at, end - at);
    const auto variable = impl_->variables.find(word);
    out += variable == impl_->variables.end() ? word : variable->second;
    at = end;
  }
  return out;
}

Result<Duration> parse_duration(const std::string& text) {
  const bool negative = text.starts_with('-');
  if (const auto span = text::parse_duration(std::string_view(text).substr(negative ? 1 : 0))) {
    return negative ? Duration() - *span : *span;
  }
  return Error{ErrorCode::invalid_argument,
               "\"" + text + "\" is not a duration such as 500ms, 10s or 2h"};
}

Result<double> parse_mebibytes(const std::string& text) {
  struct Unit {
    std::string_view name;
    double mebibytes;
  };
  static constexpr Unit units[] = {
      {"", 1},     {"b", 1.0 / (1 << 20)}, {"k", 1.0 / 1024},          {"m", 1},
      {"g", 1024}, {"t", 1024.0 * 1024},   {"p", 1024.0 * 1024 * 1024}};
  double value = 0;
  const char* last = text.data() + text.size();
  const auto [end, error] = std::from_chars(text.data(), last, value);
  std::string unit;
  for (const char* at = end; at != last; ++at) {
    if (*at != ' ') {
      unit += text::to_lower(*at);
    }
  }
  for (const std::string_view ending : {"ib", "b", "i"}) {  // GB, GiB and Gi are G
    if (unit.size() > ending.size() && unit.ends_with(ending)) {
      unit.erase(unit.size() - ending.size());
    }
  }
  if (error == std::errc() && value >= 0 && std::isfinite(value)) {
    for (const Unit& u : units) {
      if (unit == u.name) {
        return value * u.mebibytes;
      }
    }
  }
  return Error{ErrorCode::invalid_argument,
               "\"" + text + "\" is not a size such as 128 (MiB), 512MB or 2GB"};
}

LogLevel log_level_of(const std::string& name) {
  return name == "ERROR"     ? LogLevel::error
         : name == "WARNING" ? LogLevel::warning
         : name == "DEBUG"   ? LogLevel::debug
                             : LogLevel::info;
}

}  // namespace synod::cli
