// What an operator has added to a joined node's zoo.cfg.
#pragma once

#include <string>

namespace synod::cli {

// The lines that `synod join` has not written.
std::string own_settings(const std::string& config);

}  // namespace synod::cli
