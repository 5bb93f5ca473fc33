#include "orchestration/controllers/volumes/controller.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "orchestration/controllers/volumes/adoption.h"
#include "orchestration/controllers/volumes/other_writers.h"
#include "orchestration/controllers/volumes/shares.h"
#include "orchestration/services/core/storage/unknown_volumes.h"
#include "orchestration/services/records/record_nodes.h"
#include "platform/access/limits.h"
#include "platform/base/check.h"
#include "platform/ports/entropy.h"

namespace synod::services::volume_ops {
namespace {

constexpr char catalog_subject[] = "catalog";
constexpr Duration round_interval = Duration::millis(100);
constexpr std::int64_t expiry_retry_ms = 10'000;
constexpr std::int64_t expiry_look_ms_max = 600'000;  // the clock may be set meanwhile

operations::Claim claim_of(const Operation& operation) {
  return {operation.id,
          fmt::format("the volume {} of {}", name_of(operation.kind), operation.target),
          locks_of(operation)};
}

bool share_an_agent(const Part& a, const Part& b) {
  return std::ranges::any_of(
      std::array{a.from_agent, a.to_agent, a.former_agent}, [&b](const std::string& id) {
        return !id.empty() && (id == b.from_agent || id == b.to_agent || id == b.former_agent);
      });
}

// On other agents, another namespace means its own volume by the same name.
bool shares_data(const Operation& a, const Operation& b) {
  const auto affects_b = [&b](const std::string& app) {
    return !app.empty() && (app == b.app || std::ranges::contains(b.others, app, &Site::app));
  };
  const auto is_in_b = [&](const Part& one) {
    return one.is_in_catalog() && std::ranges::any_of(b.parts, [&](const Part& other) {
             return other.kind == one.kind && other.name == one.name &&
                    (one.kind == "directory" || share_an_agent(one, other) ||
                     access::top_of(a.place) == access::top_of(b.place));
           });
  };
  return affects_b(a.app) || std::ranges::any_of(a.others, affects_b, &Site::app) ||
         std::ranges::any_of(a.parts, is_in_b);
}

}  // namespace

void Controller::lead(operations::Store& store, const Bytes& stored) {
  auto records = stored.empty() ? Records() : decode_records(stored);
  if (!records) {
    unreadable_ = records.error();
    return;
  }
  records_ = *std::move(records);
  adopt_anonymous_parts(records_);
  std::vector<std::string> running;
  for (const auto& [id, operation] : records_.operations) {
    if (operation.step != Step::done) {
      running.push_back(id);
      runs_[id] = std::make_unique<Run>(agents_, operation, lane_.now());
      runs_[id]->is_inherited = true;
      lock_volumes(operation, view_of(core_, operation));
    }
  }
  runner_.lead(store, running);
  adopt_project_volumes();
  actions_.end_orphaned_suspensions(records_);
  expire_copies();
  for (const auto& [id, operation] : records_.operations) {
    if (operation.step == Step::uploading ||
        (operation.kind == Kind::backup && operation.step == Step::copying)) {
      fail(operation,
           {ErrorCode::unreachable,
            "the app scheduler's leader has changed during the copy. Nothing was changed; repeat "
            "the command"});
    }
  }
}

void Controller::adopt_project_volumes() {
  std::vector<volumes::Change> changes = take_project_volumes(records_);
  if (!changes.empty()) {
    actions_.change_catalog(std::move(changes));
    when_stored([] {});
  }
}

void Controller::when_stored(std::function<void()> stored) {
  if (unreadable_) {
    return stored();
  }
  runner_.store(catalog_subject, {std::string(volumes_node), encode(records_)}, std::move(stored));
}

Status Controller::begin(Operation operation, bool queues,
                         const std::function<void(const Operation&)>& stored) {
  if (unreadable_) {
    return *unreadable_;
  }
  for (const auto& [id, run] : runs_) {
    const Operation& other = records_.operations.at(id);
    const bool waits = queues && operation.kind == Kind::backup && other.kind == Kind::backup;
    if (!waits && shares_data(operation, other)) {
      return Error{operation.restore.is_staged() ? ErrorCode::already_exists : ErrorCode::busy,
                   fmt::format("a volume {} of this data is under way, begun by {}. An abandoned "
                               "transfer ends after 20 s",
                               name_of(other.kind), other.by)};
    }
  }
  if (!make_room_for(operation, records_.operations,
                     [this](const std::string& id) { return runs_.contains(id); })) {
    return Error{ErrorCode::busy, "100 volume operations are under way"};
  }
  forget_old();
  const std::string id = operation.id =
      !operation.id.empty() ? operation.id : to_string(lane_.entropy().uuid());
  for (Part& part : operation.parts) {
    if (operation.restore.is_staged() && part.copy.empty()) {
      part.copy = to_string(lane_.entropy().uuid()).substr(0, 8);
    }
  }
  if (operation.step == Step::done) {
    operation.ended_ms = lane_.wall().millis;
  } else {
    runs_[id] = std::make_unique<Run>(agents_, operation, lane_.now());
  }
  records_.operations[id] = std::move(operation);
  confirm(id, stored);
  return {};
}

void Controller::confirm(const std::string& id,
                         const std::function<void(const Operation&)>& stored) {
  touch(id);
  runner_.store(id, {std::string(volumes_node), encode(records_)},
                [operation = records_.operations.at(id), stored] { stored(operation); });
}

void Controller::forget_old() {
  std::erase_if(records_.backups, [this](const auto& backup) {
    return !core_.apps().contains(backup.first.substr(0, backup.first.rfind('.')));
  });
}

void Controller::touch(const std::string& id) {
  if (const auto run = runs_.find(id); run != runs_.end()) {
    run->second->client_at = lane_.now();
  }
}

void Controller::exchange(const std::string& id, std::uint64_t number, Bytes piece,
                          const Transfers::Piece& done) {
  Operation& operation = records_.operations.at(id);
  const auto found = runs_.find(id);
  if (operation.restore.awaits_state && operation.step == Step::copying) {
    return runner_.store(id, change(after_state(operation)), [done] { done(Bytes()); });
  }
  if (found == runs_.end() || !needs_client(operation) || operation.step == Step::stopping ||
      found->second->is_exchanging || found->second->pieces != number) {
    return done(operation.failure.value_or(Error{ErrorCode::busy, "this piece is out of order"}));
  }
  Run& run = *found->second;
  run.is_exchanging = true;
  const bool is_upload = operation.step == Step::uploading;
  const Transfers::Piece ended = [this, &operation, &run, is_upload, done](Result<Bytes> result) {
    run.is_exchanging = false;
    run.client_at = lane_.now();
    ++run.pieces;
    const bool ends_part = result && result->empty() != is_upload;
    if (ends_part && is_upload) {
      operation.parts[run.next].upload = std::exchange(*result, {});
    }
    if (ends_part && ++run.next == operation.parts.size()) {
      const Status whole =
          is_upload ? Status() : check_stayed_stopped(operation, view_of(core_, operation));
      if (whole) {
        runner_.store(operation.id, change(advanced(operation)));
      } else {
        result = whole.error();
      }
    }
    if (!result) {
      fail(operation, result.error());
    }
    done(std::move(result));
  };
  const Part& part = operation.parts[run.next];
  is_upload ? run.transfers.write(part, std::move(piece), ended)
            : run.transfers.read(part, ended, piece);
}

Status Controller::cancel(const std::string& id) {
  const Operation& operation = records_.operations.at(id);
  if (operation.step == Step::committing || operation.step == Step::cleaning) {
    return Error{ErrorCode::busy, "data is being replaced, so the operation continues"};
  }
  if (operation.step < Step::resuming) {
    fail(operation, {ErrorCode::io, "it was cancelled, and no data was changed"});
  }
  return {};
}

operations::Decision Controller::decide(const std::string& id,
                                        const operations::Progress& progress) {
  if (!runs_.contains(id)) {
    return {.has_ended = true};
  }
  const Operation& operation = records_.operations.at(id);
  Run& run = *runs_.at(id);
  const operations::Claim claim = claim_of(operation);
  View view = view_of(core_, operation);
  view.holds_locks = progress.holds(claim);
  view.client_silent = run.is_exchanging ? Duration() : lane_.now() - run.client_at;
  view.wall_ms = lane_.wall().millis;
  view.outcomes = progress.outcomes;
  view.may_be_outdated = run.is_inherited && !core::awaited_nodes(core_).empty();
  lock_volumes(operation, view);
  const Decision next = volume_ops::decide(operation, view);
  run.waits_for = next.waits_for;
  operations::Decision decision{.again = round_interval};
  for (const Action& action : next.actions) {
    const auto act = [this, action, &operation, &run](ports::Scope&, const Agents::Answered& done) {
      actions_.run(action, operation, run.transfers, done);
    };
    decision.actions.push_back({action.name(), act, id});
  }
  if (next.store) {
    decision.store = change(*next.store);
  }
  if (operation.step < Step::resuming) {
    decision.claims = {claim};
  }
  return decision;
}

void Controller::lock_volumes(const Operation& operation, const View& view) {
  const bool holds = holds_volumes(operation, view);
  if (std::exchange(runs_.at(operation.id)->holds_volumes, holds) != holds &&
      !keys_of(operation).empty()) {
    actions_.change_catalog(
        {volumes::Locked{operation.id, holds ? keys_of(operation) : std::set<volumes::Key>()}});
  }
}

operations::Write Controller::change(const Operation& next) {
  Operation& operation = records_.operations[next.id];
  if (next.failure && !operation.failure) {
    runs_.at(next.id)->transfers.abort();
    lane_.log().warning("services", "the volume {} of {} has failed: {}", name_of(next.kind),
                        next.place, next.failure->message);
  }
  SYNOD_CHECK(broken_invariant(operation, next).empty());
  operation = next;
  if (next.step == Step::done) {
    lock_volumes(next, {});
    runs_.erase(next.id);
    for (const Part& part : next.parts) {
      if (part.is_committed && !part.kept_for.empty() && !next.restore.is_staged()) {
        operation.notes.push_back(way_back(core_.volumes(), part));
      }
    }
    end_restore(next);
  }
  if (next.step == Step::done && next.kind == Kind::backup && !next.failure) {
    for (const Part& part : next.parts) {
      records_.backups[fmt::format("{}.{}", next.app, part.instance)] = next.ended_ms;
      if (part.is_in_catalog()) {
        actions_.change_catalog({volumes::BackedUp{{part.from_agent, part.name}, next.ended_ms}});
      } else if (!part.mounted_by.empty()) {
        records_.backups[part.mounted_by] = next.ended_ms;  // it may be a companion's
      }
    }
  }
  return {std::string(volumes_node), encode(records_)};
}

void Controller::end_restore(const Operation& operation) {
  if (const auto undone = records_.operations.find(operation.restore.undoes);
      undone != records_.operations.end()) {
    undone->second = after_undo(undone->second, operation);
  }
  if (operation.restore.is_staged()) {
    lane_.after(round_interval, expiry_.wrap([this] { expire_copies(); }));
  }
}

void Controller::expire_copies() {
  expiry_.reset();
  const std::int64_t now_ms = lane_.wall().millis;
  std::int64_t next_ms = INT64_MAX;
  for (const auto& [id, operation] : records_.operations) {
    const std::int64_t at_ms = operation.restore.expires_ms;
    if (at_ms == 0) {
      continue;
    }
    next_ms =
        std::min({next_ms, at_ms > now_ms ? at_ms - now_ms : expiry_retry_ms, expiry_look_ms_max});
    const bool is_being_undone = std::ranges::any_of(runs_, [&](const auto& run) {
      return records_.operations.at(run.first).restore.undoes == operation.id;
    });
    if (at_ms <= now_ms && !is_being_undone && expiring_.insert(id).second) {
      agents_.look([this, expired = operation](const Result<Facts>& facts) {
        facts ? drop_copies(expired, *facts) : void(expiring_.erase(expired.id));
      });
    }
  }
  if (next_ms != INT64_MAX) {
    lane_.after(Duration::millis(next_ms), expiry_.wrap([this] { expire_copies(); }));
  }
}

// It is repeated until each agent has answered or is removed.
void Controller::drop_copies(const Operation& operation, const Facts& facts) {
  struct Round {
    std::size_t open = 1;
    bool is_complete = true;
  };
  const auto round = std::make_shared<Round>();
  const auto answered = [this, round, id = operation.id](const Result<Bytes>& answer) {
    round->is_complete &= answer || answer.error().code != ErrorCode::unreachable;
    if (!answer && answer.error().code != ErrorCode::unreachable) {
      lane_.log().warning("services", "data that a restore has set aside stays: {}",
                          answer.error().message);
    }
    if (--round->open != 0) {
      return;
    }
    expiring_.erase(id);
    if (const auto found = records_.operations.find(id);
        round->is_complete && found != records_.operations.end()) {
      found->second.restore.expires_ms = 0;
      when_stored([] {});
    }
  };
  for (const Part& part : operation.parts) {
    const AgentFacts* agent = facts.find(part.to_agent);
    if (agent != nullptr && agent->is_reachable()) {
      for (const std::string& copy : copies_left(operation, part)) {
        ++round->open;
        agents_.ask(part.to_agent, "DELETE", copy_route(part, copy), {}, answered);
      }
    } else {
      round->is_complete &= agent == nullptr || agent->state == "gone";
    }
  }
  answered(Bytes());
}

void Controller::fail(const Operation& operation, const Error& error) {
  runner_.store(operation.id, change(failed(operation, error, lane_.wall().millis)));
}

std::string Controller::waits_for(const std::string& id) const {
  const auto run = runs_.find(id);
  const std::string lock = runner_.lock_wait(id);
  return run == runs_.end() ? "" : lock.empty() ? run->second->waits_for : lock;
}

std::vector<operations::Summary> Controller::summaries() const {
  using State = operations::Summary::State;
  std::vector<operations::Summary> all;
  all.reserve(records_.operations.size());
  for (const auto& [id, one] : records_.operations) {
    const State ended = one.failure ? State::failed : State::succeeded;
    all.push_back({id, std::string("volume ") + name_of(one.kind), one.target, one.place, one.by,
                   name_of(one.step), waits_for(id),
                   one.step == Step::done ? ended : State::running,
                   one.failure ? one.failure->message : ""});
  }
  return all;
}

}  // namespace synod::services::volume_ops
