// Synod's commands for those of kubectl, Nomad and Docker.
#pragma once

#include <string_view>

namespace synod::cli {

// Empty if there is none.
std::string_view equivalent_of(std::string_view command);

}  // namespace synod::cli
