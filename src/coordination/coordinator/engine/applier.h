// Applies what is chosen, in order, under the gate, and tells the edges.
//
// The queue holds slots as the core delivers them; some must first be read from the journal, or
// come as a snapshot: those block the ones behind.
//
// Invariants  A1 applied() is the last slot whose effects are in the state; slots are applied each
//                once, in order.
//                The keyspace alone may be behind it, while a large command runs in slices.
//                The tree is ahead of it while a large session ends in slices.
//             A2 triggers and session effects of a command stand before its result in an inbox.
//             A3 a barrier of etcd's API passes only after the key commands before it.
// Threads     Confined to the engine's Lane; the only writer of Shared.
// Memory      Delivered and not yet applied slots, and a bounded backlog of key commands.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <tuple>
#include <variant>
#include <vector>

#include "coordination/coordinator/messages/edge.h"
#include "coordination/coordinator/messages/entry_reader.h"
#include "coordination/coordinator/messages/journal.h"
#include "coordination/coordinator/messages/latency.h"
#include "coordination/coordinator/messages/shared.h"
#include "coordination/paxos/events.h"
#include "coordination/znode/loader.h"
#include "platform/ports/lane.h"
#include "platform/ports/sender.h"

namespace synod::coordinator {

struct ApplierOwner {
  std::function<void(JournalCommand)> journal;
  // After each slot and the size of what it held, outside the gate: a snapshot may be due.
  std::function<void(Slot, std::size_t)> applied;
  // The state is about to be replaced.
  std::function<void()> replacing;
  std::function<void(Slot, const Error&)> refused;  // a snapshot that is damaged
  std::function<void(const Error&)> failed;
  // An ephemeral node went with its session; outside the gate. Empty: nobody wants to know.
  std::function<void(SessionId, const std::string& path)> ephemeral_gone = {};
};

class Applier {
 public:
  Applier(ports::Lane& lane, Shared& shared, std::vector<ports::Sender<Wake>> edges,
          znode::State::Options state_options, RulesVersion rules, ApplierOwner owner);

  // ---- what the core delivers
  void push(const paxos::Deliver& e);
  void push(const paxos::DeliverFromLog& e);
  void push(const paxos::InstallSnapshot& e);
  bool on(const LogRead& report);  // false: not ours
  void on(SnapshotContent report);

  // Applies for a bounded while. True if there is more to apply now.
  bool run();

  // A command submitted here: its result is for this edge.
  void expect(const Submit& submit, std::uint64_t path);
  // Expectations of paths before `path` are given up: their edges have submitted again.
  void forget_before(std::uint64_t path);
  // Into every edge's inbox, or into one.
  void tell_all(const InboxItem& item);
  void tell(EdgeIndex edge, InboxItem item);

  // After a time in which clients could not renew: each lease of the keyspace gets its whole TTL
  // again, but a long one only enough time to be renewed.
  void extend_leases();

  // ---- recovery: nobody looks yet
  // What was pushed is void.
  void abandon() {
    queue_.clear();
    open_.reset();
  }
  void restore(znode::State state, Slot slot, paxos::Chain chain,
               const paxos::Membership& membership);

  // The founders, as soon as they are known: on an empty disk that is later than recovery.
  void found(paxos::Membership founders) { membership_ = std::move(founders); }

  // True: the state is not yet that of applied(), so it has no digest and no snapshot.
  bool keys_behind() const { return running_key_.has_value() || !key_backlog_.empty(); }
  Slot applied() const { return applied_; }
  paxos::Chain chain() const { return chain_; }
  const paxos::Membership& membership() const { return membership_; }
  std::uint64_t slow_applies() const { return slow_applies_; }
  // The newest by which anything was proposed that was applied since the start.
  RulesVersion rules_seen() const { return rules_seen_; }
  std::size_t waiting() const { return queue_.size() + (open_ ? 1 : 0); }
  // A slot is half applied, so there is no snapshot either.
  bool is_within_slot() const { return open_.has_value(); }
  std::uint64_t ttl_nodes_made() const { return ttl_nodes_made_; }
  std::uint64_t ttl_nodes_removed() const { return ttl_nodes_removed_; }
  // Writes that a quota refused while this server led, by the folder of the root.
  const std::map<std::string, std::uint64_t>& quota_exceeded() const { return quota_exceeded_; }
  const Histogram& latency() const { return latency_; }  // known as chosen -> applied

