// Which came first: both streams of a task's output have a file each, and this one says how far
// both were at which time, so that readers can put their lines into one order.
//
// Format  `.times` in the sandbox, a line each: "1700000000000 5120 88", the time in ms and how
//         many bytes of stdout and stderr were written before what was written then. There is one
//         wherever the stream changes, and one a second while something is written.
// Rights  As of the output itself (output_file.h).
// Threads Confined to the Lane of its disk.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>

#include "platform/ports/disk.h"

namespace synod::executor {

class OutputTimes {
 public:
  // Beyond it the older half goes.
  static constexpr std::uint64_t size_max = 256 << 10;

  OutputTimes(ports::Disk& disk, std::string sandbox, std::string owner)
      : disk_(disk), sandbox_(std::move(sandbox)), owner_(std::move(owner)) {}

  // `which`: 0 stdout, 1 stderr. Without the file, which nothing depends on, readers know no order.
  void note(std::size_t which, std::uint64_t bytes, std::int64_t now_ms);

 private:
  void write(const std::string& line);
  void forget_the_older_half();

  ports::Disk& disk_;
  const std::string sandbox_;
  const std::string owner_;
  std::unique_ptr<ports::File> file_;
  std::uint64_t size_ = 0;
  std::array<std::uint64_t, 2> written_ = {0, 0};
  std::size_t last_ = 2;  // neither
  std::int64_t last_ms_ = 0;
};

}  // namespace synod::executor
