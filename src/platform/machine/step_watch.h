// How long the tasks of a Lane keep it, and which one did for longest.
//
// Threads  Of its Lane.
// Memory   The longest of each of the last seconds.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "platform/base/instant.h"
#include "platform/base/log.h"
#include "platform/ports/steps.h"

namespace synod::machine {

class StepWatch {
 public:
  // One that does not watch costs nothing.
  explicit StepWatch(bool watches) : watches_(watches) {}

  // The thread has slept, or may have.
  void begin() {
    if (watches_) {
      look(&clock_, &work_);
    }
  }
  // What the present task is about; the first name counts.
  void name(std::string_view what) {
    if (watches_ && what_.empty()) {
      what_.assign(what.substr(0, what_size_max));
    }
  }
  // A task has ended: `kind`, unless it was named.
  void done(const char* kind, Log& log) {
    if (watches_) {
      measure(kind, log);
    }
  }
  // Of the last `span`, at most two minutes.
  ports::Steps lately(Duration span) const;

 private:
  static constexpr std::size_t what_size_max = 80;
  struct Second {
    std::int64_t number = -1;
    ports::Steps steps;
  };

  static void look(Instant* clock, Duration* work);
  void measure(const char* kind, Log& log);

  const bool watches_;
  Instant clock_;  // when the task at hand began
  Duration work_;  // of this thread, then
  std::string what_;
  std::array<Second, 120> seconds_;
  Instant said_at_;  // in the log
};

}  // namespace synod::machine
