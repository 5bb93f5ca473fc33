// One reader Lane's half of the coordination server: its client connections.
//
// Owns the clients that doors make of accepted Streams (client.h), gives them turns to read the
// shared state and to submit writes to the Engine, brings them the outcomes, and fires watches.
//
//   Edge edge(lane, shared, engine_sender, options);
//   ZooKeeperDoor door(edge);
//   network.listen(lane, at, ..., [&](auto stream) { door.accept(std::move(stream)); });
//   ports::Sender<Wake> waker(lane, [&](Wake) { edge.wake(); });   // given to the Engine
//
// Source      Apache ZooKeeper 3.9.5: ZooKeeperServer.processConnectRequest and processPacket,
//             FinalRequestProcessor, NIOServerCnxn.
// Invariants  I1  replies leave in the order of requests; a read behind an unanswered write waits.
//             I2  the events of a change are written before any reply that could show it.
//             I3  only apply decides that a session was created, attached, closed or expired; the
//                 edge may refuse early, never accept.
//             I4  a write is submitted again until its outcome is known or its connection is gone;
//                 (session, generation, sequence) matches the outcome, never the xid.
// Threads     Confined to its Lane. The shared state is read inside a ReadHold only.
// Memory      Owns its connections. Each holds at most options' bounds of input, unanswered
//             requests and output; beyond them it is not read from, and one that does not read at
//             all is closed. All together hold at most what shares.h, write_turns.h and
//             output_bytes_max say.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordination/coordinator/edge/client.h"
#include "coordination/coordinator/edge/facts.h"
#include "coordination/coordinator/edge/options.h"
#include "coordination/coordinator/edge/shares.h"
#include "coordination/coordinator/edge/write_turns.h"
#include "coordination/coordinator/messages/edge.h"
#include "coordination/coordinator/messages/latency.h"
#include "coordination/coordinator/messages/shared.h"
#include "coordination/coordinator/messages/state_limit.h"
#include "coordination/coordinator/quotas/holdings.h"
#include "coordination/coordinator/quotas/namespace_quotas.h"
#include "coordination/znode/watch_table.h"
#include "platform/base/fifo.h"
#include "platform/base/handle_table.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"
#include "platform/ports/sender.h"
#include "platform/ports/stream.h"

namespace synod::coordinator {

class Edge {
 public:
  using ConnectionId = znode::Watcher;
  using MakeClient =
      std::function<std::unique_ptr<Client>(ConnectionId, std::unique_ptr<ports::Stream>)>;

  Edge(ports::Lane& lane, Shared& shared, ports::Sender<EdgeMessage> engine, EdgeOptions options);
  ~Edge();
  Edge(const Edge&) = delete;
  Edge& operator=(const Edge&) = delete;

  // A client's connection, not attached yet. Unless there are too many, its door makes a Client.
  void accept(std::unique_ptr<ports::Stream> stream, const MakeClient& make);
  // The inbox has something.
  void wake();
  // This process is told to stop: nothing more is read or accepted, what was read is answered, and
  // each connection is closed behind its last answer: to its client that is the word to go
  // elsewhere. Calls back when none is left, or after drain_max.
  void drain(std::function<void()> drained);

  const EdgeStats& stats() const { return stats_; }
  std::size_t connections() const { return connections_.size(); }
  bool draining() const { return draining_; }
  // Serves clients that asked for it, with what this replica has applied: there is no quorum.
  bool reads_only() const { return reads_only_; }
  // For tests of the memory: connections that have something under way.
  std::size_t at_work() const;

