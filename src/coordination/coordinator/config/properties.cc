#include "coordination/coordinator/config/properties.h"

#include <fmt/format.h>

#include <algorithm>

#include "platform/base/text/strings.h"

namespace synod::coordinator {
namespace {

bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\f' || c == '\r'; }

// A logical line: an odd number of backslashes at the end joins the next one.
std::string next_line(std::string_view& rest, int& line) {
  std::string joined;
  for (;;) {
    const std::size_t end = std::min(rest.find_first_of("\r\n"), rest.size());
    std::string_view piece = text::trim(rest.substr(0, end));
    rest.remove_prefix(end + (rest.substr(end).starts_with("\r\n") ? 2
                              : end < rest.size()                  ? 1
                                                                   : 0));
    ++line;
    const std::size_t last = piece.find_last_not_of('\\');
    const std::size_t slashes = piece.size() - (last == std::string_view::npos ? 0 : last + 1);
    const bool comment = joined.empty() && !piece.empty() && (piece[0] == '#' || piece[0] == '!');
    if (comment || slashes % 2 == 0 || rest.empty()) {
      joined += piece;
      return joined;
    }
    joined += piece.substr(0, piece.size() - 1);
  }
}

std::string unescape(std::string_view s) {
  std::string out;
  for (std::size_t i = 0; i < s.size(); ++i) {
    if (s[i] == '\\' && i + 1 < s.size()) {
      ++i;
      out += s[i] == 't' ? '\t' : s[i] == 'n' ? '\n' : s[i];
    } else {
      out += s[i];
    }
  }
  return out;
}

}  // namespace

std::vector<Property> parse_properties(std::string_view text) {
  std::vector<Property> all;
  int line = 0;
  while (!text.empty()) {
    const int first = line + 1;
    const std::string joined = next_line(text, line);
    if (joined.empty() || joined[0] == '#' || joined[0] == '!') {
      continue;
    }
    std::size_t end = 0;
    while (end < joined.size() && joined[end] != '=' && joined[end] != ':' &&
           !is_blank(joined[end])) {
      end += joined[end] == '\\' ? 2 : 1;
    }
    end = std::min(end, joined.size());
    std::string_view value = text::trim(std::string_view(joined).substr(end));
    if (!value.empty() && (value[0] == '=' || value[0] == ':')) {
      value = text::trim(value.substr(1));
    }
    all.push_back({unescape(std::string_view(joined).substr(0, end)), unescape(value), first});
  }
  return all;
}

std::string without_passwords(std::string_view text) {
  std::string shown;
  bool goes_on = false;  // a value that was hidden
  while (!text.empty()) {
    const std::size_t size = std::min(text.find('\n'), text.size() - 1) + 1;
    const std::string_view whole = text.substr(0, size);
    const std::string_view line = text::trim(whole.substr(0, whole.find('\n')));
    text.remove_prefix(size);
    const std::string_view key = line.substr(0, line.find_first_of("=: \t"));
    const bool secret =
        !line.starts_with('#') && key.contains("assword") && !key.contains("asswordPath");
    if (!goes_on) {
      shown += secret ? std::string(key) + "=...\n" : std::string(whole);
    }
    goes_on = (goes_on || secret) && line.ends_with('\\');
  }
  return shown;
}

Error mistake(const Property& p, std::string_view what) {
  return {ErrorCode::invalid_argument, fmt::format("line {}: {}: {}", p.line, p.key, what)};
}

Error unexpected(const Property& p, std::string_view wanted) {
  return mistake(p, fmt::format("expected {}, found \"{}\"", wanted, p.value));
}

Result<std::uint64_t> size_of(const Property& p) {
  std::string_view text = p.value;
  std::uint64_t unit = 1;
  constexpr std::string_view units = "KMG";
  if (!text.empty() && units.contains(text.back())) {
    unit = std::uint64_t{1} << (10 * (units.find(text.back()) + 1));
    text.remove_suffix(1);
  }
  std::uint64_t count = 0;
  if (!parse_number(text, count) || count > (std::uint64_t{1} << 50) / unit) {
    return unexpected(p, "bytes, or a number with the suffix K, M or G");
  }
  return count * unit;
}

Result<bool> boolean_of(const Property& p) {
  const std::string v = text::to_lower(text::trim(p.value));
  if (v != "true" && v != "false" && v != "yes" && v != "no") {
    return unexpected(p, "true or false");
  }
  return v == "true" || v == "yes";
}

}  // namespace synod::coordinator
