// What monitors ask about the time since the start: how long nobody led, how long snapshots took.
//
// Purity  Numbers only. Owned by the engine, confined to its Lane.
#pragma once

#include <utility>

#include "coordination/coordinator/messages/shared.h"
#include "platform/base/instant.h"

namespace synod::coordinator {

class Tally {
 public:
  explicit Tally(Instant started) : unserved_since_(started) {}

  void session_expired() { ++sessions_expired_; }
  void snapshot_begins(Instant now, Zxid zxid) {
    snapshot_began_ = now;
    snapshot_under_way_ = zxid;
  }
  void snapshot_is_written(Instant now, WallTime wall) {
    snapshots_.add(now - snapshot_began_);
    snapshot_zxid_ = snapshot_under_way_;
    snapshot_at_ms_ = wall.millis;
  }

  // Whenever the view is made: looks at its role, and writes down the rest.
  void look(Instant now, ClusterView& view) {
    if (view.serving && !std::exchange(serves_, true)) {
      unserved_.add(now - unserved_since_);
    } else if (!view.serving && std::exchange(serves_, false)) {
      unserved_since_ = now;
    }
    const bool leads = view.role == paxos::Role::leader;
    if (leads && !std::exchange(leads_, true)) {
      leads_since_ = now;
    }
    leads_ = leads;
    view.leading = leads ? now - leads_since_ : Duration();
    view.sessions_expired = sessions_expired_;
    view.unserved = unserved_;
    view.snapshots = snapshots_;
    view.snapshot_zxid = snapshot_zxid_;
    view.snapshot_at_ms = snapshot_at_ms_;
  }

 private:
  std::uint64_t sessions_expired_ = 0;
  bool serves_ = false;
  Instant unserved_since_;
  Histogram unserved_;
  bool leads_ = false;
  Instant leads_since_;
  Histogram snapshots_;
  Instant snapshot_began_;
  Zxid snapshot_under_way_;
  Zxid snapshot_zxid_{-1};
  std::int64_t snapshot_at_ms_ = -1;
};

}  // namespace synod::coordinator
