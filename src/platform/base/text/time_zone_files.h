// The files of a node that any container may mount read-only.
#pragma once

#include <string_view>

namespace synod::text {

inline bool is_time_zone_file(std::string_view path) {
  return path == "/etc/localtime" || path == "/etc/timezone";
}

}  // namespace synod::text
