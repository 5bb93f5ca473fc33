// What the edges of etcd's API ask of the engine besides writes and barriers.
#include <algorithm>

#include "coordination/coordinator/config/member_change.h"
#include "coordination/coordinator/engine/engine.h"

namespace synod::coordinator {

void Engine::take(const TokenUsed& m) {
  const ports::WriteHold hold(shared_.gate);
  shared_.token_uses.extend(m.signature, m.valid_until, lane_.wall());
}

void Engine::take(const MoveLeader& m) {
  if (links_ != nullptr && links_->up(m.successor) &&
      core_->is_caught_up(lane_.now(), m.successor)) {
    step(paxos::HandOver{lane_.now(), m.successor});
  }
}

void Engine::take(CallsCounted&& m) {
  const ports::WriteHold hold(shared_.gate);
  shared_.etcd_metrics.edges[m.edge] = std::move(m.counts);
}

void Engine::count_for_peer(NodeId peer, std::optional<Duration> round_trip) {
  if (shared_.inboxes.empty() || !shared_.inboxes.back().of_keys) {
    return;
  }
  const ports::WriteHold hold(shared_.gate);
  PeerMetrics& metrics = shared_.etcd_metrics.peers[peer];
  if (round_trip.has_value()) {
    metrics.round_trips.add(*round_trip);
  } else {
    ++metrics.failures;
  }
}

// As judge_reconfig(), but the edge has checked the caller. The entry has only settings, which
// every release applies.
void Engine::judge_member_change(const znode::Command& command) {
  using zkwire::Code;
  const auto change = decode_member_change(std::get<znode::Reconfigure>(command.request).request);
  if (!change.has_value()) {
    return fail_reconfig(Code::unimplemented, "this release does not know that change");
  }
  MembersChanged changed = change_member(addressed(core_->membership()), shared_.state.settings(),
                                         *change, shared_.state.last_zxid());
  if (changed.code != Code::ok) {
    return fail_reconfig(changed.code, changed.why);
  }
  if (change->kind == MemberChange::Kind::promote &&
      !core_->is_caught_up(lane_.now(), change->id)) {
    return fail_reconfig(Code::new_config_no_quorum, "the learner has not caught up");
  }
  const paxos::ChangeVerdict verdict = core_->may_change(lane_.now(), changed.members);
  if (verdict == paxos::ChangeVerdict::older_rules) {
    return fail_reconfig(Code::unimplemented, "a server runs a release without reconfiguration");
  }
  if (verdict != paxos::ChangeVerdict::ok && verdict != paxos::ChangeVerdict::not_synced) {
    return fail_reconfig(Code::reconfig_in_progress, "another reconfiguration is in progress");
  }
  // A member that gets another address does not count: that address may be wrong, and only a quorum
  // can correct it. Nor does one that still runs at its former address. A sole voter needs nobody.
  const auto runs_at = [this](NodeId node) -> std::optional<ports::HostPort> {
    if (const auto dialled = peers_.find(node); dialled != peers_.end()) {
      return dialled->second;
    }
    const auto own = options_.addresses.find(node);
    return own == options_.addresses.end() ? std::nullopt : peer_of(own->second);
  };
  const auto stays_reachable = [&](const paxos::Member& member) {
    const bool moves = change->kind == MemberChange::Kind::update &&
                       runs_at(member.node) != peer_of(member.address);
    return !moves &&
           (member.node == options_.self || (links_ != nullptr && links_->up(member.node) &&
                                             core_->is_caught_up(lane_.now(), member.node)));
  };
  const auto is_self = [this](const paxos::Member& member) { return member.node == options_.self; };
  if (verdict != paxos::ChangeVerdict::ok ||
      !(changed.members.quorum_of_all(is_self) || changed.members.quorum_of_all(stays_reachable))) {
    return fail_reconfig(Code::new_config_no_quorum, "no quorum of the new members is connected");
  }
  lane_.log().info("engine", "changing the membership to: {}", members_text(changed.members));
  znode::Command write = command;
  write.request = znode::UpdateSettings{std::move(changed.settings)};
  queue_.take_reconfig();
  change_ = core_->last().next();
  step(paxos::ProposeChange{lane_.now(), changed.members,
                            znode::encode_batch(batch_header(znode::rules_version_of_changes),
                                                {znode::encode_command(write)})});
}

void Engine::adjust_etcd_peers(std::map<NodeId, ports::HostPort>& wanted) const {
  // After `member update` a member listens at its old address until it is restarted.
  for (auto& [node, endpoint] : wanted) {
    if (links_ != nullptr && links_->direct(node) && peers_.contains(node)) {
      endpoint = peers_.at(node);
    }
  }
  // The leader may have been added while this server was down. TLS rejects hosts that it does not
  // dial, so the leader cannot introduce itself.
  if (role_.leader == NodeId() && !members_.empty()) {
    const NodeId highest = std::ranges::max(members_, {}, &paxos::Member::node).node;
    wanted.insert(options_.peers.upper_bound(highest), options_.peers.end());
  }
}

peer::MemberSettings Engine::member_settings() const {
  peer::MemberSettings answer;
  for (const auto& [name, value] : shared_.state.settings()) {
    if (options_.changes_etcd_members && (name == "config" || name.starts_with("etcd."))) {
      answer.names_and_values.insert(answer.names_and_values.end(), {name, value});
    }
  }
  return answer;
}

}  // namespace synod::coordinator
