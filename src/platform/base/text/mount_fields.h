// The fields of docker's option "mount".
#pragma once

#include <string>
#include <vector>

#include "platform/base/text/strings.h"

namespace synod::text {

// A line of CSV, as for docker: a field in double quotes may hold commas.
inline std::vector<std::string> mount_fields(std::string_view value) {
  std::vector<std::string> fields;
  bool is_quoted = false;
  for (std::string_view part : split(value, ',')) {
    if (is_quoted) {
      fields.back() += ',';
    } else {
      fields.emplace_back();
      is_quoted = part.starts_with('"');
      part.remove_prefix(is_quoted ? 1 : 0);
    }
    if (is_quoted && part.ends_with('"')) {
      is_quoted = false;
      part.remove_suffix(1);
    }
    fields.back() += part;
  }
  return fields;
}

}  // namespace synod::text
