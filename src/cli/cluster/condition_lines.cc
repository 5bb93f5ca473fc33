#include "cli/cluster/condition_lines.h"

#include <fmt/format.h>

#include <map>

#include "platform/http/printable.h"
#include "server/config/typed.h"

namespace synod::cli {

std::string condition_lines(const json::Value& conditions) {
  constexpr int alike_max = 3;
  std::map<std::string_view, int> counts;
  std::string lines;
  bool has_more = false;
  for (const json::Value& one : conditions.items()) {
    if (++counts[one["code"].as_string()] > alike_max) {
      has_more = true;
      continue;
    }
    lines += fmt::format(" {:8} {}\n          {}\n", one["severity"].as_string(),
                         http::printable(one["cause"].as_string()),
                         as_typed(http::printable(one["advice"].as_string())));
  }
  return lines + (has_more ? as_typed("          There are more: synod get conditions\n") : "");
}

}  // namespace synod::cli
