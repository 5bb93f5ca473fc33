// MoveLeader: asks the engine until the successor leads.
#include <algorithm>

#include "coordination/coordinator/config/etcd_members.h"
#include "coordination/coordinator/etcd/calls.h"

namespace synod::coordinator::etcd {
namespace {

constexpr Duration transfer_timeout = Duration::seconds(7);
constexpr etcdwire::WireError not_leader{9, "etcdserver: not leader"};

class LeaderTransfer final : public OpenCall {
 public:
  LeaderTransfer(Context& context, CallPtr call, NodeId successor)
      : OpenCall(std::move(call)),
        context_(context),
        successor_(successor),
        deadline_(context.edge.lane().now() + transfer_timeout) {}

  void tick(Instant now) override {
    const NodeId leader = context_.edge.read_shared(
        [](const Shared& shared) { return shared.view.serving ? shared.view.leader : NodeId(); });
    if (leader == successor_) {
      call().answer(etcdwire::respond(context_.edge.header()).take());
    } else if (now >= deadline_) {
      call().fail(keyspace::Failure::timed_out);
    } else if (call().is_open() && leader.value() == context_.edge.header().member) {
      context_.edge.tell_engine(MoveLeader{successor_});
    }
  }

 private:
  Context& context_;
  const NodeId successor_;
  const Instant deadline_;
};

}  // namespace

void serve_move_leader(Context& context, const CallPtr& call, const etcdwire::Message& request) {
  const keyspace::Failure denied = context.edge.read(
      [&call](const keyspace::Store& store) { return store.users().check_root(call->caller); });
  if (denied != keyspace::Failure::none) {
    return call->fail(denied);
  }
  const auto [leads, members] = context.edge.read_shared([](const Shared& shared) {
    return std::pair(shared.view.role == paxos::Role::leader,
                     etcd_members_in(shared.state.settings()));
  });
  const auto target = static_cast<std::uint64_t>(request.number(1));
  const auto is_target = [target](const EtcdMember& member) {
    return member.id.value() == target && !member.observes;
  };
  if (!leads) {
    return call->fail(not_leader);
  }
  if (target != context.edge.header().member && std::ranges::none_of(members, is_target)) {
    return call->fail({9, "etcdserver: bad leader transferee"});
  }
  const NodeId successor(static_cast<std::uint32_t>(target));
  context.keep(std::make_unique<LeaderTransfer>(context, call, successor));
}

}  // namespace synod::coordinator::etcd