  // --- for clients (client.h)
  ports::Lane& lane() { return lane_; }
  Shared& shared() { return shared_; }
  const EdgeOptions& options() const { return options_; }
  znode::WatchTable& watches() { return watches_; }
  EdgeStats& stats() { return stats_; }
  EdgeShares& shares() { return shares_; }
  WriteTurns& write_turns() { return write_turns_; }
  ports::Scope& scope() { return scope_; }
  // Runs f(const znode::State&) inside a ReadHold at a moment when everything in the inbox has been
  // dealt with. Connections may change or be closed before f runs: f and its caller look again.
  template <typename F>
  void with_state(F f);
  // Leaves the inbox alone: for a check while one of its items is dealt with.
  template <typename F>
  auto peek_at_state(F f) const {
    const ports::ReadHold hold(shared_.gate, options_.index);
    return f(std::as_const(shared_.state));
  }
  const NamespaceQuotas& quotas() const { return quotas_; }
  // Of the writes that are not answered yet.
  Holdings& growth() { return growth_; }
  // Counts the connection's watches anew, and returns those of its namespace.
  std::uint64_t count_watches(ConnectionId id, std::string_view name);
  [[nodiscard]] bool submit(EdgeMessage message) { return engine_.try_send(std::move(message)); }
  SessionId mint_session();
  std::uint32_t minter() const;
  // A number that finds the connection again when the outcome of its create or attach comes.
  std::uint64_t open_nonce(ConnectionId connection);
  void close_nonce(std::uint64_t nonce) { openings_.erase(nonce); }
  // Of a SASL login: what the client must answer, once.
  std::string open_challenge(ConnectionId connection);
  std::string close_challenge(ConnectionId connection);  // "" if there is none
  // A login by Kerberos, begun where there is none. Precondition: the options name a Kerberos.
  ports::KerberosLogin& kerberos_login(ConnectionId connection);
  std::unique_ptr<ports::KerberosLogin> end_kerberos_login(ConnectionId connection);
  // The same for a sync.
  std::uint64_t open_ticket(ConnectionId connection);
  void forget_ticket(std::uint64_t ticket);
  bool has(ConnectionId connection) const { return connections_.find(connection) != nullptr; }
  const znode::Switches& switches() const { return shared_.switches; }
  // Once for each number: a connection remembers the last one for which it said that its session
  // was heard from.
  std::uint64_t touch_number() const { return touch_number_; }
  void touch(SessionId session) { touched_.push_back(session); }
  // Unless some were sent a moment ago. A session that calls it with each sync, as a leading
  // master's does, expires on time and not up to a third later.
  void send_touches_early();
  // Whether a write of the size may pass the state's limit, with all that waits here already.
  bool near_state_limit(std::size_t size_bytes) const {
    return options_.state_limit_bytes != 0 && state_bytes_ + shares_.held_bytes() + size_bytes >
                                                  lowest_state_limit(options_.state_limit_bytes);
  }
  // A connection with so many unread bytes gets no more replies for now.
  std::size_t unread_bytes_max() const;
  // Large replies wait. The largest connection does not count: one reply may exceed the budget.
  bool is_output_full() const {
    return unread_bytes_ - largest_unread_ >= options_.output_bytes_max;
  }
  // Whether the connection may run a long read now. One runs in each turn, so that heartbeats and
  // other clients come between. After false it is made ready when its turn has come.
  bool take_long_turn(ConnectionId connection);
  // A multi of thousands of parts was decoded in this turn: other large input waits for the next.
  void note_long_write();
  bool had_long_write() const { return had_long_write_; }
  // When the pump began to turn: near enough for the statistics.
  Instant turn() const { return turn_; }
  // Of a request that was read then and is answered in this turn.
  bool is_slow(Instant since) const {
    return options_.slow_request > Duration() && turn_ - since >= options_.slow_request;
  }
  // Into the log, at most some lines a second.
  void say_slow(Instant since, const std::string& request);
  // The connection speaks for the session from now on.
  void bind(SessionId session, ConnectionId connection);
  void unbind(SessionId session, ConnectionId connection);
  // Its requests at the head can go on once the inbox is done with.
  void make_ready(ConnectionId connection) { ready_.push_back(connection); }
  // Goes on with what it has begun, in another turn.
  void run_later(ConnectionId connection);
  // Has output to be handed to its stream. Once until its flush().
  void mark_dirty(ConnectionId connection) { dirty_.push_back(connection); }
  // Has events and no reply: others' replies go first, and of many such a few in each turn.
  void mark_told(ConnectionId connection) { told_.push_back(connection); }
  // Its stream has ended. The connection is destroyed on the next turn.
  void remove(ConnectionId connection);
  // What the words and the admin server tell of.
  EdgeFacts facts(const FactsWanted& wanted);
  // Closes about so many of a hundred connections: their clients go to other servers. How many.
  std::size_t shed(unsigned percent);
  // The counts that monitors see begin anew: the server's, or those of its connections.
  void reset_stats() { stats_ = EdgeStats{}; }
  void reset_connection_stats();
  ClusterView view();

