// The passwd entry of a user that is only a number. Its name is that number, so that a program
// which reports its user, such as a framework, names the right one.
//
// Purity  Functions of their arguments.
#pragma once

#include <cstdint>
#include <string>

namespace synod::containerizer {

inline std::string with_passwd_entry(std::string passwd, std::uint32_t uid, std::uint32_t gid,
                                     const std::string& home) {
  const bool is_plain = !home.empty() && home.find_first_of(":\n") == std::string::npos;
  passwd += passwd.empty() || passwd.ends_with('\n') ? "" : "\n";
  return passwd + std::to_string(uid) + ":x:" + std::to_string(uid) + ":" + std::to_string(gid) +
         "::" + (is_plain ? home : "/") + ":/bin/sh\n";
}

}  // namespace synod::containerizer
