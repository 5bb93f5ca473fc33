#include "orchestration/controllers/volumes/core/decide.h"

#include <algorithm>

#include "platform/base/check.h"

namespace synod::services::volume_ops {
namespace {

constexpr Duration client_timeout = Duration::seconds(20);
constexpr Duration retry_time_max = Duration::seconds(45);
// Its node may restart. Meanwhile the apps stay suspended, as they do if the swap is given up.
constexpr Duration swap_retry_time_max = Duration::seconds(600);

Step next_step(const Operation& operation) {
  const Kind kind = operation.kind;
  const bool copies = kind == Kind::backup || kind == Kind::move ||
                      operation.restore.awaits_state || !operation.restore.undoes.empty();
  switch (operation.step) {
    case Step::uploading: return Step::stopping;
    case Step::stopping:
      return kind == Kind::remove ? Step::cleaning : copies ? Step::copying : Step::committing;
    case Step::copying: return kind == Kind::backup ? Step::resuming : Step::committing;
    case Step::committing: return kind == Kind::move ? Step::cleaning : Step::resuming;
    case Step::cleaning: return kind == Kind::remove ? Step::committing : Step::resuming;
    default: return Step::done;
  }
}

bool awaits_commit(const Part& part) { return !part.upload.empty() && !part.is_committed; }

bool can_go_back(const Part& part) { return part.is_kept || part.stays_behind; }

std::int64_t expiry_of(const Operation& operation) {
  const Restore& restore = operation.restore;
  if (restore.has_replaced && (operation.failure || !restore.state_in.empty() ||
                               std::ranges::any_of(operation.parts, can_go_back))) {
    return operation.ended_ms + restore.keep_ms;
  }
  return restore.is_staged() && operation.failure ? operation.ended_ms : 0;
}

Duration patience_with(const Action& action, const Error& error) {
  const bool is_unreachable = error.code == ErrorCode::unreachable;
  if (action.kind == Action::Kind::swap) {
    return is_unreachable ? swap_retry_time_max : Duration::seconds(3);  // a kill of its script
  }
  return is_unreachable ? retry_time_max : Duration();
}

bool has_task(const AppView& app, const Instances& instances) {
  return std::ranges::any_of(app.with_task, [&](std::uint32_t one) {
    return instances.empty() || instances.contains(one);
  });
}

bool has_suspended(const View& view) {
  return view.app.suspended || std::ranges::any_of(view.others, [](const auto& other) {
           return other.second.suspended.has_value();
         });
}

std::string reason_to_wait(const Operation& operation, const View& view) {
  const bool evicts = (operation.stops || !operation.others.empty()) && !operation.force;
  return !view.running_job.empty() ? view.running_job + " still uses the volumes"
         : evicts                  ? view.eviction_wait
                                   : "";
}

class Decider {
 public:
  Decider(const Operation& stored, const View& view)
      : operation_(stored), view_(view), app_(view.app) {}

  Decision decide() {
    if (view_.may_be_outdated && operation_.step < Step::resuming) {
      // It may have ended long ago, and would copy or delete what has changed since.
      fail({ErrorCode::io, "the cluster was restored or recovered during this operation"});
    } else if (needs_client(operation_) && view_.client_silent > client_timeout) {
      fail({ErrorCode::io, "its client has gone, and no data was changed"});
    } else if (!view_.new_user.empty() && (operation_.if_stopped || view_.holds_locks) &&
               operation_.step <= Step::stopping) {
      fail({ErrorCode::busy,
            view_.new_user +
                " has just begun to use the volumes, and no data was changed. Repeat the command"});
    } else if ((view_.holds_locks || operation_.step == Step::resuming) && step()) {
      decision_.store = advanced(operation_);
    }
    if (decision_.store) {
      decision_.actions.clear();
    }
    return decision_;
  }

 private:
  using Do = Action::Kind;