 private:
  void pump();
  void flush_told();
  void take_turns();
  void wake_those_who_waited();
  void count_output(std::size_t bytes);
  void measure_output();
  void sweep_output();
  void drop_largest(std::size_t tolerated_bytes, bool only_stalled);
  void give_long_turn();
  void process_inbox(std::vector<InboxItem>& items);
  void process(const Applied& item);
  void process(ReadsAnswered& item);
  void process(const Fired& item);
  void process(const SessionChanged& item);
  void process(const PathRenewed& item);
  void process(const Synced& item);
  void process(const StateReplaced& item);
  void process(const KeysApplied&) {}
  void process(const KeysChanged&) {}
  void tick();
  void resubmit();
  void send_touches();
  void look_at_service(Instant now);
  void end_read_only();
  void sweep(Instant now);
  void end_drain();
  Client* find(ConnectionId id) const { return connections_.find(id); }
  Client* find_session(SessionId session);

  ports::Lane& lane_;
  Shared& shared_;
  ports::Sender<EdgeMessage> engine_;
  const EdgeOptions options_;
  NamespaceQuotas quotas_;
  Holdings growth_;
  Holdings task_watches_;
  std::map<ConnectionId, Holdings::Hold> watches_held_;
  znode::WatchTable watches_;
  EdgeShares shares_;
  WriteTurns write_turns_;
  EdgeStats stats_;
  Instant started_;

  HandleTable<ConnectionId, Client> connections_;
  std::vector<std::unique_ptr<Client>> ended_;  // destroyed on the next turn
  std::map<SessionId, ConnectionId> sessions_;  // established, here
  std::map<std::string, std::uint32_t> per_address_;
  std::map<std::uint64_t, ConnectionId> openings_;  // by nonce
  std::map<ConnectionId, std::string> challenges_;
  std::map<ConnectionId, std::unique_ptr<ports::KerberosLogin>> kerberos_logins_;
  std::map<std::uint64_t, ConnectionId> tickets_;
  std::set<std::pair<ConnectionId, std::uint64_t>> tickets_of_;  // the same, by connection
  std::deque<InboxItem> deferred_;  // came while others were dealt with
  std::vector<InboxItem> spare_items_;
  std::vector<ConnectionId> ready_;
  std::vector<ConnectionId> dirty_;
  Fifo<ConnectionId> told_;
  bool telling_later_ = false;
  std::size_t unread_bytes_ = 0;  // of all connections, as last measured
  std::size_t output_since_ = 0;  // made since then
  std::size_t largest_unread_ = 0;
  std::map<ConnectionId, std::size_t> unread_at_sweep_;  // of those that have not read since
  bool had_long_write_ = false;
  std::deque<ConnectionId> long_readers_;
  std::optional<ConnectionId> long_turn_;
  std::vector<SessionId> touched_;  // since the last Touch was sent
  std::uint64_t touch_number_ = 1;
  Instant turn_;
  std::uint64_t last_ticket_ = 0;
  std::uint64_t last_session_ = 0;
  bool pumping_ = false;
  bool processing_ = false;
  std::uint64_t state_bytes_ = 0;  // when the pump began to turn
  std::uint64_t crowds_ = 0;       // that were said, or too soon after another
  Instant crowded_said_;
  Instant slow_second_;          // in which slow requests were said
  std::uint64_t slow_said_ = 0;  // in it
  bool serving_lost_ = false;    // for longer than a change of leader takes
  bool reads_only_ = false;
  bool draining_ = false;
  std::function<void()> drained_;
  Instant looked_at_;         // whether we serve
  Duration not_serving_for_;  // of the time in which we ran
  Instant touched_at_;
  Instant swept_at_;
  ports::Scope scope_;
};

template <typename F>
void Edge::with_state(F f) {
  for (;;) {
    std::vector<InboxItem> items = std::move(spare_items_);
    items.clear();
    {
      const ports::ReadHold hold(shared_.gate, options_.index);
      Inbox& inbox = shared_.inboxes[options_.index];
      if (inbox.items.empty()) {
        f(std::as_const(shared_.state));
        inbox.watched = !watches_.empty();
        spare_items_ = std::move(items);
        return;
      }
      items.swap(inbox.items);
      stats_.reply.add(lane_.now() - inbox.since);
    }
    process_inbox(items);
    spare_items_ = std::move(items);  // its memory is used again
  }
}

}  // namespace synod::coordinator
