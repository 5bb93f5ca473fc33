// Bugs planted on purpose in the service of etcd's API, as those of platform/base/planted.h: a
// runtime value that only the simulator and tests set.
#pragma once

namespace synod::coordinator {

enum class PlantedKeyBug {
  none,
  read_without_barrier,     // a linearizable read is served from what this replica has
  write_resent_as_new,      // after a change of leader unanswered writes get new numbers
  watch_skips_at_catch_up,  // a watch loses a revision between history and live events
  watch_repeats_at_start,   // a watch from the current revision hears it twice
  progress_overtakes,       // a progress request is answered while a watch is catching up
  renewal_not_replicated,   // a keepalive is answered from this replica alone
  lease_expires_early,      // the leader ends a lease after half of its time
};

}  // namespace synod::coordinator
