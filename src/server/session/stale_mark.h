// How an ingress or a data plane tells its node's agent that its service table gets no updates: it
// keeps touching an empty file, which needs no room on the disk and expires with the process.
//
// Threads  Confined to its Lane, which uses the disk only while the table is stale.
#pragma once

#include <functional>
#include <string>

#include "platform/ports/lane.h"

namespace synod::cli {

class StaleMark {
 public:
  // Does nothing if `work_dir` is empty.
  StaleMark(ports::Lane& lane, std::string work_dir, std::function<bool()> is_current);
  ~StaleMark() { lane_.cancel(timer_); }
  StaleMark(const StaleMark&) = delete;
  StaleMark& operator=(const StaleMark&) = delete;

 private:
  void look();

  ports::Lane& lane_;
  const std::string work_dir_;
  const std::function<bool()> is_current_;
  int misses_ = 0;
  ports::TimerId timer_;
};

bool has_stale_mark(const std::string& work_dir, WallTime now);
// For any file that is used so. Its time is that of the clock which the reader compares it with.
void touch(const std::string& path, WallTime now);
bool is_recently_touched(const std::string& path, WallTime now);

}  // namespace synod::cli
