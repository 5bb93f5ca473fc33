// One Lane's access to the keyspace. To the engine it is one more edge.
//
// Writes    All calls share one writer (keyspace/store.h). A write is numbered when the window has
//           room and is sent again until its outcome is known, so a change of leader neither loses
//           nor repeats it. To the leader's fair queue the writer is one session.
// Barriers  Those asked for in one turn share a round.
// Threads   Confined to its Lane. Callbacks come on later turns, outside the gate.
// Memory    Waiting writes and barriers are bounded; beyond that: too_many_requests, at once.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <vector>

#include "coordination/coordinator/etcd/write_queue.h"
#include "coordination/coordinator/messages/shared.h"
#include "coordination/coordinator/quotas/holdings.h"
#include "coordination/etcdwire/messages.h"
#include "coordination/keyspace/store.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"
#include "platform/ports/sender.h"

namespace synod::coordinator::etcd {

struct KeyEdgePorts {
  ports::Lane& lane;
  Shared& shared;
  ports::Sender<EdgeMessage> engine;
  EdgeIndex inbox = 0;
  EdgeIndex place = 0;  // at the gate
};

class KeyEdge {
 public:
  // Failure::timed_out: it may have been applied or not.
  using Written = UniqueFunction<void(const keyspace::Outcome&)>;
  using Passed = UniqueFunction<void(keyspace::Failure)>;

  explicit KeyEdge(KeyEdgePorts ports);

  // `task`: the namespace of a caller that is a task.
  void write(const keyspace::Command& command, Written done, std::string_view task = {});
  // Calls back once this replica has everything that was acknowledged anywhere before the call.
  void barrier(Passed done);
  // A namespace gets no more places in the queue than it leaves to the others.
  void barrier(std::string_view task, Passed done);
  // Returns look(const keyspace::Store&), called inside the gate.
  template <typename Look>
  auto read(Look look) const {
    const ports::ReadHold hold(ports_.shared.gate, ports_.place);
    const keyspace::Store* keys = ports_.shared.state.keys();
    return look(keys == nullptr ? empty_ : *keys);
  }
  // The same for look(const Shared&).
  template <typename Look>
  auto read_shared(Look look) const {
    const ports::ReadHold hold(ports_.shared.gate, ports_.place);
    return look(std::as_const(ports_.shared));
  }
  // Proposes a setting of the ensemble, once. Every release can apply that.
  void propose_setting(const std::string& name, const std::string& value) const;

  // Sends a change of members (config/member_change.h), once. Calls back with the leader's verdict,
  // or with nullopt if none comes in time.
  using Judged = UniqueFunction<void(std::optional<zkwire::Code>)>;
  void change_members(zkwire::ReconfigRequest request, Judged done);

  // False: the engine's queue is full, and the message is lost.
  bool tell_engine(EdgeMessage message) const { return ports_.engine.try_send(std::move(message)); }

  // Empties the inbox.
  void pump();
  // Some times a second: timeouts and retries.
  void tick();

  ports::Lane& lane() const { return ports_.lane; }
  PlantedKeyBug planted() const { return ports_.shared.planted_keys; }
  // As of the last pump().
  const etcdwire::Header& header() const { return header_; }
  etcdwire::Header header(keyspace::Revision revision) const;
  // A barrier has passed since the start: the state is not that of a recovery under way.
  bool has_caught_up() const { return has_caught_up_; }
  // For longer than an election takes.
  bool lost_leader() const { return lost_leader_; }
  EdgeIndex index() const { return ports_.inbox; }
  // Those that timed out.
  std::uint64_t writes_failed() const { return writes_failed_; }
  std::uint64_t leaders_seen() const { return leaders_seen_; }

 private:
  struct Write {
    Bytes command;  // keyspace's while it waits, znode's once it is numbered
    Written done;   // empty: its caller has been answered
    Instant deadline;
  };
  struct Round {
    std::vector<Passed> waiters;
    Instant deadline;
    Instant ask_again;
  };

  struct Change {
    Judged done;
    Instant deadline;
  };

  void end_change(SessionId id, std::optional<zkwire::Code> verdict);
  void process(const InboxItem& item);
  void decide(std::uint64_t sequence, const keyspace::Outcome& outcome);
  bool has_room() const;
  void enter_window(Write write);
  void submit();
  void resubmit();
  void finish_first(const keyspace::Outcome& outcome);
  void replace_writer(keyspace::Failure why);
  void renumber();
  Bytes numbered(std::uint64_t sequence, Bytes command) const;
  void expire_writes(Instant now);
  void begin_round();
  void ask(std::uint64_t ticket, Round& round);
  void end_round(std::uint64_t ticket, keyspace::Failure failure);

  const KeyEdgePorts ports_;
  const keyspace::Store empty_;
  etcdwire::Header header_;

  SessionId writer_;
  WriteQueue<Write> waiting_;
  std::deque<Write> window_;
  std::size_t window_bytes_ = 0;
  std::uint64_t first_ = 1;    // the number of window_.front()
  std::size_t submitted_ = 0;  // of the window, on the present path
  Instant resubmit_at_;        // unless an outcome comes first
  Instant resubmitted_;

  std::map<SessionId, Change> changes_;

  std::vector<Passed> gathered_;
  std::map<std::uint64_t, Round> rounds_;
  std::size_t barriers_ = 0;
  Holdings barriers_of_tasks_;
  std::uint64_t last_ticket_ = 0;

  bool has_caught_up_ = false;
  bool lost_leader_ = false;
  Instant served_at_;
  NodeId leader_;
  std::uint64_t leaders_seen_ = 0;
  std::uint64_t writes_failed_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::coordinator::etcd