 private:
  struct FromLog {
    Slot first;
    Slot last;
    bool asked = false;
  };
  struct Install {
    Slot slot;
    bool asked = false;
    std::unique_ptr<znode::Loader> loader;
  };
  struct Ready {
    Slot slot;
    paxos::Entry entry;
    paxos::Chain chain;
    Instant known;  // as chosen
  };
  struct OpenSlot {
    explicit OpenSlot(Ready slot) : ready(std::move(slot)), entry(ready.entry), ending(nullptr) {}

    Ready ready;
    EntryReader entry;
    const znode::Command* ending;  // of a large session, while its ephemerals are removed
  };
  using Item = std::variant<Ready, FromLog, Install>;
  using Key = std::tuple<SessionId, Generation, Sequence, std::uint64_t>;
  struct Expected {
    EdgeIndex edge = 0;
    std::uint64_t path = 0;
    SharedEarlyReads reads;
  };
  using ExpectedMap = std::map<Key, Expected>;
  struct RunningKey {
    znode::Command command;  // without its request
    bool answers = false;
    bool had_space = false;
    std::int64_t revision = 0;  // before it
  };
  struct PassedBarrier {
    EdgeIndex edge = 0;
    Synced synced;
  };

  bool run_slots();
  // False: more of the slot is left.
  bool apply(OpenSlot& open);
  bool apply_commands(OpenSlot& open);
  bool end_large_session(OpenSlot& open);
  void fire(const znode::Effects& effects);
  void give_held();
  void apply_command(const znode::BatchHeader& header, const znode::Command& command);
  ExpectedMap::iterator find_expected(const znode::Command& command);
  void answer_reads(const Expected& expected, const znode::Command& command);
  void warn(const std::string& text);
  void note_ephemerals(SessionId session, const znode::Effects& effects);
  void put(EdgeIndex edge, InboxItem item);
  void wake();
  void install(znode::State state, Slot slot);

  // ---- the keyspace (applier_keys.cc)
  void apply_key_command(const znode::Command& command);
  void begin_key_command(const znode::Command& command);
  void resume_key_command(std::size_t budget);
  void run_keys();
  void take_from_backlog();
  void drop_key_backlog();

  ports::Lane& lane_;
  Shared& shared_;
  std::vector<ports::Sender<Wake>> edges_;
  std::vector<bool> to_wake_;
  znode::State::Options state_options_;
  const RulesVersion rules_;  // the newest known here; what was proposed by newer ones is refused
  ApplierOwner owner_;
  std::deque<Item> queue_;
  Slot applied_;
  paxos::Chain chain_;
  paxos::Membership membership_;
  // Results of changes of members, until the change is sealed (paxos, leader.h, C4): who hears that
  // it is done may turn off the servers that left.
  std::vector<std::pair<EdgeIndex, InboxItem>> held_;
  bool holding_ = false;
  ExpectedMap expected_;
  std::optional<RunningKey> running_key_;
  std::deque<std::variant<znode::Command, PassedBarrier>> key_backlog_;
  std::size_t key_backlog_bytes_ = 0;
  Instant keys_behind_since_;
  std::optional<OpenSlot> open_;
  std::vector<std::pair<SessionId, std::string>> gone_;  // ephemerals, to be told of
  std::uint64_t read_ticket_ = 0;
  std::uint64_t slow_applies_ = 0;
  std::uint64_t ttl_nodes_made_ = 0;
  std::uint64_t ttl_nodes_removed_ = 0;
  std::map<std::string, std::uint64_t> quota_exceeded_;
  RulesVersion rules_seen_;
  std::uint64_t warnings_ = 0;  // since the last one that was told
  Instant warned_;
  Histogram latency_;
};

}  // namespace synod::coordinator
