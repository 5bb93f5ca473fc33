#include "cli/config/flags.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cctype>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <functional>

#include "cli/config/commands.h"
#include "cli/config/content.h"
#include "cli/config/typed.h"
#include "platform/base/check.h"
#include "platform/base/nearest.h"
#include "platform/base/saved_text.h"

namespace synod::cli {
namespace {

constexpr std::string_view file_scheme = "file://";

// What the file of "file:///path" holds, as people save it: nothing but the value counts.
std::string value_in_file(const std::string& flag, const std::string& value) {
  const std::string path = value.substr(file_scheme.size());
  const auto content = read_content(path);
  if (!content.ok()) {
    throw CLI::ValidationError("--" + flag, content.error().message);
  }
  std::string text = to_utf8(*content);
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  return text;
}

}  // namespace

struct Flags::Impl {
  explicit Impl(const std::string& name, const std::string& about)
      : command(name), app(about, "synod " + name) {
    app.set_help_flag("-h,--help", "print this and exit");
    app.allow_extras(false);
    app.option_defaults()->always_capture_default(false);
  }

  using Take = std::function<bool(const std::string&)>;
  struct Known {
    std::string name;  // without dashes
    CLI::Option* option;
    Take take;
  };

  CLI::Option* add(const std::string& name, const std::string& help, const Take& take_value) {
    const Take take = [take_value, name](const std::string& value) {
      return take_value(value.starts_with(file_scheme) ? value_in_file(name, value) : value);
    };
    names.push_back("--" + name);
    CLI::Option* option = app.add_option_function<std::string>(
        "--" + name,
        [take, name](const std::string& value) {
          if (!take(value)) {
            throw CLI::ValidationError("--" + name, "cannot take \"" + value + "\"");
          }
        },
        help);
    known.push_back({name, option, take});
    return option;
  }

  // After the command line, which counts more.
  void take_environment() {
    for (const Known& flag : known) {
      if (flag.option->count() > 0) {
        const std::vector<std::string>& values = flag.option->results();
        given[flag.name] = values.empty() ? "" : values.back();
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
          throw CLI::ValidationError(variable, "cannot take \"" + std::string(value) + "\"");
        }
        break;
      }
    }
  }

  static std::string in_capitals(std::string name) {
    for (char& c : name) {
      c = c == '-' ? '_' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    }
    return name;
  }

  std::string command;
  CLI::App app;
  std::vector<std::string> names;  // with dashes, for suggestions
  std::vector<Known> known;
  std::vector<std::string> prefixes;
  std::map<std::string, std::string> given;
  std::map<std::string, std::string> variables;  // by --flag, of those that the environment gave
};

Flags::Flags(const std::string& command, const std::string& summary)
    : impl_(std::make_unique<Impl>(command, summary)) {}
Flags::~Flags() = default;

namespace {

std::string with_default(const std::string& help, const std::string& value) {
  return value.empty() ? help : help + " [" + value + "]";
}

std::string in_words(Duration d) {
  if (d.nanos() % 1'000'000'000 == 0) {
    return std::to_string(d.seconds()) + "secs";
  }
  return std::to_string(d.millis()) + "ms";
}

}  // namespace

void Flags::text(const std::string& name, std::string* target, const std::string& help) {
  impl_->add(name, with_default(help, *target), [target](const std::string& value) {
    *target = value;
    return true;
  });
}

void Flags::path(const std::string& name, std::string* target, const std::string& help) {
  impl_->names.push_back("--" + name);
  const Impl::Take take = [target](const std::string& value) {
    *target = value.substr(value.starts_with(file_scheme) ? file_scheme.size() : 0);
    return !target->empty();
  };
  CLI::Option* option = impl_->app.add_option_function<std::string>(
      "--" + name, [take](const std::string& value) { take(value); }, help);
  impl_->known.push_back({name, option, take});
}

void Flags::number(const std::string& name, std::int64_t* target, const std::string& help) {
  impl_->add(name, with_default(help, std::to_string(*target)), [target](const std::string& value) {
    const char* last = value.data() + value.size();
    const auto [end, error] = std::from_chars(value.data(), last, *target);
    return error == std::errc() && end == last;
  });
}

void Flags::toggle(const std::string& name, bool* target, const std::string& help) {
  impl_->names.push_back("--" + name);
  CLI::Option* option = impl_->app.add_flag("--" + name, *target, help);
  impl_->known.push_back(
      {name.substr(0, name.find(',')), option, [target](const std::string& value) {
         *target = value == "true" || value == "1";
         return *target || value == "false" || value == "0";
       }});
}

void Flags::list(const std::string& name, std::vector<std::string>* target,
                 const std::string& help) {
  impl_
      ->add(name, help,
            [target](const std::string& value) {
              target->push_back(value);
              return true;
            })
      ->trigger_on_parse();
}

