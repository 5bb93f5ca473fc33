#include "orchestration/compose/scalars.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "platform/base/text/strings.h"
#include "platform/json/utf8.h"

namespace synod::compose {
namespace {

constexpr std::string_view decimal_digits = "0123456789";
constexpr std::string_view number_characters = "0123456789.";

bool is_digits(std::string_view text) {
  return text.find_first_not_of(decimal_digits) == std::string_view::npos;
}

// "1.5" times `unit`, rounded down.
std::optional<std::int64_t> scaled(std::string_view number, std::int64_t unit) {
  const std::size_t dot = std::min(number.find('.'), number.size());
  const std::string_view whole = number.substr(0, dot);
  const std::string_view fraction = number.substr(std::min(dot + 1, number.size()));
  if (whole.size() + fraction.size() == 0 || !is_digits(whole) || !is_digits(fraction)) {
    return std::nullopt;
  }
  const auto units = whole.empty() ? std::optional<std::int64_t>(0) : read_integer(whole);
  if (!units || *units >= INT64_MAX / 4 / unit) {
    return std::nullopt;
  }
  std::int64_t part = 0;
  for (auto digit = fraction.rbegin(); digit != fraction.rend(); ++digit) {
    part = (part + (*digit - '0') * unit) / 10;
  }
  return *units * unit + part;
}

std::optional<std::int64_t> yaml_integer(std::string_view digits) {
  const std::string prefix = text::to_lower(digits.substr(0, 2));
  const int base = prefix == "0x" ? 16 : prefix == "0o" ? 8 : prefix == "0b" ? 2 : 0;
  const std::string_view rest = digits.substr(base == 0 ? 0 : 2);
  if (rest.starts_with('-') || rest.starts_with('+')) {
    return std::nullopt;
  }
  return read_integer(rest, base != 0 ? base : digits.starts_with('0') ? 8 : 10);
}

// As Go prints a real number; "" if the text is none.
std::string real_as_text(std::string_view number) {
  const std::size_t e = std::min(number.find_first_of("eE"), number.size());
  const auto power =
      e == number.size() ? std::optional<std::int64_t>(0) : read_integer(number.substr(e + 1));
  std::string digits(number.substr(0, e));
  const std::size_t dot = std::min(digits.find('.'), digits.size());
  digits.erase(dot, 1);
  if (!power || *power > 300 || *power < -300 || digits.empty() || !is_digits(digits)) {
    return "";
  }
  const std::size_t first = digits.find_first_not_of('0');
  if (first == std::string::npos) {
    return "0";
  }
  const std::int64_t exponent =
      static_cast<std::int64_t>(dot) - static_cast<std::int64_t>(first) - 1 + *power;
  digits = digits.substr(first, digits.find_last_not_of('0') + 1 - first);
  if (exponent < -4 || exponent >= 6) {
    return fmt::format("{}{}{}e{:+03}", digits[0], digits.size() > 1 ? "." : "", digits.substr(1),
                       exponent);
  }
  if (exponent < 0) {
    return "0." + std::string(static_cast<std::size_t>(-exponent - 1), '0') + digits;
  }
  const auto whole = static_cast<std::size_t>(exponent + 1);
  return digits.size() <= whole ? digits.append(whole - digits.size(), '0')
                                : digits.insert(whole, ".");
}

}  // namespace

std::optional<bool> read_boolean(std::string_view text) {
  const std::string word = text::to_lower(text);
  if (word == "true" || word == "yes" || word == "y" || word == "on") {
    return true;
  }
  return word == "false" || word == "no" || word == "n" || word == "off" ? std::optional(false)
                                                                         : std::nullopt;
}

std::optional<std::int64_t> read_integer(std::string_view text, int base) {
  text.remove_prefix(text.starts_with('+') ? 1 : 0);
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number)
                                                                  : std::nullopt;
}

std::optional<std::int64_t> read_thousandths(std::string_view text) { return scaled(text, 1000); }

