// Two texts, compared line by line.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace synod::cli {

// Lines that begin with "- ", "+ " or, for up to two unchanged ones around them, "  ". "@@ line N"
// precedes each run of them, with its place in `after`.
std::vector<std::string> line_diff(std::string_view before, std::string_view after);

}  // namespace synod::cli