  // This and each step's function: whether the step is done.
  bool step() {
    switch (operation_.step) {
      case Step::stopping: return stop();
      case Step::copying: return !needs_client(operation_) && copy();
      case Step::committing: return commit();
      case Step::cleaning: return clean();
      case Step::resuming: return resume();
      default: return false;
    }
  }

  bool fail(const Error& error) {
    decision_.store = failed(operation_, error, view_.wall_ms);
    return false;
  }

  bool wait_for(std::string what) {
    decision_.waits_for = std::move(what);
    return false;
  }

  // Its result, once it has succeeded.
  std::optional<Bytes> run(const Action& action) {
    decision_.actions.push_back(action);
    const auto found = view_.outcomes.find(action.name());
    if (found == view_.outcomes.end()) {
      return std::nullopt;
    }
    const operations::Outcome& outcome = found->second;
    if (outcome.error) {
      outcome.failing_for < patience_with(action, *outcome.error) ? wait_for(outcome.error->message)
                                                                  : fail(*outcome.error);
    }
    return outcome.result;
  }

  // For a change of the app, which shows at once, and is durable when the action has succeeded.
  bool ensure(bool holds, const Action& action) {
    const auto found = view_.outcomes.find(action.name());
    if (found == view_.outcomes.end() ? !holds && !app_.is_changing : !found->second.result) {
      run(action);
      return false;
    }
    return holds;
  }

  // The plan is older than the locks.
  bool may_begin() {
    if (const std::string why = reason_to_wait(operation_, view_); !why.empty()) {
      return wait_for(why);
    }
    for (const Part& part : operation_.parts) {
      const auto home = app_.homes.find(part.instance);
      if (!part.from_agent.empty() && !operation_.app.empty() && app_.pin.empty() &&
          (home == app_.homes.end() || home->second != part.from_agent)) {
        return fail(
            {ErrorCode::busy, operation_.app + " has just been changed; repeat the command"});
      }
    }
    if (!run({Do::check_agents})) {
      return false;
    }
    // A user may have removed it since.
    for (std::size_t i = 0; i < operation_.parts.size() && !operation_.restore.undoes.empty();
         ++i) {
      const Part& part = operation_.parts[i];
      if (part.is_kept && !part.upload.empty() && !run({Do::check_copy, i})) {
        return false;
      }
    }
    return true;
  }

  bool stop() {
    if (!suspend_own()) {
      return false;
    }
    bool have_stopped =
        view_.running_job.empty() &&
        (!operation_.stops || !has_task(app_, app_.suspended.value_or(Instances())));
    for (const auto& [name, other] : view_.others) {
      const Instances instances = other_instances(operation_, name);
      have_stopped &=
          instances.empty() || (ensure(other.suspended.has_value(), {Do::suspend, 0, name}) &&
                                !has_task(other, instances));
    }
    return have_stopped && (!operation_.if_stopped || are_unchanged());
  }

  // From now until the commit, neither a task nor another operation can change the volumes.
  bool are_unchanged() {
    for (std::size_t i = 0; i < operation_.parts.size(); ++i) {
      if (!run({Do::compare, i})) {
        return false;
      }
    }
    return true;
  }

  bool suspend_own() {
    if (!operation_.stops) {
      const auto runs = [this](const Site& one) { return app_.with_task.contains(one.instance); };
      return std::ranges::any_of(operation_.after, runs)
                 ? fail({ErrorCode::busy, operation_.app +
                                              " has started again on its old node, and "
                                              "no data was changed. Repeat the command"})
                 : has_suspended(view_) || may_begin();
    }
    if (!app_.is_stateful) {
      return fail(
          {ErrorCode::not_found, operation_.app + " was deleted, or has no volumes any more"});
    }
    if (!app_.suspended && !may_begin()) {
      return false;
    }
    return ensure(app_.suspended.has_value(), {Do::suspend});
  }

