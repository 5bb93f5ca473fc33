// Early commit notices: the follower's side, then the leader's.
#include "coordination/paxos/early_commit.h"

#include <algorithm>
#include <utility>

#include "coordination/paxos/leader.h"
#include "platform/base/checksum.h"

namespace synod::paxos {

// E2. After a higher promise the log may be about to be replaced above what is known as chosen.
bool EarlyCommits::is_current(const Acceptor& acceptor, Ballot ballot) {
  if (ballot != acceptor.promised() || ballot != acceptor.adopted()) {
    return false;
  }
  if (ballot != ballot_) {
    *this = EarlyCommits();
    ballot_ = ballot;
  }
  return true;
}

void EarlyCommits::on_notice(const Step& step, Acceptor& acceptor, const EarlyCommit& m) {
  if (is_current(acceptor, m.ballot)) {
    notified_ = std::max(notified_, m.through);
    deliver(step, acceptor);
  }
}

void EarlyCommits::on_accepted(const Step& step, Acceptor& acceptor, const Accepted& m) {
  if (is_current(acceptor, m.ballot)) {
    durable_ = std::max(durable_, m.last);
    deliver(step, acceptor);
  }
}

void EarlyCommits::deliver(const Step& step, Acceptor& acceptor) const {
  const bool at_once = step.options.planted == PlantedBug::early_commit_before_flush;
  acceptor.choose(step, at_once ? notified_ : std::min(notified_, durable_));
}

// Slots of an earlier ballot, and those that are chosen, have no effect any more.
std::uint64_t EarlyCommits::digest(const Acceptor& acceptor) const {
  const Slot chosen = acceptor.history().chosen();
  const auto pending = [&](Slot slot) {
    return ballot_ == acceptor.promised() && slot > chosen ? slot.value() : 0;
  };
  return hash_mix(pending(notified_), pending(durable_));
}

// ---- the leader

void Leader::note_origins(const std::vector<NodeId>& origins, Slot slot) {
  for (const NodeId origin : origins) {
    if (const auto it = peers_.find(origin); it != peers_.end() && origin != self_) {
      it->second.awaited = slot;
    }
  }
}

// Only to followers whose clients wait: a notice costs a message, and delays reads (E3).
void Leader::send_early_commits(const Step& step, const Acceptor& acceptor,
                                const std::set<NodeId>& supporting) {
  if (!serving_) {
    return;
  }
  const History& history = acceptor.history();
  const Progress& own = peers_.at(self_);
  Slot durable = own.accepted;
  if (!history.changes().empty() &&
      step.options.planted != PlantedBug::early_commit_across_change) {
    durable = std::min(durable, Slot(history.changes().front().slot.value() - 1));
  }
  for (auto& [peer, progress] : peers_) {
    const Slot through = std::min(durable, progress.awaited);
    if (through <= std::max(history.chosen(), progress.notified) ||
        !is_quorum_with(history.membership(), peer)) {
      continue;
    }
    const bool supported = std::ranges::all_of(history.membership().members(), [&](const auto& m) {
      return m.observer || m.node == self_ || supporting.contains(m.node);
    });
    if (supported) {
      step.send(peer, EarlyCommit{ballot_, through, progress.incarnation});
    } else if (step.options.planted == PlantedBug::early_commit_as_chosen) {
      step.send(peer, Chosen{ballot_, through});
    } else {
      return;
    }
    progress.notified = through;
    notified_ = std::max(notified_, through);
  }
}

// E1. A voter in doubt does not count here, even if all have vouched for it.
bool Leader::is_quorum_with(const Membership& membership, NodeId peer) const {
  const Progress& progress = peers_.at(peer);
  if (!progress.adopted || progress.replication.mode() != Replication::Mode::accepting ||
      progress.replication.streaming()) {
    return false;
  }
  return membership.quorum([&](const Member& member) {
    return (member.node == self_ || member.node == peer) &&
           peers_.at(member.node).incarnation == member.incarnation;
  });
}

// E3.
Slot Leader::read_slot(const Options& options, const Acceptor& acceptor) const {
  const Slot chosen = acceptor.history().chosen();
  return options.planted == PlantedBug::early_commit_not_read ? chosen
                                                              : std::max(chosen, notified_);
}

// Held here and not by the owner: if the leadership ends, that slot may stay empty for ever.
void Leader::answer_read(const Step& step, const Acceptor& acceptor, const ReadReady& read) {
  if (read.slot <= acceptor.history().chosen()) {
    step.effects.emplace_back(read);
  } else {
    reads_held_.push_back(read);
  }
}

void Leader::release_reads(const Step& step, const Acceptor& acceptor) {
  for (const ReadReady& read : std::exchange(reads_held_, {})) {
    answer_read(step, acceptor, read);
  }
}

}  // namespace synod::paxos
