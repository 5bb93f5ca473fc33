// The logs of several apps in one stream.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cli/tasks/log_merge.h"
#include "server/session/session.h"

namespace synod::cli {

struct MergedLogs {
  std::string command;             // for messages
  std::vector<std::string> names;  // of apps, or instances
  bool follow = false;
  std::int64_t tail = -1;  // lines of each instance
  LogTimes times = {};
  // What begins each line of that instance; empty: nothing.
  std::function<std::string(const std::string&)> prefix_of = {};
  std::map<Launch, std::string> earlier = {};  // printed too; with the names of their instances
  std::set<Launch> skipped = {};
  // If set, it alone decides when following ends.
  std::function<bool()> is_over = {};
};

// Both streams go to standard output. A stopped app is shown by its last run, and one that has not
// started is no error. The exit code.
int print_merged_logs(Session& session, const Target& target, const MergedLogs& logs);

}  // namespace synod::cli
