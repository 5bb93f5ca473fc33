#include "cli/apply/variables.h"

#include <fmt/format.h>

#include <algorithm>

#include "platform/base/input_limits.h"

namespace synod::cli {
namespace {

constexpr std::string_view variable_opening = "${var.";
constexpr char variable_letters[] =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";

}  // namespace

Result<FileVariables> parse_variables(const std::vector<std::string>& assignments) {
  FileVariables variables;
  for (const std::string& one : assignments) {
    const std::size_t end = one.find_first_not_of(variable_letters);
    if (end == 0 || end == std::string::npos || one[end] != '=' ||
        one.find_first_of("\r\n") != std::string::npos) {
      return Error{ErrorCode::invalid_argument,
                   "--var takes NAME=VALUE on one line; a name has letters, digits, _ and -"};
    }
    variables[one.substr(0, end)] = one.substr(end + 1);
  }
  return variables;
}

Result<std::string> substitute_variables(std::string_view text, const FileVariables& variables) {
  std::string out;
  for (std::size_t at = text.find(variable_opening); at != std::string_view::npos;
       at = text.find(variable_opening)) {
    const bool is_escaped = text.substr(0, at).ends_with('$');
    out += text.substr(0, at);
    text.remove_prefix(at + variable_opening.size());
    if (is_escaped) {
      out += variable_opening.substr(1);
      continue;
    }
    const std::string_view name = text.substr(0, text.find_first_not_of(variable_letters));
    const bool is_closed = !name.empty() && text.substr(name.size()).starts_with('}');
    const auto found = variables.find(name);
    if (!is_closed || found == variables.end()) {
      return Error{
          ErrorCode::invalid_argument,
          fmt::format("line {}: {}", std::ranges::count(out, '\n') + 1,
                      is_closed ? fmt::format("${{var.{0}}} is not set; pass --var {0}=VALUE", name)
                                : "a variable is written ${var.NAME}")};
    }
    out += found->second;
    text.remove_prefix(name.size() + 1);
    if (out.size() > limits::document_size.value) {
      return Error{ErrorCode::too_large,
                   "with its variables replaced, " + limits::past(limits::document_size)};
    }
  }
  return out.append(text);
}

}  // namespace synod::cli
