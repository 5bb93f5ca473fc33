// Judges whether a leader's own disk is slow while those of a quorum are not: then another server
// should lead. The time in which the others commit a slot without this disk is an upper bound of
// their flush time. A local flush counts as slow only if it takes a multiple of that.
//
// Threads  Confined to the engine's Lane.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "platform/base/instant.h"

namespace synod::coordinator {

struct DiskWatchOptions {
  Duration slow_flush = Duration::millis(40);
  std::int64_t slow_factor = 2;  // times the others' commit
  int slow_flushes_max = 8;      // in a row
  // The slower they are the fewer it takes: so long together, but never fewer than that.
  Duration slow_together_max = Duration::millis(1000);
  int slow_flushes_min = 3;
  Duration stall_max = Duration::millis(1000);
  // Higher, since a single flush decides, and it may wait behind the syncs that end a snapshot
  // and begin a segment.
  std::int64_t stall_factor = 8;
};

class DiskWatch {
 public:
  explicit DiskWatch(DiskWatchOptions options = {}) : options_(options) {}

  // Leads from now on.
  void begin();
  // Something waits to be flushed from now on. Needed only where nothing waited.
  void waits(Instant now);
  bool waiting() const { return waiting_; }
  // The others committed a slot that is not flushed here yet, so long after it was proposed.
  void committed_by_others(Duration took);
  // A flush of our own ended; `waits`: for another one. True: hand over.
  bool flushed(Instant now, Duration took, bool waits);
  // Now and then. True: hand over.
  bool stalled(Instant now) const;

  // The measurements behind a hand-over, for the log.
  std::string comparison(Instant now) const;
  // For a server without a leader; empty if the disk is no likely cause.
  std::string slowness(Instant now) const;

 private:
  DiskWatchOptions options_;
  int slow_ = 0;
  Duration slow_together_;
  bool waiting_ = false;
  // When the last flush ended, or when the first record came that waits.
  Instant since_;
  std::optional<Duration> others_;  // their fastest commit since then
  Duration last_flush_;
  Duration last_others_;  // during that flush
};

}  // namespace synod::coordinator
