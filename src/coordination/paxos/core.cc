#include "coordination/paxos/core.h"

#include "coordination/paxos/replica.h"

namespace synod::paxos {

Core::Core(const Options& options, const Recovered& recovered)
    : replica_(std::make_unique<Replica>(options, recovered)) {}
Core::~Core() = default;
Core::Core(const Core& other) : replica_(std::make_unique<Replica>(*other.replica_)) {}
Core& Core::operator=(const Core& other) {
  *replica_ = *other.replica_;
  return *this;
}
Core::Core(Core&&) noexcept = default;
Core& Core::operator=(Core&&) noexcept = default;

void Core::step(const Event& event, Effects& effects) { replica_->step(event, effects); }

Role Core::role() const { return replica_->role(); }
bool Core::serving() const { return replica_->leading().serving(); }
bool Core::can_propose() const { return replica_->can_propose(); }
ChangeVerdict Core::may_change(Instant now, const Membership& members) const {
  return replica_->may_change(now, members);
}
NodeId Core::leader() const { return replica_->leader(); }
Ballot Core::promised() const { return replica_->acceptor().promised(); }
Ballot Core::adopted() const { return replica_->acceptor().adopted(); }
Slot Core::last() const { return replica_->acceptor().history().last(); }
Chain Core::chain() const { return replica_->acceptor().history().chain(); }
Slot Core::chosen() const { return replica_->acceptor().history().chosen(); }
const Membership& Core::membership() const { return replica_->acceptor().history().membership(); }
std::vector<const Membership*> Core::configurations() const {
  const History& history = replica_->acceptor().history();
  return history.configurations(history.chosen(), history.last());
}
const IdentityRecord& Core::identity() const { return replica_->founding().identity(); }
RulesVersion Core::agreed_rules() const {
  return replica_->leading().agreed_rules(replica_->acceptor());
}
bool Core::all_know(RulesVersion rules) const {
  return replica_->leading().all_know(rules, replica_->acceptor());
}
bool Core::is_caught_up(Instant now, NodeId peer) const {
  const Options& options = replica_->options();
  const auto found = replica_->leading().peers().find(peer);
  if (!replica_->leading().leads() || found == replica_->leading().peers().end()) {
    return false;
  }
  const Progress& progress = found->second;
  return progress.adopted && progress.heard_within(options.election_timeout, now) &&
         progress.accepted.value() + options.slots_in_flight_max >= chosen().value();
}
bool Core::holds_lease(Instant now) const {
  return replica_->leading().holds_lease(replica_->options(), now, replica_->acceptor());
}
Slot Core::read_slot() const {
  return replica_->leading().read_slot(replica_->options(), replica_->acceptor());
}
Core::Followers Core::followers() const {
  Followers followers;
  for (const auto& [node, progress] : replica_->leading().peers()) {
    const bool follows = replica_->leading().leads() && progress.adopted &&
                         node != replica_->leading().ballot().node;
    followers.following += follows ? 1 : 0;
    const Member* member = membership().find(node);
    const bool observes = member == nullptr || member->observer;
    const bool synced = follows && progress.accepted >= chosen();
    followers.synced += synced && !observes ? 1 : 0;
    followers.synced_observers += synced && observes ? 1 : 0;
  }
  return followers;
}
std::uint64_t Core::digest() const { return replica_->digest(); }
std::optional<std::string> Core::check() const { return replica_->check(); }

std::ostream& operator<<(std::ostream& out, const Core& core) {
  return out << core.role() << " promised=" << core.promised() << " adopted=" << core.adopted()
             << " last=" << core.last() << " chosen=" << core.chosen()
             << " leader=" << core.leader();
}

}  // namespace synod::paxos
