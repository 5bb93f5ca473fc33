// Why nobody leads, or is known to, in words for people: mntr, `synod status`, the log.
#include <fmt/format.h>

#include <algorithm>

#include "coordination/coordinator/engine/engine.h"
#include "coordination/coordinator/messages/state_limit.h"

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

// Each side dials: it may be heard and not be reached.
bool Engine::speaks_to_leader() const {
  return role_.leader != NodeId() && links_ != nullptr && links_->up(role_.leader);
}

// With the command that goes on from what is left.
std::string Engine::why_lost() const {
  const auto parent = [](const std::string& path) { return path.substr(0, path.rfind('/')); };
  const std::string logs = parent(lost_->log_directory);
  const std::string data = parent(lost_->snapshot_directory);
  std::string others;
  for (const paxos::Member& member : options_.members) {
    others += member.observer ? "" : fmt::format(",{}", member.node.value());
  }
  const bool alone = wanted_peers().empty();
  std::string text = fmt::format(
      "the log of this server is missing: {} is new, but {} is not. If the log is elsewhere, move "
      "it back or set dataLogDir to its directory. ",
      lost_->log_directory, lost_->snapshot_directory);
  text += alone ? ""
                : "Its contents are being requested from the other servers; if they have lost "
                  "their logs too, ";
  if (lost_->snapshot == Slot()) {
    return text + fmt::format(
                      "{} restore a backup (synod restore): there is no snapshot either. To start "
                      "with an empty tree, remove {}",
                      alone ? "Otherwise" : "then", lost_->snapshot_directory);
  }
  return text + fmt::format(
                    "{} continue from the snapshot of slot {}, losing later writes: synod data "
                    "recover --dir={}{} --id={}{} --yes",
                    alone ? "Otherwise" : "then", lost_->snapshot.value(), logs,
                    logs == data ? "" : " --snapshots=" + data, options_.self.value(),
                    alone ? "" : " --members=" + others.substr(1));
}

std::string Engine::why_not_serving() const {
  if (role_.role == paxos::Role::leader) {
    return "this server is the leader, but its first entry is not committed yet";
  }
  if (role_.leader != NodeId()) {
    return fmt::format(
        "server {} is the leader and its messages arrive, but it is unreachable from here",
        role_.leader.value());
  }
  std::vector<NodeId> away;  // voters that this server has no connection to
  std::vector<paxos::Member> voters;
  const bool founded = role_.role != paxos::Role::unfounded;
  for (const paxos::Member& member : founded ? core_->membership().members() : options_.members) {
    if (member.observer) {
      continue;
    }
    voters.push_back(member);
    if (member.node != options_.self && (links_ == nullptr || !links_->up(member.node))) {
      away.push_back(member.node);
    }
  }
  if (!founded && lost_.has_value()) {
    return why_lost();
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
  const bool quorum = core_->membership().quorum([&](const paxos::Member& member) {
    return std::find(away.begin(), away.end(), member.node) == away.end();
  });
  std::string text;
  if (!quorum) {
    text = fmt::format(
        "no leader: {} of {} voters are reachable from here (no connection to server {}), which is "
        "no quorum",
        voters.size() - away.size(), voters.size(), names_of(away));
  } else if (role_.role == paxos::Role::learner) {
    text = "no leader is known; this server is catching up and cannot vote yet";
  } else {
    text = fmt::format("no leader is known: an election is in progress (ballot {}.{} was promised)",
                       role_.ballot.number, role_.ballot.node.value());
  }
  if (core_->identity().in_doubt) {
    text +=
        "; the tail of this server's log is in doubt: its vote counts once all voters have "
        "responded";
  }
  return text;
}

// Into the log, when it lasts.
void Engine::say_why(const ClusterView& view) {
  const Instant now = lane_.now();
  if (view.serving) {
    if (!why_said_.empty()) {
      lane_.log().info("engine", "a leader is known again after {} ms: server {}",
                       (now - served_at_).millis(), view.leader.value());
      why_said_.clear();
    }
    served_at_ = now;
  } else if (view.reason != why_said_ && now - served_at_ >= leaderless_said_after) {
    why_said_ = view.reason;
    lane_.log().warning("engine", "{}", view.reason);
  }
}

// Edges refuse by what waits, too: full is a little below the limit. Room is well below it, so that
// a state which stays near the limit is said once.
void Engine::watch_state_limit() {
  const std::uint64_t limit = options_.state_limit_bytes;
  if (limit == 0) {
    return;
  }
  const std::uint64_t size = size_bytes(shared_.state.counts());
  if (!state_full_ && size > limit - limit / 50) {
    state_full_ = true;
    lane_.log().warning("engine",
                        "the state takes {} bytes and its limit (synod.stateLimit) is {}: writes "
                        "that enlarge it are rejected with code {}, all other requests are served",
                        size, limit, static_cast<int>(state_limit_code));
  } else if (state_full_ && size < limit - limit / 20) {
    state_full_ = false;
    lane_.log().info("engine", "the state is below its limit again: {} of {} bytes", size, limit);
  }
}

}  // namespace synod::coordinator
