// How much of a task's output is kept, as users say it.
//
// Source  Mesos 1.11, stout/bytes.hpp for sizes. The label is ours: in a TaskInfo, or of an app.
#pragma once

#include <cstdint>
#include <string>

#include "platform/base/result.h"

namespace synod::translate {

// "off" (all is kept), "10MB" (the files of each stream, ten of them), "5x100MB", or
// "default": as the agent has it, otherwise ten files of 10 MB.
inline constexpr char output_label[] = "output.rotate";
inline constexpr char output_as_usual[] = "default";

struct KeptOutput {
  std::uint64_t file_size_max = 10 << 20;  // 0: one file that grows
  std::uint32_t files = 10;                // of each stream, with the one that is being written

  friend bool operator==(const KeptOutput&, const KeptOutput&) = default;
};

// "10MB", "1.5GB" in bytes. invalid_argument otherwise, with the text in the message.
Result<std::uint64_t> size_from_text(const std::string& text);
// Of the label's value.
Result<KeptOutput> kept_output_from(const std::string& text);

}  // namespace synod::translate
