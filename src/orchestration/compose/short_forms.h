// The short ways to write a key, such as "8080:80" or "./data:/data:ro", as their long ones.
#pragma once

#include <string_view>

#include "orchestration/compose/node.h"

namespace synod::compose {

// `pattern` is the node's Key::path. What is long already stays as it is. Errors have no place.
Status expand_short_form(std::string_view pattern, Node* node);

struct PortRange {
  int first = 0;
  int last = 0;
};
// "80", "8000-8010"
Result<PortRange> read_port_range(std::string_view text);

}  // namespace synod::compose