  bool copy() {
    for (std::size_t i = 0; i < operation_.parts.size(); ++i) {
      if (!operation_.parts[i].upload.empty()) {
        continue;
      }
      if (const auto upload = run({Do::copy, i})) {
        operation_.parts[i].upload = *upload;
        decision_.store = operation_;
      }
      return false;
    }
    const Status whole = check_stayed_stopped(operation_, view_);
    return whole || fail(whole.error());
  }

  bool commit() {
    for (std::size_t i = 0; i < operation_.parts.size(); ++i) {
      if (!awaits_commit(operation_.parts[i])) {
        continue;
      }
      const bool swaps = operation_.restore.is_staged();
      if (const auto kept = run({swaps ? Do::swap : Do::commit, i})) {
        operation_.parts[i].is_committed = true;
        operation_.parts[i].is_kept = swaps && !kept->empty();
        decision_.store = operation_;
      }
      return false;
    }
    for (std::size_t i = 0; i < operation_.after.size() && !operation_.app.empty(); ++i) {
      // A former leader has placed it, and it runs already.
      const Site& site = operation_.after[i];
      const bool runs = !operation_.stops && app_.with_task.contains(site.instance) &&
                        (site.agent_id.empty() || (app_.homes.contains(site.instance) &&
                                                   app_.homes.at(site.instance) == site.agent_id));
      if (!runs && !run({Do::place, i})) {
        return false;
      }
    }
    const bool changes_catalog = !operation_.left_behind.empty() ||
                                 std::ranges::any_of(operation_.parts, &Part::is_in_catalog);
    return place_others() && (!changes_catalog || run({Do::record}));
  }

  bool place_others() {
    for (std::size_t i = 0; i < operation_.others.size(); ++i) {
      const Site& site = operation_.others[i];
      if (!site.agent_id.empty() && view_.others.contains(site.app) &&
          !run({Do::place, i, site.app})) {
        return false;
      }
    }
    const auto is_pinned = [this](const auto& wanted) {
      const auto other = view_.others.find(wanted.first);
      const std::string pin = other != view_.others.end()      ? other->second.pin
                              : wanted.first == operation_.app ? app_.pin
                                                               : "";
      return pin.empty() || pin == wanted.second;
    };
    return ensure(std::ranges::all_of(operation_.pins, is_pinned), {Do::pin});
  }

  bool clean() {
    for (std::size_t i = 0; i < operation_.parts.size(); ++i) {
      if (!operation_.parts[i].left_path.empty() && !run({Do::clean, i})) {
        return false;
      }
    }
    return true;
  }

  bool resume() {
    if (operation_.failure && !run({Do::discard})) {
      return false;
    }
    if (!operation_.failure && !operation_.restore.repairs.empty() && !run({Do::release})) {
      return false;
    }
    operation_.ended_ms = view_.wall_ms;
    for (const auto& [name, other] : view_.others) {
      if (operation_.is_half_done
              ? !ensure(!other.suspended || other.stays_suspended, {Do::keep_suspended, 0, name})
              : !ensure(!other.suspended, {Do::resume, 0, name})) {
        return false;
      }
    }
    if (operation_.is_half_done) {
      return ensure(!app_.suspended || app_.stays_suspended, {Do::keep_suspended});
    }
    if (!ensure(!app_.suspended, {Do::resume})) {
      return false;
    }
    if (!operation_.suspends) {
      const bool is_stopped =
          operation_.stops && operation_.instances != 0 && app_.is_stateful && app_.instances == 0;
      return ensure(!is_stopped, {Do::scale, operation_.instances});
    }
    operation_.instances = app_.has_half_done_work ? 0 : app_.instances;
    if (app_.has_half_done_work) {
      operation_.notes.push_back("an earlier operation has left it stopped: synod start " +
                                 operation_.app);
    }
    return true;
  }

