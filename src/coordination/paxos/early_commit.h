// A follower's side of early commit notices (docs/decisions/consensus.md).
//
// Where the leader and one follower are a quorum, a slot is chosen as soon as both have it on disk.
// The leader says when its copy is durable (EarlyCommit), and the follower delivers when its own
// is, a round trip before it would hear Chosen.
//
// Invariants  E1 a notice ends before the first change of members or readmission that is not
//                chosen. So one membership is in force, and leader and follower are a quorum of it
//                under the incarnations that it names.
//             E2 the follower delivers only what is durable here in the notice's ballot, and only
//                while it has promised no higher one.
//             E3 a slot may be delivered before the leader knows that it is chosen. So the leader's
//                reads wait for the last slot of any notice.
//             E4 notices are sent only while every voter is known to support them.
#pragma once

#include <cstdint>

#include "coordination/paxos/acceptor.h"

namespace synod::paxos {

class EarlyCommits {
 public:
  // Precondition: it is from the leader of its ballot, and names this incarnation.
  void on_notice(const Step& step, Acceptor& acceptor, const EarlyCommit& m);
  // This node's own, which comes when its records are durable.
  void on_accepted(const Step& step, Acceptor& acceptor, const Accepted& m);

  std::uint64_t digest(const Acceptor& acceptor) const;

 private:
  bool is_current(const Acceptor& acceptor, Ballot ballot);
  void deliver(const Step& step, Acceptor& acceptor) const;

  Ballot ballot_;  // of both slots
  Slot notified_;
  Slot durable_;
};

}  // namespace synod::paxos
