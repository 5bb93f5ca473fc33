// A text as one word of a shell, whatever is in it.
//
// Purity  Pure.
#pragma once

#include <string>

namespace synod::containerizer {

std::string quoted(const std::string& text);

}  // namespace synod::containerizer
