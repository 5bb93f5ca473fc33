// What the Controller and the Registry count and time, for Mesos' metrics.
//
// Threads  plain values.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string_view>

#include "platform/base/instant.h"

namespace synod::master {

// The last durations of something that is done again and again.
struct Timings {
  static constexpr std::size_t kept_max = 256;

  void add(Duration took) {
    ++count;
    last.push_back(took);
    if (last.size() > kept_max) {
      last.pop_front();
    }
  }

  std::deque<Duration> last;  // oldest first
  std::uint64_t count = 0;
};

struct Statistics {
  std::map<std::string_view, std::uint64_t> messages;  // by the end of "master/messages_"
  std::uint64_t unreachable_scheduled = 0;
  Timings allocation_runs;
  Timings registry_writes;
  Duration registry_read;  // when this master became the leader
  std::size_t registry_queued = 0;
};

}  // namespace synod::master
