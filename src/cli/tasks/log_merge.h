// The streams of several tasks, printed in the order in which they were written.
#pragma once

#include <cstdint>
#include <cstdio>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/client/logs.h"

namespace synod::cli {

struct LogTimes {
  bool are_shown = false;
  std::optional<std::int64_t> since_ms = {};
};

// `since`: empty, a duration before `now`, or a time in UTC.
Result<LogTimes> log_times_of(bool are_shown, const std::string& since, WallTime now);

class LogMerge {
 public:
  using FileOf = std::function<std::FILE*(const LogTail&)>;

  LogMerge(LogTimes times, FileOf file_of) : times_(times), file_of_(std::move(file_of)) {}

  // Prints what is new of each, and returns a status for each. One that fails holds back no other.
  std::vector<Status> print(const std::vector<std::unique_ptr<LogTail>>& tails);

 private:
  void print_next(LogTail& tail);

  const LogTimes times_;
  const FileOf file_of_;
  bool has_warned_ = false;
};

}  // namespace synod::cli
