// When the lines of a task's output were written, and which of both streams came first, as far as
// its executor has noted it (orchestration/executor/output_times.h).
//
// Threads  asks the Disk, as files.h.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "orchestration/agent/io/files.h"

namespace synod::agent {

// Holds for this line of the piece, from 0, and for those after it until the next.
struct LineTime {
  std::uint64_t line = 0;
  std::int64_t at_ms = 0;
  std::uint64_t before = 0;  // bytes of both streams together: what has less was written earlier
};

// `stream`: "stdout" or "stderr". Empty if nothing was noted.
std::vector<LineTime> times_of(ports::Disk& disk, const std::string& sandbox,
                               const std::string& stream, const Piece& piece);

}  // namespace synod::agent