std::optional<std::int64_t> read_milliseconds(std::string_view text) {
  struct Unit {
    std::string_view name;
    std::int64_t milliseconds = 1;
    std::int64_t divisor = 1;
  };
  constexpr std::array units = {Unit{"ns", 1, 1'000'000},
                                Unit{"us", 1, 1000},
                                Unit{"\xc2\xb5s", 1, 1000},
                                Unit{"ms"},
                                Unit{"s", 1000},
                                Unit{"m", 60'000},
                                Unit{"h", 3'600'000},
                                Unit{"d", 86'400'000},
                                Unit{"w", 604'800'000}};
  if (text.empty() || text == "0") {
    return text.empty() ? std::nullopt : std::optional<std::int64_t>(0);
  }
  std::int64_t sum = 0;
  while (!text.empty()) {
    const std::size_t name = std::min(text.find_first_not_of(number_characters), text.size());
    const std::size_t end = std::min(text.find_first_of(number_characters, name), text.size());
    const auto unit = std::ranges::find(units, text.substr(name, end - name), &Unit::name);
    const auto part =
        unit == units.end() ? std::nullopt : scaled(text.substr(0, name), unit->milliseconds);
    if (!part || sum > INT64_MAX / 4) {
      return std::nullopt;
    }
    sum += *part / unit->divisor;
    text.remove_prefix(end);
  }
  return sum;
}

std::optional<std::int64_t> read_bytes(std::string_view text) {
  const std::size_t end = std::min(text.find_first_not_of(number_characters), text.size());
  const std::string unit = text::to_lower(text::trim(text.substr(end), " "));
  if (unit.empty() || unit == "b") {
    return scaled(text.substr(0, end), 1);
  }
  const std::size_t power = std::string_view("kmgtp").find(unit[0]);
  const std::string rest = unit.substr(1);
  if (power == std::string_view::npos || !(rest.empty() || rest == "b" || rest == "ib")) {
    return std::nullopt;
  }
  return scaled(text.substr(0, end), std::int64_t{1} << (10 * (power + 1)));
}

std::string plain_as_text(const std::string& word) {
  if (word == "True" || word == "TRUE" || word == "False" || word == "FALSE") {
    return text::to_lower(word);
  }
  if (word.empty() || !std::string_view("0123456789+-.").contains(word[0])) {
    return word;
  }
  std::string number = word.substr(word[0] == '-' || word[0] == '+' ? 1 : 0);
  std::erase(number, '_');
  const std::string sign = word[0] == '-' ? "-" : "";
  if (const auto whole = yaml_integer(number)) {
    return sign + std::to_string(*whole);
  }
  // Compose would round a longer one.
  constexpr std::size_t exact_digits = 17;
  const std::string real = number.size() > exact_digits ? "" : real_as_text(number);
  return real.empty() ? word : sign + real;
}

Result<std::vector<std::string>> split_command(std::string_view text) {
  std::vector<std::string> words;
  bool in_word = false;
  char quote = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (quote == 0 && std::string_view(" \t\r\n").contains(c)) {
      in_word = false;
      continue;
    }
    if (quote == 0 && std::string_view("|&;<>").contains(c)) {
      return Error{ErrorCode::invalid_argument,
                   fmt::format("no shell runs this command, so Compose would drop all from the "
                               "unquoted {} on; write it as: sh -c '...'",
                               c)};
    }
    if (!std::exchange(in_word, true)) {
      words.emplace_back();
    }
    if (c == '\\' && quote != '\'') {
      if (++at == text.size()) {
        return Error{ErrorCode::invalid_argument, "ends with a backslash"};
      }
      words.back() += text[at];
    } else if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else {
      words.back() += c;
    }
  }
  if (quote != 0) {
    return Error{ErrorCode::invalid_argument, "has a quote that is not closed"};
  }
  return words;
}

bool is_utf8(std::string_view text) {
  for (std::size_t at = 0; at < text.size();) {
    if (!json::decode_utf8(text, at)) {
      return false;
    }
  }
  return true;
}

std::string absolute_in(const std::string& directory, const std::string& path) {
  const std::string whole = path.starts_with('/') ? path : directory + "/" + path;
  std::string clean;
  for (const std::string_view step : text::fields(whole, "/")) {
    if (step == "..") {
      clean.resize(clean.empty() ? 0 : clean.rfind('/'));
    } else if (step != ".") {
      clean.append("/").append(step);
    }
  }
  return clean.empty() ? "/" : clean;
}

std::string directory_of(const std::string& path) { return absolute_in(path, ".."); }

bool is_within(const std::string& directory, const std::string& path) {
  return directory == "/" || (path + "/").starts_with(directory + "/");
}

}  // namespace synod::compose
