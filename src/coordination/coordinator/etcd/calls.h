// What serves the calls, by service.
//
// Threads  Confined to the edge's Lane.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "coordination/coordinator/config/client_auth.h"
#include "coordination/coordinator/config/etcd_keys.h"
#include "coordination/coordinator/etcd/call.h"
#include "coordination/coordinator/etcd/key_budgets.h"
#include "coordination/coordinator/etcd/key_edge.h"
#include "coordination/coordinator/etcd/watches.h"
#include "coordination/keyspace/read.h"

namespace synod::coordinator::etcd {

// What a reader visits before it leaves the gate to the engine.
inline constexpr std::size_t keys_in_a_hold = 1024;

// The state of a call that lasts: a stream, or a wait for a lock. The Context owns it until the
// call has ended, and destroys it on a later turn.
class OpenCall {
 public:
  explicit OpenCall(CallPtr call) : call_(std::move(call)) {}
  virtual ~OpenCall() = default;
  Call& call() const { return *call_; }

  // Of a client that streams its requests.
  virtual void receive(const etcdwire::Message& /*request*/) {}
  virtual void received_all() {}
  // Some times a second.
  virtual void tick(Instant /*now*/) {}
  // The watches have advanced, as it asked in Context::awaiting_watches.
  virtual void watches_advanced() {}
  // Before its destruction, unless the server goes first.
  virtual void ended() {}

  std::uint64_t id = 0;  // in Context::open

 private:
  CallPtr call_;
};

struct Context {
  Context(KeyEdgePorts ports, ports::Lane& slow_lane, EtcdKeys the_options, const ClientAuth& auth,
          bool the_audit);
  ~Context() { output->stop(); }

  OpenCall& keep(std::unique_ptr<OpenCall> call);
  OpenCall* find(std::uint64_t id) const;

  // With the call's identity and this server's quota.
  template <typename Request>
  keyspace::Command command(const Call& call, Request request) const {
    return {call.caller, options.quota_bytes.value_or(0), std::move(request)};
  }
  // Of a token that is issued or used now.
  WallTime token_expiry() const;
  // Within the quotas, and in its namespace's turn.
  void write(const Call& call, const keyspace::Command& command, KeyEdge::Written done);
  // Answers with the header alone.
  void write_and_answer(const CallPtr& call, const keyspace::Command& command);
  // Passes a barrier, then answers what `look` makes inside the gate. A large answer may be made
  // again on a later turn.
  using Look = std::function<keyspace::Failure(const keyspace::Store&, etcdwire::Writer&)>;
  void read_and_answer(const CallPtr& call, Look look);
  void answer_from_here(const CallPtr& call, const Look& look) const;
  // Calls `step` inside the gate, now and then once in each turn, until it returns true; then
  // `done` outside. Stops when the client leaves.
  void in_slices(const CallPtr& call, UniqueFunction<bool(const keyspace::Store&)> step,
                 UniqueFunction<void()> done);
  // The same for a read.
  void read(const CallPtr& call, std::unique_ptr<keyspace::Read> reading,
            UniqueFunction<void(keyspace::Outcome)> done);

  const EtcdKeys options;
  const bool audits;
  ports::Lane& slow;  // hashes passwords
  std::size_t hashing = 0;
  bool asks_for_vote = false;
  const std::shared_ptr<EtcdCallCounts> counts = std::make_shared<EtcdCallCounts>();
  std::function<std::uint64_t()> resident_bytes;  // may be empty
  const std::shared_ptr<OutputBudget> output;
  KeyBudgets budgets;
  KeyEdge edge;
  Watches watches;
  std::map<std::uint64_t, std::unique_ptr<OpenCall>> open;
  std::set<std::uint64_t> awaiting_watches;
  std::uint64_t last_open = 0;
  ports::Scope scope;
};

// For the other servers' MemberList: some clients connect to the URLs that it names.
void publish_member(Context& context);
// `added`: for MemberAdd, whose response has that member first.
void list_members(Context& context, const CallPtr& call, NodeId added = NodeId());
void serve_member_change(Context& context, const CallPtr& call, const etcdwire::Message& request);
// A member that was added as a voter asks for its vote once it has caught up.
void finish_joining(Context& context);

void serve_kv(Context& context, const CallPtr& call, const etcdwire::Message& request);
void serve_lease(Context& context, const CallPtr& call, const etcdwire::Message& request);
void serve_maintenance(Context& context, const CallPtr& call, const etcdwire::Message& request);
void serve_move_leader(Context& context, const CallPtr& call, const etcdwire::Message& request);
void serve_snapshot(Context& context, const CallPtr& call);
void serve_auth(Context& context, const CallPtr& call, const etcdwire::Message& request);
void serve_election(Context& context, const CallPtr& call, const etcdwire::Message& request);
std::unique_ptr<OpenCall> open_watch_stream(Context& context, const CallPtr& call);
std::unique_ptr<OpenCall> open_keep_alive_stream(Context& context, const CallPtr& call);

// A lease id that nobody is likely to have.
keyspace::LeaseId draw_lease_id(Context& context);

}  // namespace synod::coordinator::etcd
