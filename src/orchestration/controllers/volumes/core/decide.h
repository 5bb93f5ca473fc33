// The next step of a volume operation. Each step is stored before it begins, and may be repeated.
//
// Purity  Functions of their arguments.
#pragma once

#include <set>

#include "orchestration/controllers/volumes/core/operation.h"
#include "orchestration/operations/core/locks.h"
#include "orchestration/operations/core/summary.h"

namespace synod::services::volume_ops {

using Instances = std::set<std::uint32_t>;  // empty: all of an app

struct AppView {
  bool is_stateful = false;  // false also if it was deleted
  bool is_changing = false;  // a change that is being taken may replace it
  std::uint32_t instances = 0;
  std::map<std::uint32_t, std::string> homes;  // agents, by instance
  std::set<std::uint32_t> with_task;
  std::optional<Instances> suspended;  // by this operation
  bool stays_suspended = false;        // after its end
  bool has_half_done_work = false;     // of any operation
  std::string pin;                     // of a Compose service, which then needs no home
};

struct View {
  AppView app;
  bool holds_locks = false;
  std::string eviction_wait;  // why its instances must not stop now
  Duration client_silent;
  std::int64_t wall_ms = 0;
  operations::Outcomes outcomes;
  std::map<std::string, AppView> others = {};  // that it suspends or pins, unless they are deleted
  std::string running_job = {};                // that uses its volumes
  std::string new_user = {};                   // of them, which the plan does not have
  bool may_be_outdated = false;                // the cluster was restored, and has its old record
};

struct Action {
  enum class Kind : std::uint8_t {
    check_agents,
    suspend,
    keep_suspended,
    resume,
    scale,       // to `number` instances
    copy,        // the part with that number; the result is the id of its upload
    commit,      // the part
    clean,       // the part
    place,       // the site
    discard,     // what was uploaded and not committed
    pin,         // all its Compose services
    record,      // the result, in the catalog
    compare,     // the part's volume with its seed; it fails if they differ
    check_copy,  // of the part; it fails if that is gone
    swap,        // the part's copy with its volume; the result is not empty if that was set aside
    release,     // the suspensions of the operations that it repairs
  };
  Kind kind = Kind::check_agents;
  std::size_t number = 0;
  std::string app = {};  // one of the others

  std::string name() const;
};

struct Decision {
  std::optional<Operation> store;
  std::vector<Action> actions;  // those of this step that have succeeded, and the next
  std::string waits_for;
};

// The first rule that this change of an operation breaks; empty if there is none.
std::string broken_invariant(const Operation& before, const Operation& after);
Decision decide(const Operation& stored, const View& view);
std::set<operations::Lock> locks_of(const Operation& operation);
// Also the instances that share a named volume with those that it is about, or could come to.
Instances instances_to_stop(const Operation& operation, const AppView& app);

Instances other_instances(const Operation& operation, const std::string& app);
// Whether no task may start on its volumes now.
bool holds_volumes(const Operation& operation, const View& view);

// For the steps that its client drives.
bool needs_client(const Operation& operation);
Operation advanced(Operation operation);
// Its client has written the znodes and keys. An undo may still have volumes to copy.
Operation after_state(Operation operation);
Operation failed(Operation operation, const Error& error, std::int64_t wall_ms);
// Of an ended restore: the ids of the part's copies that may lie on its agent.
std::set<std::string> copies_left(const Operation& operation, const Part& part);
// What is left to undo of a restore, once `undo` has ended.
Operation after_undo(Operation restore, const Operation& undo);
// A copy lacks what the app has written since it began.
Status check_stayed_stopped(const Operation& operation, const View& view);

}  // namespace synod::services::volume_ops
