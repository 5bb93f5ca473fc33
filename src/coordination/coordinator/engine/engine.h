// The one Lane that decides and applies: the leader's queue, paxos::Core, the state.
//
// A turn of the Engine: events come in (edges, journal, peers, time), the core is stepped, its
// effects are performed; what was gathered is proposed or forwarded at the end of the turn; chosen
// slots are applied, in order, under the gate.
//
//   repairing    the log is damaged: peers are asked for what is missing (repair.h)
//   recovering   the journal opens, the snapshot and the log are applied
//   running      the core lives
//   failed       the journal failed: nothing more is promised, proposed or answered
//
// Exactly once  Edges hold what is unanswered and send it again (messages.h). A result goes to the
//               edge that submitted the command here last.
// Threads       Constructed, called and destroyed on its Lane.
// Memory        The leader's queue is bounded (leader_queue.h); beyond it commands are dropped and
//               their edges told to send them again later.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "coordination/coordinator/config/release.h"
#include "coordination/coordinator/engine/applier.h"
#include "coordination/coordinator/engine/barriers.h"
#include "coordination/coordinator/engine/digests.h"
#include "coordination/coordinator/engine/disk_watch.h"
#include "coordination/coordinator/engine/empty_nodes.h"
#include "coordination/coordinator/engine/leader_queue.h"
#include "coordination/coordinator/engine/outage.h"
#include "coordination/coordinator/engine/recent.h"
#include "coordination/coordinator/engine/repair.h"
#include "coordination/coordinator/engine/session_clock.h"
#include "coordination/coordinator/engine/snapshot_walker.h"
#include "coordination/coordinator/engine/tally.h"
#include "coordination/coordinator/engine/transfers.h"
#include "coordination/coordinator/messages/edge.h"
#include "coordination/coordinator/messages/journal.h"
#include "coordination/coordinator/messages/pace.h"
#include "coordination/coordinator/messages/shared.h"
#include "coordination/coordinator/peer/links.h"
#include "coordination/paxos/core.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/outbox.h"
#include "platform/ports/scope.h"
#include "platform/ports/sender.h"

namespace synod::coordinator {

struct EngineOptions {
  NodeId self{1};
  std::vector<paxos::Member> members;  // as configured
  ports::HostPort peer_listen;         // unused when alone
  std::map<NodeId, ports::HostPort> peers;
  peer::PeerTls peer_tls;
  Duration tick = Duration::millis(2000);  // zoo.cfg's tickTime
  Duration heartbeat_interval = Duration::millis(100);
  Duration election_timeout = Duration::millis(1000);
  Duration ballot_timeout_max;          // of paxos::Options: initLimit
  Duration lease;                       // of paxos::Options
  std::uint64_t state_limit_bytes = 0;  // edges keep it, the engine tells of it; 0: none
  std::string config_text;  // of /zookeeper/config, set by whoever leads, until a change of members
  bool founds_with_majority = false;  // these two: paxos::Options
  std::optional<Duration> founds_after = Duration();
  bool reconfig_enabled = false;  // servers that the members do not name may come and learn
  bool standalone_enabled = true;
  std::uint64_t etcd_quota_bytes = 0;  // only reported
  bool early_commit = false;           // also while ZooKeeper sessions exist
  bool changes_etcd_members = false;   // EtcdKeys::changes_members
  std::map<NodeId, Bytes> addresses;   // of the members as configured, in paxos::Member's words
  SnapshotWalkerOptions snapshots;
  EmptyNodesOptions empty_nodes;
  std::uint64_t log_slots_kept = 20'000;  // behind the snapshot, for laggards
  LeaderQueueOptions queue;
  Release release;
  std::string audit_user;  // whom the audit log names for what the server does; empty: no such log
  PlantedBug planted = PlantedBug::none;
};

struct EnginePorts {
  ports::Lane& lane;
  ports::Network& network;
  Shared& shared;
  ports::Sender<JournalCommand> journal;
  std::vector<ports::Sender<Wake>> edges;
  // The journal failed, or the peer port cannot be had. Told once.
  std::function<void(const Error&)> on_failed;
  // The state is not that of a quorum; the snapshots are set aside: start again. Empty: on_failed.
  std::function<void(const Error&)> on_quarantined;
  // A change of members said who and where they are: the text of /zookeeper/config. Once for each,
  // and for the last one after a start.
  std::function<void(const std::string&)> on_members;
};

class Engine {
 public:
  Engine(EnginePorts ports, EngineOptions options);
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  void on(EdgeMessage message);
  void on(JournalReport report);
  // This process is told to stop: if it leads, the follower that has most of the log shall. Calls
  // back once another leader is followed here, or none could be had in time; at once if this one
  // does not lead. It goes on to serve until then, and after it.
  void leave(std::function<void()> left);

