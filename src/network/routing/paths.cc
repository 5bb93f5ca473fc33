#include "network/routing/paths.h"

#include <fmt/format.h>
#include <charconv>

#include "platform/base/text/strings.h"

namespace synod::routing {
namespace {

// `replace` gets each escape and its character.
template <typename Replace>
std::string replace_escapes(std::string_view path, const Replace& replace) {
  std::string result;
  while (!path.empty()) {
    const std::string_view escape = path.substr(0, 3);
    unsigned char code = 0;
    const bool is_escape =
        escape.size() == 3 && escape.front() == '%' &&
        std::from_chars(escape.begin() + 1, escape.end(), code, 16).ptr == escape.end();
    result += is_escape ? replace(escape, static_cast<char>(code)) : std::string(1, path.front());
    path.remove_prefix(is_escape ? 3 : 1);
  }
  return result;
}

// Rules can only spell these bytes as escapes.
std::string escape_non_ascii(std::string_view path) {
  std::string result;
  for (const char c : path) {
    const auto code = static_cast<unsigned char>(c);
    result += code < 0x80 ? std::string(1, c) : fmt::format("%{:02X}", code);
  }
  return result;
}

}  // namespace

std::string decode_unreserved(std::string_view path) {
  return replace_escapes(path, [](std::string_view escape, char c) {
    constexpr std::string_view unreserved = "abcdefghijklmnopqrstuvwxyz0123456789-._~";
    return !unreserved.contains(text::to_lower(c)) ? std::string(escape) : std::string(1, c);
  });
}

std::string with_upper_case_escapes(std::string_view path) {
  return replace_escapes(path,
                         [](std::string_view escape, char) { return text::to_upper(escape); });
}

std::string lenient_path(std::string_view path) {
  const std::string decoded = replace_escapes(path, [](std::string_view escape, char c) {
    constexpr std::string_view delimiters = "/\\;!$&'()*+,=:@";
    return !delimiters.contains(c) ? std::string(escape) : std::string(1, c);
  });
  std::string result;
  for (const std::string_view segment : text::fields(decoded, "/\\")) {
    if (const auto name = segment.substr(0, segment.find(';')); !name.empty() && name != ".") {
      result.append("/").append(escape_non_ascii(name));
    }
  }
  return result.empty() ? "/" : result;
}

}  // namespace synod::routing
