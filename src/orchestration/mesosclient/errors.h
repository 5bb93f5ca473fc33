// What an ERROR event of the scheduler API means. The protocol has no code for it: Mesos' masters
// and ours send these texts to the letter, and frameworks compare them.
//
// Threads  plain functions.
#pragma once

#include <cstdint>
#include <string_view>

namespace synod::mesosclient {

enum class ErrorKind : std::uint8_t {
  failed_over,  // another scheduler has subscribed with the framework's id
  removed,      // the framework is gone, and so are its tasks
  other,
};

inline ErrorKind error_kind(std::string_view message) {
  return message == "Framework failed over"        ? ErrorKind::failed_over
         : message == "Framework has been removed" ? ErrorKind::removed
                                                   : ErrorKind::other;
}

}  // namespace synod::mesosclient
