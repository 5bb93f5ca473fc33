// The next step of a cluster upgrade.
//
// Invariants  U1 Nothing is installed before there is a backup, and every node has checked the
//                package.
//             U2 A control plane node installs alone, under the lock of the voters, and before
//                any worker.
//             U3 An installation begins only after the cluster has been healthy for a while.
//                A rollback asks only that the nodes are up.
//             U4 None begins after one has failed.
// Purity      Functions of their arguments.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "platform/base/instant.h"

namespace synod::upgrade {

inline constexpr Duration healthy_for = Duration::seconds(5);
// After the first node: long enough for a broken ingress, port or overlay to be reported.
inline constexpr Duration first_node_healthy_for = Duration::seconds(25);
// Longer than the control plane needs by default to replace a lost node.
inline constexpr Duration halts_after = Duration::seconds(1200);

enum class Step : std::uint8_t { backup, distribute, install, done, halted };
enum class NodeState : std::uint8_t {
  pending,
  staged,  // it has checked the package, and saved its own
  installing,
  upgraded,
  opted_out,
  skipped,
  failed,
};

struct Node {
  std::string name;
  NodeState state = NodeState::pending;
  std::string note = {};
  WallTime backup_at = {};  // of its last backup before the upgrade, by its own clock

  friend bool operator==(const Node&, const Node&) = default;
};

struct Upgrade {
  std::string id;  // empty: there has been none
  std::string file;
  std::string sha256;
  std::int64_t size = 0;
  std::int64_t batch = 1;  // of workers
  std::string by;
  Step step = Step::done;
  std::string failure;
  std::set<std::string> unhealthy_apps;  // before it began
  // Keys of the other conditions that held then; nullopt if a master of 0.7.0 has stored it.
  std::optional<std::set<std::string>> known_conditions;
  bool is_rollback = false;           // with size 0: to what the package sha256 has replaced
  bool is_canary = false;             // it ends after one node
  bool is_dismissed = false;          // its halt is no longer reported
  std::map<std::string, Node> nodes;  // by host

  bool is_running() const { return step < Step::done; }
  friend bool operator==(const Upgrade&, const Upgrade&) = default;
};

struct NodeView {
  bool is_control_plane = false;  // or a spare
  bool leads = false;
  bool is_up = false;                   // with all of its servers
  std::optional<NodeState> state = {};  // as it reports it; nullopt if it is silent
  std::string note = {};
  WallTime backup_at = {};
};

struct View {
  Instant now;
  std::map<std::string, NodeView> nodes;  // by host; removed ones are absent
  std::set<std::string> unhealthy_apps;
  std::string problem;  // of the control plane
  bool has_package = false;
  bool holds_voters = false;
  std::map<std::string, std::string> conditions = {};  // causes by key, of nodes and the cluster
};

// A new leader starts afresh, which only delays a step.
struct Timers {
  std::optional<Instant> healthy_since;
  std::optional<Instant> unchanged_since;
};

struct Next {
  Upgrade upgrade;
  std::string waits_for = {};
  bool needs_voters = false;
};

Next decide(const Upgrade& upgrade, const View& view, Timers& timers);

}  // namespace synod::upgrade
