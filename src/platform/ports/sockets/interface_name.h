// The machine's end of a container's network, or of its group's.
#pragma once

#include <string>

namespace synod::ports {

// Names of interfaces have 15 characters.
inline std::string interface_of(const std::string& container_id) {
  std::string digits;
  for (const char c : container_id) {
    digits += c == '-' || digits.size() == 10 ? "" : std::string(1, c);
  }
  return "synod" + digits;
}

}  // namespace synod::ports