void Flags::duration(const std::string& name, Duration* target, const std::string& help) {
  impl_->add(name, with_default(help, in_words(*target)), [target](const std::string& value) {
    const Result<Duration> parsed = parse_duration(value);
    if (parsed.ok()) {
      *target = *parsed;
    }
    return parsed.ok();
  });
}

void Flags::without_meaning(const std::string& name, const std::string& why) {
  impl_
      ->add(name, "accepted, without effect: " + why,
            [this, name, why](const std::string&) {
              std::fprintf(stderr, "warning: %s has no effect here: %s\n",
                           as_given("--" + name).c_str(), why.c_str());
              return true;
            })
      ->expected(0, 1);
}

void Flags::rest(const std::string& name, std::vector<std::string>* target,
                 const std::string& help) {
  // CLI11 2.4 throws otherwise, that of Debian 12 takes anything.
  SYNOD_CHECK(
      std::all_of(name.begin(), name.end(), [](unsigned char c) { return std::isalpha(c) != 0; }));
  impl_->app.add_option(name, *target, help);
}

void Flags::command_line(const std::string& name, std::vector<std::string>* target,
                         const std::string& help) {
  rest(name, target, help);
  impl_->app.positionals_at_end(true);
}

void Flags::environment_prefix(const std::string& prefix) { impl_->prefixes.push_back(prefix); }

void Flags::footer(const std::string& text) { impl_->app.footer(text); }

namespace {

// The first argument that looks like a flag and is none of `known`.
std::string unknown_flag(const std::vector<std::string>& arguments,
                         const std::vector<std::string>& known) {
  for (const std::string& argument : arguments) {
    const std::string name = argument.substr(0, argument.find('='));
    if (argument == "--") {
      break;
    }
    if (name.starts_with("--") && name != "--help" &&
        std::find(known.begin(), known.end(), name) == known.end()) {
      return name;
    }
  }
  return "";
}

}  // namespace

std::optional<int> Flags::parse(const std::vector<std::string>& arguments) {
  try {
    std::vector<std::string> reversed(arguments.rbegin(), arguments.rend());
    impl_->app.parse(reversed);
    impl_->take_environment();
    return std::nullopt;
  } catch (const CLI::CallForHelp&) {
    std::fputs(impl_->app.help().c_str(), stdout);
    return exit_success;
  } catch (const CLI::ParseError& error) {
    // A value that a known flag cannot take is blamed on that flag, whatever else is there.
    const bool of_value = dynamic_cast<const CLI::ValidationError*>(&error) != nullptr ||
                          dynamic_cast<const CLI::ConversionError*>(&error) != nullptr;
    const std::string unknown = of_value ? "" : unknown_flag(arguments, impl_->names);
    if (unknown.empty()) {
      std::fprintf(stderr, "synod %s: %s\n", impl_->command.c_str(), error.what());
    } else {
      const auto suggestion = nearest(unknown, impl_->names);
      std::fprintf(stderr, "synod %s: unknown flag %s%s\n", impl_->command.c_str(), unknown.c_str(),
                   suggestion ? ("; did you mean " + *suggestion + "?").c_str() : "");
    }
    const std::string help = as_typed("synod " + impl_->command + " --help");
    std::fprintf(stderr, "try: %s\n", help.c_str());
    return exit_usage;
  }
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
  struct Unit {
    const char* name;
    std::int64_t nanos;
  };
  static constexpr Unit units[] = {
      {"ns", 1},
      {"us", 1'000},
      {"ms", 1'000'000},
      {"secs", 1'000'000'000},
      {"s", 1'000'000'000},
      {"mins", 60'000'000'000},
      {"m", 60'000'000'000},
      {"hrs", 3'600'000'000'000},
      {"h", 3'600'000'000'000},
      {"days", 86'400'000'000'000},
      {"d", 86'400'000'000'000},
      {"weeks", 604'800'000'000'000},
  };
  double value = 0;
  const char* last = text.data() + text.size();
  const auto [end, error] = std::from_chars(text.data(), last, value);
  const std::string unit(end, last);
  if (error == std::errc() && std::isfinite(value)) {
    for (const Unit& u : units) {
      const double nanos = value * static_cast<double>(u.nanos);
      if (unit == u.name && std::fabs(nanos) < 9.2e18) {
        return Duration::nanos(std::llround(nanos));
      }
    }
  }
  return Error{ErrorCode::invalid_argument,
               "\"" + text + "\" is not a duration such as 500ms, 10secs or 1mins"};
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
      unit += static_cast<char>(std::tolower(static_cast<unsigned char>(*at)));
    }
  }
  for (const std::string_view ending : {"ib", "b"}) {  // GB and GiB are G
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
               "\"" + text + "\" is no size such as 128 (MiB), 512MB or 2GB"};
}

LogLevel log_level_of(const std::string& name) {
  return name == "ERROR"     ? LogLevel::error
         : name == "WARNING" ? LogLevel::warning
         : name == "DEBUG"   ? LogLevel::debug
                             : LogLevel::info;
}

}  // namespace synod::cli
