// How long a ballot may take until it has chosen a slot.
//
// A ballot that times out may only have needed more time: for slow flushes, slow links, or a long
// tail of the log that the next ballot sends again. So each ballot gets as long as the failed ones
// before it took together, which doubles the timeout; ballots that collide and end at once add
// nothing. The flushes of an election are allowed for from the start, at the local disk's speed.
// Once a slot is chosen, a silent leader is detected after election_timeout again
// (docs/decisions/consensus.md).
#pragma once

#include <optional>
#include <string>

#include "coordination/paxos/options.h"

namespace synod::paxos {

class BallotTimeout {
 public:
  void on_ballot(Instant now, const Options& options);
  void on_chosen() { first_ballot_at_.reset(); }
  void on_flush(Duration took) { flush_ = took; }

  Duration current(const Options& options) const;
  // How long a candidate that has given up waits for its rival's prepare, which leaves only after
  // the rival's flush. If it stood again before that, they could outbid each other for ever.
  Duration rival_pause(const Options& options) const;
  // Why a candidate gives up, for the log.
  std::string describe_expiry(const Options& options) const;

 private:
  std::optional<Instant> first_ballot_at_;  // since a slot was chosen
  Duration backoff_;
  Duration flush_;  // the last one
};

}  // namespace synod::paxos