  Operation operation_;
  const View& view_;
  const AppView& app_;
  Decision decision_;
};

}  // namespace

std::string Action::name() const {
  return std::to_string(static_cast<int>(kind)) + " " + std::to_string(number) + " " + app;
}

std::string broken_invariant(const Operation& before, const Operation& after) {
  const bool replaces = after.kind != Kind::backup && after.kind != Kind::remove;
  const bool has_ended = after.step == Step::done;
  for (std::size_t i = 0; i < after.parts.size(); ++i) {
    const Part& part = after.parts[i];
    if (replaces && after.step == Step::committing && part.upload.empty()) {
      return "W1: it commits before all data has arrived";
    }
    if (part.is_committed != before.parts.at(i).is_committed &&
        (!part.is_committed || before.step != Step::committing)) {
      return "W1: a part is committed outside of that step";
    }
    if (replaces && has_ended && !after.failure && !part.is_committed) {
      return "it succeeds without one of its parts";
    }
    if (has_ended && part.is_committed && part.is_kept &&
        after.restore.expires_ms < after.ended_ms + after.restore.keep_ms) {
      return "W3: what it has set aside expires early";
    }
  }
  if (after.is_half_done && !after.failure) {
    return "W2: it leaves its apps suspended without a failure";
  }
  const bool cleans_first = after.kind == Kind::remove && before.step == Step::cleaning;
  return after.step < before.step && !cleans_first ? "it goes back a step" : "";
}

Decision decide(const Operation& stored, const View& view) {
  Decision decision = Decider(stored, view).decide();
  SYNOD_CHECK(!decision.store || broken_invariant(stored, *decision.store).empty());
  for (const Action& action : decision.actions) {
    const bool replaces = action.kind == Action::Kind::commit || action.kind == Action::Kind::swap;
    SYNOD_CHECK(!replaces || (stored.step == Step::committing && view.holds_locks));
  }
  return decision;
}

std::set<operations::Lock> locks_of(const Operation& operation) {
  std::set<operations::Lock> locks;
  if (!operation.app.empty()) {
    locks.insert(operations::app_lock(operation.app));
  }
  for (const Site& other : operation.others) {
    locks.insert(operations::app_lock(other.app));
  }
  for (const Part& part : operation.parts) {
    for (const std::string& agent : {part.from_agent, part.to_agent}) {
      if (!agent.empty()) {
        locks.insert(operations::shared_node_lock(agent));
      }
      if (!agent.empty() && part.kind == "named") {
        locks.insert(operations::volume_lock(agent + "/" + part.name));
      }
    }
  }
  return locks;
}

Instances instances_to_stop(const Operation& operation, const AppView& app) {
  Instances instances;
  for (const Site& site : operation.after) {
    instances.insert(site.instance);
  }
  for (const Part& part : operation.parts) {
    instances.insert(part.instance);
    for (const auto& [other, home] : app.homes) {
      if (part.can_be_shared() &&
          (home.empty() || home == part.from_agent || home == part.to_agent)) {
        instances.insert(other);
      }
    }
  }
  return instances;
}

Instances other_instances(const Operation& operation, const std::string& app) {
  Instances instances;
  for (const Site& site : operation.others) {
    if (site.app == app) {
      instances.insert(site.instance);
    }
  }
  return instances;
}

// While it only waits, the users of its volumes must be able to restart.
bool holds_volumes(const Operation& operation, const View& view) {
  if ((operation.is_live && std::ranges::none_of(operation.parts, &Part::is_held)) ||
      operation.step < Step::stopping || operation.step >= Step::resuming) {
    return false;
  }
  return operation.step != Step::stopping || has_suspended(view) ||
         (view.holds_locks && reason_to_wait(operation, view).empty());
}

bool needs_client(const Operation& operation) {
  return operation.step == Step::uploading ||
         ((operation.kind == Kind::backup || operation.restore.awaits_state) &&
          operation.step <= Step::copying);
}

Operation advanced(Operation operation) {
  operation.step = next_step(operation);
  operation.restore.has_replaced |=
      operation.restore.is_staged() && operation.step == Step::committing;
  operation.restore.expires_ms = operation.step == Step::done ? expiry_of(operation) : 0;
  return operation;
}

Operation after_state(Operation operation) {
  operation.restore.awaits_state = false;
  return std::ranges::all_of(operation.parts, awaits_commit) ? advanced(operation) : operation;
}

Operation failed(Operation operation, const Error& error, std::int64_t wall_ms) {
  const std::string start = "`synod start " + (operation.app.empty() ? "APP" : operation.app) + "`";
  // A move leaves its source in use until all parts are committed, and an old copy that was not
  // deleted afterwards harms nobody.
  const bool is_intact =
      operation.kind == Kind::move && std::ranges::any_of(operation.parts, awaits_commit);
  operation.is_half_done = (operation.step == Step::committing && !is_intact) ||
                           (operation.step == Step::cleaning && operation.kind == Kind::remove) ||
                           (operation.step == Step::copying && !operation.restore.state_in.empty());
  const bool stays_stopped = operation.stops || !operation.others.empty();
  if (operation.step == Step::resuming) {
    operation.failure = with_context("the app stays stopped until " + start, error);
  } else if (operation.is_half_done) {
    const std::string effect = stays_stopped ? ", so the app stays stopped until " + start : "";
    const bool can_undo = operation.restore.has_replaced ||
                          (operation.restore.keep_ms != 0 && operation.restore.undoes.empty());
    const std::string undo =
        can_undo ? ", or: synod volume restore --yes --undo " + operation.restore.id : "";
    operation.failure = with_context(
        "only part of the work was done" + effect + ". Repeat the command" + undo, error);
  } else {
    operation.failure = error;
  }
  // Who has stopped the app during an upload wants it stopped.
  operation.stops = operation.stops && operation.step != Step::uploading;
  operation.step = operation.step == Step::resuming ? Step::done : Step::resuming;
  operation.ended_ms = wall_ms;
  operation.restore.expires_ms = operation.step == Step::done ? expiry_of(operation) : 0;
  return operation;
}

std::set<std::string> copies_left(const Operation& operation, const Part& part) {
  std::set<std::string> ids;
  // The copy of an undo still belongs to its restore, unless it came from another node.
  if (!part.is_committed && (operation.restore.undoes.empty() || !part.from_agent.empty())) {
    ids.insert(part.copy);
  }
  // Otherwise that id may be that of a repetition's copy.
  if (operation.restore.has_replaced && !part.holds_others &&
      (part.is_kept || !part.is_committed)) {
    ids.insert(operation.restore.id);
  }
  return ids;
}

Operation after_undo(Operation restore, const Operation& undo) {
  SYNOD_CHECK(undo.restore.undoes == restore.id && undo.step == Step::done);
  if (!undo.failure) {
    restore.restore.has_replaced = false;
    restore.restore.expires_ms = undo.ended_ms;
    return restore;
  }
  std::erase_if(restore.parts, [&undo](const Part& part) {
    return part.is_committed && std::ranges::any_of(undo.parts, [&part](const Part& one) {
             return one.is_committed && one.to_agent == part.to_agent && one.name == part.name &&
                    one.mounted_by == part.mounted_by;
           });
  });
  return restore;
}

Status check_stayed_stopped(const Operation& operation, const View& view) {
  const AppView& app = view.app;
  const bool others_are_stopped =
      view.running_job.empty() && view.new_user.empty() &&
      std::ranges::all_of(view.others, [&operation](const auto& other) {
        const Instances instances = other_instances(operation, other.first);
        return instances.empty() || (other.second.suspended && !has_task(other.second, instances));
      });
  const bool is_stopped = app.suspended && !has_task(app, *app.suspended);
  if (others_are_stopped && (!operation.stops || (app.is_stateful && is_stopped))) {
    return {};
  }
  return Error{ErrorCode::busy, operation.target +
                                    " was started or changed during the copy, so the "
                                    "copy was discarded. Repeat the command"};
}

}  // namespace synod::services::volume_ops
