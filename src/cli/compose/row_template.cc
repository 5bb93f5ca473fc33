#include "cli/compose/row_template.h"

#include "orchestration/compose/service.h"
#include "platform/base/text/strings.h"

namespace synod::cli {

Result<std::string> render_row(std::string_view format, const json::Value& row) {
  std::string line;
  for (;;) {
    const std::size_t begin = format.find("{{");
    line += compose::replaced(compose::replaced(std::string(format.substr(0, begin)), "\\t", "\t"),
                              "\\n", "\n");
    if (begin == std::string_view::npos) {
      return line;
    }
    const std::size_t end = format.find("}}", begin);
    const auto words = text::fields(format.substr(begin + 2, end - begin - 2), " ");
    const bool as_json = words.size() == 2 && words[0] == "json";
    const std::string_view field = as_json || words.size() == 1 ? words.back() : "";
    const json::Value* value = field == "."             ? &row
                               : field.starts_with('.') ? row.find(field.substr(1))
                                                        : nullptr;
    if (value == nullptr || end == std::string_view::npos) {
      return Error{ErrorCode::invalid_argument,
                   "--format takes only templates such as {{.Name}} and {{json .}}, with the "
                   "fields of --format json"};
    }
    line +=
        value->is_string() && !as_json ? std::string(value->as_string()) : json::to_string(*value);
    format.remove_prefix(end + 2);
  }
}

}  // namespace synod::cli