  // For tests and checkers: nullptr until recovered.
  const paxos::Core* core() const { return core_.has_value() ? &*core_ : nullptr; }
  // Also those of changes that are not known as chosen.
  const std::vector<paxos::Member>& members() const { return members_; }
  Slot applied() const { return applier_.applied(); }

 private:
  // --- from the edges (serve.cc)
  void take(Submit&& m);
  void take(SyncRequest&& m);
  void take(Touch&& m);
  // --- from the edges of etcd's API (etcd_requests.cc)
  void take(const TokenUsed& m);
  void take(const MoveLeader& m);
  void take(CallsCounted&& m);
  void judge_member_change(const znode::Command& command);
  peer::MemberSettings member_settings() const;
  void adjust_etcd_peers(std::map<NodeId, ports::HostPort>& wanted) const;
  // nullopt: a connection has failed.
  void count_for_peer(NodeId peer, std::optional<Duration> round_trip);
  // --- from the journal (recover.cc, engine.cc)
  void take(Opened&& r);
  void take(RepairNeeds&& r);
  void take(Flushed&& r);
  void take(LogRead&& r);
  void take(SliceTaken&& r);
  void take(SnapshotWritten&& r);
  void take(SnapshotFileRead&& r);
  void take(PartTaken&& r);
  void take(SnapshotReceived&& r);
  void take(SnapshotContent&& r);
  void take(LogShortened&& r);
  void take(JournalFull&& r);
  void take(RoomLow&& r);
  void take(RotFound&& r);
  void take(JournalFailed&& r);
  void take(SnapshotsSetAside&& r);
  // --- from peers (serve.cc)
  void hear(NodeId from, peer::PeerMessage message);
  void hear_own(NodeId from, peer::Forward&& m);
  void hear_own(NodeId from, peer::ForwardDropped&& m);
  void hear_own(NodeId from, peer::SyncAsk&& m);
  void hear_own(NodeId from, peer::SyncAnswer&& m);
  void hear_own(NodeId from, peer::Touched&& m);
  void hear_own(NodeId from, const peer::DigestsSaid& m);
  void hear_own(NodeId from, peer::Introduction&& m);
  void hear_own(NodeId from, peer::ChangeAsk&& m);

  // --- recovery (recover.cc)
  void recovered_snapshot();
  bool begin_without_log();
  void refuse_snapshot(Slot slot, const Error& error);
  void replay(std::vector<storage::SlotValue> slots);
  void replay_on();
  void start_core();

  // --- the state compared with the others' (compare.cc)
  void note_digest(Slot slot);
  void compare_digests();
  void quarantine(const std::string& why);
  // --- members, and who is connected (members.cc)
  znode::BatchHeader batch_header(RulesVersion rules) const;
  // The oldest by which the commands have the outcome that they should.
  RulesVersion rules_for(const std::vector<Bytes>& commands) const;
  bool all_know(RulesVersion rules) const;
  // Those that older releases could not keep fail in their place, unless there are none.
  void refuse_too_large(std::vector<Bytes>& commands, RulesVersion known);
  bool judge_reconfig();
  bool reaches_quorum_of(const paxos::Membership& members) const;
  void fail_reconfig(zkwire::Code code, const std::string& why);
  paxos::Membership addressed(const paxos::Membership& members) const;
  void open_links();
  void tell_members();
  std::string objection(const peer::Hello& hello) const;
  NodeId peer_behind(NodeId last) const;
  std::map<NodeId, ports::HostPort> wanted_peers() const;
  void connect_peers_soon();
  void compare_with_file();

