// Users of an image, by its own passwd and group.
//
// Purity  Functions of their arguments.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "platform/base/result.h"

namespace synod::containerizer {

struct User {
  std::uint32_t uid = 0;
  std::uint32_t gid = 0;
  std::vector<std::uint32_t> groups;  // additional ones
  std::string home;                   // empty: unknown
};

// "name", "uid", "name:group", "uid:gid" by the texts of passwd and group, as docker does it.
Result<User> find_user(const std::string& text, const std::string& passwd,
                       const std::string& group);

}  // namespace synod::containerizer
