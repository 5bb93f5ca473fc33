// What the loss of some agents would do to apps: their instances are placed again, in the
// scheduler's order, on what the other agents have free. Only then do those that fit nowhere
// preempt, and the victims and the rest have another round.
//
// Purity  Same calls, same answers. The core may change between steps.
// Cost    One look at each app, and then only at the instances that a loss takes. Several losses
//         share one copy of the cluster, which is put back after each.
// Memory  Borrows the core.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "orchestration/services/core/eviction/rule.h"
#include "orchestration/services/forecast/loss_doubts.h"
#include "orchestration/services/forecast/snapshot.h"
#include "orchestration/services/placement/preemption.h"

namespace synod::services::forecast {

enum class Fate : std::uint8_t {
  restarted,    // on another agent
  dropped,      // of a global app: no other agent needs it
  no_capacity,  // a suitable agent is left, but it is too full
  excluded,     // no suitable agent is left
  bound,        // it waits for its agent: for its volumes, its identity or by its strategy
};
const char* to_string(Fate fate);
inline bool is_restored(Fate fate) { return fate == Fate::restarted || fate == Fate::dropped; }

struct DisplacedInstance {
  std::uint32_t index = 0;
  std::string from;  // names of agents
  Fate fate = Fate::restarted;
  std::string to = {};
  std::string reason = {};        // why it is not restored; only in a forecast of one loss
  std::string preempted_by = {};  // an app; "": its agent is lost
};

struct AppLoss {
  std::uint32_t ready = 0;       // instances, now
  std::uint32_t ready_left = 0;  // of these, those that keep running
  std::vector<DisplacedInstance> instances;
  // Instances whose volumes exist only on the lost agents; stopped ones too.
  std::vector<std::uint32_t> volumes;

  // For a while at least.
  bool goes_down() const { return ready != 0 && ready_left == 0; }
  bool stays_down() const;
  bool is_restored() const;
};

struct EnsembleLoss {
  std::uint32_t members = 0;
  std::uint32_t left = 0;  // that are ready

  bool keeps_quorum() const { return 2 * left > members; }
};

struct Loss {
  std::map<std::string, AppLoss> apps;  // those that it touches
  std::map<std::string, EnsembleLoss> ensembles;
  // Apps, touched or not, whose outcome depends on timing; only in a forecast of one loss.
  std::set<std::string> uncertain;

  // Whether all that runs now would run again, with its data.
  bool is_restored() const;
};

using AgentIds = std::set<std::string>;

class LossForecast {
 public:
  // Each of `lost` is judged alone.
  LossForecast(const core::Core& core, SnapshotPtr snapshot, std::vector<AgentIds> lost);

  // Does a little. False: it is complete.
  bool step();
  // In the order of `lost`.
  const std::vector<Loss>& losses() const { return losses_; }
  std::vector<Loss> take_losses() { return std::move(losses_); }

 private:
  using Entry = core::Core::Entry;
  struct Verdict {
    Fate fate = Fate::bound;
    std::string reason;
  };
  // An app whose instances wait for their turns.
  struct Queue {
    std::deque<std::size_t> waiting;    // in AppLoss::instances
    std::vector<std::size_t> unplaced;  // these wait for the next round, if there is one
    placement::Peers peers;
  };
  struct Waiter {
    placement::PendingQueue::Position position;
    std::size_t displaced = 0;  // in AppLoss::instances

    friend bool operator<(const Waiter& a, const Waiter& b) {
      return std::tie(a.position, a.displaced) < std::tie(b.position, b.displaced);
    }
  };
  enum class Attempt : std::uint8_t { on_free_capacity, by_preemption };
  // What is undone after a loss.
  struct Placed {
    Waiter who;
    std::size_t node = 0;
    std::string task;
    placement::Allocation allocation;
  };
  struct Ended {
    std::string task;
    std::string agent_id;
    std::string host;
    std::vector<std::uint32_t> ports;
    std::vector<placement::HostPort> requested;
  };

  const AgentIds& lost() const { return lost_[losses_.size() - 1]; }
  // Null if it is gone, or being deleted.
  const Entry* find(const std::string& app) const;
  void index(const Entry& entry);
  void copy_nodes();
  void begin_loss();
  void displace(const Entry& entry);
  void count_members(const std::string& ensemble);
  void begin_round();
  void attempt(const Waiter& who, Attempt how);
  std::optional<Verdict> without_placement(const Entry& entry, const core::Instance& instance,
                                           const std::string& required) const;
  std::string required_agent(const Entry& entry, const core::Instance& instance) const;
  void place(const Entry& entry, const core::Instance& instance, const Waiter& who, Attempt how);
  void occupy(const Entry& entry, const Waiter& who, std::size_t index,
              const placement::Query& query);
  DisplacedInstance& displaced(const Waiter& who);
  // The node on which it then fits; nullopt: preemption does not help.
  std::optional<std::size_t> preempt(const Entry& entry, const placement::Query& query,
                                     const placement::Avoidance& avoidance);
  void evict(std::size_t node, const placement::Candidate& victim, const std::string& by);
  void take_back(const Placed& placed);
  Verdict why_unplaced(const placement::Query& query, const placement::Avoidance& avoidance) const;
  void undo();

  const core::Core& core_;
  SnapshotPtr snapshot_;
  std::vector<AgentIds> lost_;
  std::vector<Loss> losses_;
  placement::NodeSet nodes_;
  placement::Occupancy occupancy_;
  placement::PortClaims claims_;
  std::optional<std::string> indexed_ = "";               // the last app so far; nullopt: all are
  std::map<std::string, std::set<std::string>> apps_on_;  // with tasks or volumes, by agent
  std::map<std::string, std::vector<std::string>> members_;  // their apps, by ensemble
  std::set<std::uint32_t> priorities_;
  std::vector<std::vector<placement::Candidate>> candidates_;  // by node, if priorities differ
  // Of the loss under way.
  core::EvictionBudget budget_;
  std::set<std::pair<std::string, std::size_t>> victim_sites_;  // apps and nodes
  std::optional<LossDoubts> doubts_;
  bool has_preempted_ = false;
  bool needs_round_ = false;     // for instances that are displaced, or for what a victim has left
  std::set<Waiter> preemptors_;  // that have fitted nowhere in this round
  std::set<std::string> touched_;  // apps that are still to be looked at
  std::map<std::string, Queue> queues_;
  std::multimap<std::uint32_t, std::string, std::greater<>> line_;  // apps, by priority
  std::map<std::string, std::string> group_agents_;                 // of colocated apps
  std::map<std::string, AgentIds> member_agents_;                   // by ensemble
  // By the need and the priority of apps that ask for nothing else.
  using Size = std::pair<core::Need, std::uint32_t>;
  std::map<Size, Verdict> hopeless_;
  std::set<Size> futile_;  // preemption does not help either
  std::vector<Placed> placed_;
  std::vector<Ended> ended_;
};

}  // namespace synod::services::forecast
