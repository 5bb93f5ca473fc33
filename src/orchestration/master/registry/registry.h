// The registry: what must survive a master, written in order and only by the one that leads.
//
// The election raises the epoch before it announces a winner, and only then the registry is read:
// whoever led before can change nothing after that read, since each of its writes checks its own
// candidate node and the version of the epoch node. Changes are gathered while a write is under
// way and go together, one write at a time, at most 512 KiB. Each write carries its number; after a
// lost connection the number found tells whether it was made, before it is made again.
//
// Trouble  A write that the service refuses (its state is full, a quota, too many requests) is
// tried
//          again, with growing pauses, for as long as it takes: another master would fare no
//          better. Nodes that somebody deleted are made anew from the copy, the epoch included.
//          Nothing is sent that no service would take: a change that is too large fails.
//
// Source      docs/design.md, section 6; docs/formats/registry.md.
// Invariants  G1 nothing is read before the epoch is raised.
//             G2 one write under way; done() in the order of change().
//             G3 every write checks the candidate node and the version of the epoch node; only the
//                one that brings a deleted epoch node back checks the candidate alone.
// Threads     Confined to the Controller's Lane.
// Memory      A copy of the registry, and the changes that wait.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "orchestration/master/model/statistics.h"
#include "orchestration/master/registry/records.h"
#include "orchestration/master/registry/store.h"
#include "platform/base/backoff.h"
#include "platform/base/planted.h"
#include "platform/base/planted_tasks.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::master {

struct RegistryOptions {
  std::string path;  // "/mesos.synod"
  std::string master_id;
  std::string address;
  Duration session_timeout;
  Duration store_timeout = Duration::seconds(20);
  PlantedBug planted = PlantedBug::none;
  PlantedTaskBug planted_task_bug = PlantedTaskBug::none;
};

class Registry {
 public:
  struct Handlers {
    // Everything was read. `before`: who led before, if anybody did.
    std::function<void(std::optional<ReignRecord> before)> taken;
    std::function<void(core::OperationKey)> done;
    // The change can never be kept, and was not made.
    std::function<void(core::OperationKey, const std::string& why)> failed;
    // This master must end: deposed, or the service does not answer.
    std::function<void(const std::string& why)> fatal;
  };

  Registry(ports::Lane& lane, Store& store, RegistryOptions options, Handlers handlers);
  ~Registry();
  Registry(const Registry&) = delete;
  Registry& operator=(const Registry&) = delete;

  // PlantedBug::read_registry_before_epoch only: reads now, and not after the epoch was raised.
  void read_early();
  // The epoch of this leadership was raised; `candidate` is the master's node in the election.
  void take_over(const core::Leadership& leadership, const std::string& candidate, WallTime now);

  const Records& records() const { return records_; }
  // While the service refuses what must be written.
  const std::optional<RegistryTrouble>& trouble() const { return trouble_; }
  const Timings& write_times() const { return write_times_; }
  std::size_t queued() const { return waiting_.size(); }
  // After taken().
  void change(core::ToRegistry change);
  void note(Happening happening);

 private:
  struct Waiting {
    std::variant<core::ToRegistry, Happening, ReignRecord> change;
  };

  // Asks again: at once if the answer was lost, else after a pause that grows.
  void retry(const Error& error, std::function<void()> what);
  void accepted();
  void expect_answer();
  void fail(const std::string& why);
  std::string at(const std::string& path) const { return options_.path + path; }

  // Taking over, in this order.
  std::vector<std::string> parents() const;
  void make_parents(std::size_t next);
  void confirm_epoch();
  void read_all();
  void read_children(const std::string& parent);
  void read_one(const std::string& path);
  void read_finished();
  void after_reading();

  void write_next();
  void take_waiting();
  std::vector<StoreChange> checks() const;
  void build_write();
  void send();
  void settle();
  void finished();

  // Nodes that this master knows are gone, or it leads no more.
  void look_later();
  bool is_own_epoch(ByteView data) const;
  void look_for_deleted(const std::string& why);
  void restore_epoch(const std::string& why);
  void look_below(std::size_t parent);

  ports::Lane& lane_;
  Store& store_;
  RegistryOptions options_;
  Handlers handlers_;
  Records records_;

  std::string candidate_;
  ReignRecord reign_;
  Bytes epoch_;  // what the epoch node holds
  std::int32_t epoch_version_ = 0;
  std::size_t reads_open_ = 0;
  bool reading_ = false;
  bool was_read_ = false;
  bool confirmed_ = false;  // the epoch node is ours
  bool taken_ = false;
  bool failed_ = false;

  std::deque<Waiting> waiting_;
  bool writing_ = false;
  std::uint64_t writes_made_ = 0;
  Instant write_begun_;
  Timings write_times_;
  std::vector<StoreChange> write_;     // under way, with its number
  std::set<std::string> write_paths_;  // nodes it touches
  std::set<std::string> lost_paths_;   // deleted by somebody, to be written again
  bool looking_ = false;               // for them, with no write under way
  std::vector<core::OperationKey> write_keys_;
  bool last_change_exists_ = false;
  std::optional<RegistryTrouble> trouble_;
  Backoff backoff_{Duration::millis(100),
                   Duration::seconds(5)};  // before what was refused is tried again
  ports::TimerId deadline_;
  ports::Scope scope_;
};

}  // namespace synod::master
