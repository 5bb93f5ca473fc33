// URIs as people may see them.
#pragma once

#include <string>

namespace synod::translate {

// Without "user:password@".
std::string without_userinfo(const std::string& uri);

}  // namespace synod::translate
