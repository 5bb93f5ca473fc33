#include "orchestration/translate/file_template.h"

#include <algorithm>
#include <vector>

#include "platform/base/text/strings.h"

namespace synod::translate {
namespace {

struct TemplatePart {
  std::string_view text;
  bool is_name = false;
};

bool is_placeholder_name(std::string_view name) {
  const auto is_letter = [](char c) {
    return text::to_lower(c) >= 'a' && text::to_lower(c) <= 'z';
  };
  return !name.empty() && is_letter(name.front()) && std::ranges::all_of(name, [&](char c) {
    return is_letter(c) || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-' || c == '/';
  });
}

Result<std::vector<TemplatePart>> template_parts(std::string_view source) {
  std::vector<TemplatePart> parts;
  std::size_t at = 0;
  for (std::size_t open = source.find("{{"); open != std::string_view::npos;
       open = source.find("{{", at)) {
    // Of "{{{ a }}}", as in JSON, the outer braces are text.
    open = std::min(source.find_first_not_of('{', open), source.size()) - 2;
    const std::size_t close = source.find("}}", open);
    const std::string_view inside = close == std::string_view::npos
                                        ? std::string_view()
                                        : text::trim(source.substr(open + 2, close - open - 2));
    const bool is_escape = inside == R"("{{")";
    if (!is_escape && !is_placeholder_name(inside)) {
      const auto line = std::ranges::count(source.substr(0, open), '\n') + 1;
      return Error{ErrorCode::invalid_argument,
                   "line " + std::to_string(line) +
                       R"(: expected {{ NAME }}; write {{ "{{" }} for the braces themselves)"};
    }
    parts.push_back({source.substr(at, open - at)});
    parts.push_back({is_escape ? "{{" : inside, !is_escape});
    at = close + 2;
  }
  parts.push_back({source.substr(at)});
  return parts;
}

}  // namespace

Result<std::set<std::string>> template_names(std::string_view source) {
  SYNOD_TRY_ASSIGN(const auto parts, template_parts(source));
  std::set<std::string> names;
  for (const TemplatePart& part : parts) {
    if (part.is_name) {
      names.emplace(part.text);
    }
  }
  return names;
}

Result<std::string> expand_template(std::string_view source,
                                    const std::map<std::string, std::string>& values,
                                    std::size_t size_max) {
  SYNOD_TRY_ASSIGN(const auto parts, template_parts(source));
  std::string result;
  for (const TemplatePart& part : parts) {
    std::string_view piece = part.text;
    if (part.is_name) {
      const auto value = values.find(std::string(part.text));
      if (value == values.end()) {
        return Error{ErrorCode::not_found, "{{ " + std::string(part.text) + " }} has no value"};
      }
      piece = value->second;
    }
    if (piece.size() > size_max - result.size()) {
      return Error{ErrorCode::too_large, "it is too large"};
    }
    result += piece;
  }
  return result;
}

}  // namespace synod::translate
