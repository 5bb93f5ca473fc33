// What stands in a file that a user names.
#pragma once

#include <string>

#include "platform/base/input_limits.h"
#include "platform/base/result.h"

namespace synod::cli {

// Of a file without a limit of its own. The largest is a package for `cluster upgrade`.
inline constexpr limits::Limit any_file_limit{"file_size", 256 << 20, "bytes", "a file",
                                              "rejected"};
// What no cluster accepts, whatever its jute.maxbuffer or --max-request-bytes.
inline constexpr limits::Limit stored_value_limit{"value_size", limits::zk_frame_size_bytes_limit,
                                                  "bytes", "the value of a znode or key",
                                                  "rejected"};

// All of it; "-" is standard input. A directory or a failed read is an error, never an empty text.
// Reading stops with too_large beyond the limit, or beyond `slack` more bytes, which the caller may
// strip.
Result<std::string> read_content(const std::string& path,
                                 const limits::Limit& limit = any_file_limit,
                                 std::size_t slack = 0);

}  // namespace synod::cli
