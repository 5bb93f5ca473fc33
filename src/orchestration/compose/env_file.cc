#include "orchestration/compose/env_file.h"

#include <algorithm>

#include "platform/base/text/strings.h"

namespace synod::compose {
namespace {

class EnvFileReader {
 public:
  EnvFileReader(std::string_view text, const Lookup& lookup, Interpolator* interpolator)
      : rest_(text), outer_(lookup), interpolator_(interpolator) {}

  // On an error, `unread()` begins at the entry that has it.
  Status read(std::size_t most) {
    while (true) {
      skip(text::whitespace);
      entry_ = rest_;
      if (rest_.empty() || variables_.size() > most) {
        return {};
      }
      if (rest_[0] == '#') {
        take_line();
      } else {
        SYNOD_TRY(read_entry());
      }
    }
  }

  std::string_view unread() const { return entry_; }
  Variables& variables() { return variables_; }

 private:
  void skip(std::string_view characters) {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(characters), rest_.size()));
  }

  std::string_view take_line() {
    const std::string_view line = rest_.substr(0, rest_.find('\n'));
    rest_.remove_prefix(line.size());
    return line;
  }

  Status read_entry() {
    if (rest_.starts_with("export ") || rest_.starts_with("export\t")) {
      rest_.remove_prefix(7);
    }
    const std::size_t end = std::min(rest_.find_first_of("=:\n"), rest_.size());
    const std::string name(text::trim(rest_.substr(0, end)));
    const bool is_name = std::ranges::all_of(name, [](char c) {
      const char small = text::to_lower(c);
      return (small >= 'a' && small <= 'z') || (c >= '0' && c <= '9') ||
             static_cast<unsigned char>(c) > 127 || std::string_view("_.-[]").contains(c);
    });
    if (name.empty() || !is_name) {
      return Error{ErrorCode::invalid_argument, "expected NAME=VALUE"};
    }
    rest_.remove_prefix(end);
    if (rest_.empty() || rest_[0] == '\n') {
      if (const auto inherited = outer_(name)) {
        variables_[name] = *inherited;
      }
      return {};
    }
    rest_.remove_prefix(1);
    skip(" \t");
    SYNOD_TRY_ASSIGN(std::string value, read_value());
    variables_[name] = std::move(value);
    return {};
  }

  Result<std::string> read_value() {
    if (!rest_.starts_with('"') && !rest_.starts_with('\'')) {
      const std::string_view line = take_line();
      return expand(text::trim(line.substr(0, line.find(" #"))));
    }
    const char quote = rest_[0];
    std::string value;
    for (std::size_t at = 1; at < rest_.size(); ++at) {
      if (rest_[at] == quote) {
        rest_.remove_prefix(at + 1);
        return quote == '"' ? expand(value) : value;
      }
      if (rest_[at] == '\\' && at + 1 < rest_.size()) {
        value += unescaped(rest_[++at], quote);
      } else if (!rest_.substr(at).starts_with("\r\n")) {
        value += rest_[at];
      }
    }
    return Error{ErrorCode::invalid_argument, "the quote is not closed"};
  }

  static std::string unescaped(char c, char quote) {
    const std::size_t known = std::string_view("abfnrtv\\").find(c);
    if (c == quote) {
      return {c};
    }
    if (quote == '"' && known != std::string_view::npos) {
      return {std::string_view("\a\b\f\n\r\t\v\\")[known]};
    }
    return quote == '"' && c == '$' ? "$$" : std::string{'\\', c};
  }

  Result<std::string> expand(std::string_view value) {
    return interpolator_->expand(value, [this](const std::string& name) {
      const auto outer = outer_(name);
      return outer ? outer : lookup_in(variables_)(name);
    });
  }

  std::string_view rest_;
  std::string_view entry_;
  const Lookup& outer_;
  Interpolator* interpolator_;
  Variables variables_;
};

}  // namespace

Result<Variables> parse_env_file(std::string_view text, const std::string& name,
                                 const Lookup& lookup, Interpolator* interpolator,
                                 std::size_t most) {
  EnvFileReader reader(text, lookup, interpolator);
  if (const Status read = reader.read(most); !read) {
    const auto line =
        std::ranges::count(text.substr(0, text.size() - reader.unread().size()), '\n');
    return with_context(name + ":" + std::to_string(line + 1), read.error());
  }
  return std::move(reader.variables());
}

Variables parse_raw_env_file(std::string_view text, const Lookup& lookup, std::size_t most) {
  Variables variables;
  for (std::string_view line : text::fields(text, "\r\n")) {
    if (variables.size() > most) {
      break;
    }
    line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
    const std::size_t equals = line.find('=');
    const std::string name(line.substr(0, equals));
    if (name.empty() || name[0] == '#') {
      continue;
    }
    if (equals != std::string_view::npos) {
      variables[name] = line.substr(equals + 1);
    } else if (const auto inherited = lookup(name)) {
      variables[name] = *inherited;
    }
  }
  return variables;
}

}  // namespace synod::compose
