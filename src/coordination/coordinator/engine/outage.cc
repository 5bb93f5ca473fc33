#include "coordination/coordinator/engine/outage.h"

#include <fmt/format.h>

#include <algorithm>

namespace synod::coordinator {
namespace {

// A change of leader is no news; that none was found is.
constexpr Duration leaderless_said_after = Duration::millis(1000);

std::string names_of(const std::vector<NodeId>& nodes) {
  std::string text;
  for (const NodeId node : nodes) {
    text += fmt::format("{}{}", text.empty() ? "" : ", ", node.value());
  }
  return text;
}

}  // namespace

std::string lost_log_reason(const LostLog& lost, NodeId self,
                            const std::vector<paxos::Member>& configured, bool alone) {
  const auto parent = [](const std::string& path) { return path.substr(0, path.rfind('/')); };
  const std::string logs = parent(lost.log_directory);
  const std::string data = parent(lost.snapshot_directory);
  std::string others;
  for (const paxos::Member& member : configured) {
    others += member.observer ? "" : fmt::format(",{}", member.node.value());
  }
  std::string text = fmt::format(
      "the log of this server is missing: {} is new, but {} is not. If the log is elsewhere, move "
      "it back or set dataLogDir to its directory. ",
      lost.log_directory, lost.snapshot_directory);
  text += alone ? ""
                : "Its contents are being requested from the other servers; if they have lost "
                  "their logs too, ";
  if (lost.snapshot == Slot()) {
    return text + fmt::format(
                      "{} restore a backup (synod restore): there is no snapshot either. To start "
                      "with an empty tree, remove {}",
                      alone ? "Otherwise" : "then", lost.snapshot_directory);
  }
  return text + fmt::format(
                    "{} continue from the snapshot of slot {}, losing later writes: synod data "
                    "recover --dir={}{} --id={}{} --yes",
                    alone ? "Otherwise" : "then", lost.snapshot.value(), logs,
                    logs == data ? "" : " --snapshots=" + data, self.value(),
                    alone ? "" : " --members=" + others.substr(1));
}

std::string outage_reason(const OutageFacts& facts) {
  if (facts.role.role == paxos::Role::leader) {
    return "this server is the leader, but its first entry is not committed yet";
  }
  if (facts.role.leader != NodeId()) {
    return fmt::format(
        "server {} is the leader and its messages arrive, but it is unreachable from here",
        facts.role.leader.value());
  }
  std::vector<NodeId> away;  // voters that this server has no connection to
  std::vector<paxos::Member> voters;
  const bool founded = facts.role.role != paxos::Role::unfounded;
  for (const paxos::Member& member :
       founded ? facts.core.membership().members() : facts.configured) {
    if (member.observer) {
      continue;
    }
    voters.push_back(member);
    if (member.node != facts.self && !facts.is_connected(member.node)) {
      away.push_back(member.node);
    }
  }
  if (!founded && facts.lost.has_value()) {
    return lost_log_reason(*facts.lost, facts.self, facts.configured, facts.alone);
  }
  if (!founded && facts.only_joins) {
    return "this server has no data, and waits to copy it from another control plane node. If none "
           "has any, see \"Lost state directory\" in docs/disaster-recovery.md";
  }
  if (!founded && away.empty()) {
    return "the ensemble is bootstrapping";
  }
  if (!founded) {
    const auto first = std::min_element(
        voters.begin(), voters.end(), [](const auto& a, const auto& b) { return a.node < b.node; });
    return fmt::format(
        "waiting to bootstrap or join the ensemble: no connection to server {}. If all servers are "
        "new, a majority can bootstrap: create a file `initialize` beside the myid of server {} "
        "and restart that server",
        names_of(away), first->node.value());
  }
  const bool quorum = facts.core.membership().quorum(
      [&](const paxos::Member& member) { return !std::ranges::contains(away, member.node); });
  std::string text;
  if (!quorum) {
    text = fmt::format(
        "no leader: {} of {} voters are reachable from here (no connection to server {}), which is "
        "no quorum",
        voters.size() - away.size(), voters.size(), names_of(away));
  } else if (facts.role.role == paxos::Role::learner) {
    text = "no leader is known; this server is catching up and cannot vote yet";
  } else {
    text = fmt::format("no leader is known: an election is in progress (ballot {}.{} was promised)",
                       facts.role.ballot.number, facts.role.ballot.node.value());
  }
  if (facts.core.identity().in_doubt) {
    text +=
        "; the tail of this server's log is in doubt: its vote counts once all voters have "
        "responded";
  }
  return text;
}

void OutageLog::note(const ClusterView& view) {
  const Instant now = lane_.now();
  if (view.serving) {
    if (!logged_.empty()) {
      lane_.log().info("engine", "a leader is known again after {} ms: server {}",
                       (now - served_at_).millis(), view.leader.value());
      logged_.clear();
    }
    served_at_ = now;
  } else if (view.reason != logged_ && now - served_at_ >= leaderless_said_after) {
    logged_ = view.reason;
    lane_.log().warning("engine", "{}", view.reason);
  }
}

}  // namespace synod::coordinator
