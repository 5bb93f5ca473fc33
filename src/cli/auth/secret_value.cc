#include "cli/auth/secret_value.h"

#include "platform/json/utf8.h"

namespace synod::cli {

std::string_view without_line_ending(std::string_view value) {
  const std::size_t ending = value.ends_with("\r\n") ? 2 : value.ends_with('\n') ? 1 : 0;
  const std::string_view line = value.substr(0, value.size() - ending);
  for (std::size_t at = 0; at < line.size();) {
    const auto point = json::decode_utf8(line, at);
    if (!point || (*point < ' ' && *point != '\t') || *point == 0x7f) {
      return value;
    }
  }
  return line;
}

}  // namespace synod::cli