  // --- the core and its effects (engine.cc)
  void step(const paxos::Event& event);
  void perform(paxos::Effect& effect);
  void perform(paxos::Persist&& e);
  void perform(paxos::Send&& e);
  void perform(paxos::Deliver&& e);
  void perform(paxos::DeliverFromLog&& e);
  void perform(paxos::InstallSnapshot&& e);
  void perform(paxos::SendLog&& e);
  void perform(paxos::SendSnapshot&& e);
  void perform(paxos::StopSending&& e);
  void perform(paxos::RoleChanged&& e);
  void perform(paxos::ReadReady&& e);
  void perform(paxos::ReadFailed&& e);
  void perform(paxos::ProposalsLost&& e);
  void perform(paxos::ChangeRefused&& e);
  void perform(paxos::PeersChanged&& e);
  void perform(paxos::WakeAt&& e);
  void perform(paxos::Note&& e);
  void journal(JournalCommand command);
  void end_turn_soon();
  void end_turn();
  void apply_some();
  void slot_applied(Slot slot, std::size_t size_bytes);
  void walk();
  SnapshotWalker::Measure measure() const;
  void snapshot_if_due(Slot slot, std::size_t size_bytes);
  void snapshot_if_quiet();
  bool make_room();
  void begin_snapshot(Slot slot);
  void teach_by_snapshot();
  void take_no_part(const Error& error);
  void fail(const Error& error);
  void audit_ephemeral(SessionId session, std::string path);
  void hand_over(const std::string& why);
  void leave_if_alone();
  void end_leave();
  void update_view();
  void watch_state_limit();
  // --- the keyspace (keys.cc)
  void admit_key_commands(std::vector<Bytes>& commands);
  void admit_key_commands_for_leader(std::vector<Bytes>& commands);
  void tick_keys();
  std::optional<KeyspaceUsage> keyspace_usage() const;
  void trim_keys(std::int64_t through);

  // --- why.cc
  bool speaks_to_leader() const;
  std::string why_not_serving() const;

  // --- the leader's service (serve.cc)
  void enqueue(Bytes command);
  void propose_gathered();
  void forward_gathered();
  void propose_own(znode::Command command);
  void renew_path();
  void renew_path_later();
  void tick();
  Instant session_now() const;
  void lead_on();

  ports::Lane& lane_;
  ports::Network& network_;
  Shared& shared_;
  ports::Outbox<JournalCommand> to_journal_;
  std::function<void(const Error&)> on_failed_;
  std::function<void(const Error&)> on_quarantined_;
  std::function<void(const std::string&)> on_members_;
  std::string members_told_;
  const EngineOptions options_;

  enum class Phase { recovering, repairing, running, failed };
  Phase phase_ = Phase::recovering;
  std::optional<Opened> opened_;
  std::optional<LostLog> lost_;  // until a peer has said which cluster this is
  paxos::Recovered recovered_;
  std::uint64_t replay_ticket_ = 0;

  std::optional<paxos::Core> core_;
  std::unique_ptr<peer::Links> links_;
  std::map<NodeId, ports::HostPort> peers_;    // that are dialled
  std::map<NodeId, RulesVersion> peer_rules_;  // as their last hello said
  std::vector<paxos::Member> members_;         // that the log wants to be connected
  std::map<NodeId, Bytes> guests_;             // who introduced themselves and speak to us
  bool connecting_ = false;
  Slot change_;  // of members, proposed here last
  Applier applier_;
  Pace pace_;
  Transfers transfers_;
  SnapshotWalker walker_;
  Repair repair_;
  Digests digests_;
  std::string digests_said_;          // into the log
  std::string file_said_;             // the same: how zoo.cfg and the members differ
  std::optional<Error> quarantined_;  // until the snapshots are set aside
  ports::TimerId alarm_;
  bool turn_end_posted_ = false;
  bool applying_posted_ = false;
  bool walking_later_ = false;

  // Role.
  paxos::RoleChanged role_;
  std::uint64_t path_ = 0;  // number of the last PathRenewed
  bool renewal_due_ = false;
  std::uint64_t elections_ = 0;
  std::uint64_t proposals_ = 0;
  Recent flushes_;
  DiskWatch disk_watch_;
  bool disk_full_ = false;
  bool snapshot_waits_ = false;  // until the keyspace has caught up
  bool makes_room_ = false;      // the snapshot under way is to let the log go
  Instant next_room_;            // not made again before
  bool state_full_ = false;
  bool log_unreadable_ = false;  // until the next snapshot is durable
  std::string rot_;              // found last by scrubbing
  std::function<void()> left_;   // told to stop: who waits for another leader

  LeaderQueue queue_;
  bool reconfig_waits_ = false;  // for everything before it to be applied
  StageLatencies stages_;
  paxos::Lsn persisted_;
  paxos::Lsn flushed_;
  Barriers barriers_;

  SessionClock sessions_;
  EmptyNodes empty_nodes_;
  std::optional<Instant> keys_ticked_;  // since there is a keyspace
  std::int64_t keys_floor_ = 0;         // at the last tick
  bool keys_trimming_ = false;
  Instant view_updated_;
  Tally tally_{lane_.now()};
  OutageLog outage_log_{lane_};
  ports::Scope scope_;
};

}  // namespace synod::coordinator
