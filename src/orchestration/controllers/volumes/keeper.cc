#include "orchestration/controllers/volumes/keeper.h"

#include <fmt/format.h>

#include <algorithm>

#include "platform/ports/entropy.h"

namespace synod::services::volume_ops {
namespace {

constexpr Duration tick_interval = Duration::millis(100);
constexpr Duration client_timeout = Duration::seconds(20);
constexpr Duration retry_delay = Duration::millis(500);
constexpr Duration retry_time_max = Duration::seconds(45);
constexpr std::size_t running_operations_max = 100;
constexpr std::size_t ended_operations_max = 50;

bool needs_client(const Operation& operation) {
  return operation.step == Step::uploading ||
         (operation.kind == Kind::backup && operation.step <= Step::copying);
}

bool shares_data(const Operation& a, const Operation& b) {
  return (!a.app.empty() && a.app == b.app) || std::ranges::any_of(a.parts, [&b](const Part& one) {
           return one.kind == "named" && std::ranges::any_of(b.parts, [&one](const Part& other) {
                    return other.kind == one.kind && other.name == one.name;
                  });
         });
}

}  // namespace

void Keeper::lead(RecordStore& store, const Bytes& stored) {
  store_ = &store;
  auto records = stored.empty() ? Records() : decode_records(stored);
  if (!records.ok()) {
    unreadable_ = records.error();
    return;
  }
  records_ = *std::move(records);
  for (auto& [id, operation] : records_.operations) {
    if (operation.step == Step::done) {
      continue;
    }
    Run& run = *(runs_[id] = std::make_unique<Run>(agents_, operation, lane_.now()));
    if (needs_client(operation) && operation.step != Step::stopping) {
      fail(operation, run,
           {ErrorCode::unreachable,
            "the app scheduler's leader has changed during the copy. Nothing was changed; repeat "
            "the command"});
    }
  }
  wake();
}

void Keeper::see(const core::Effect& effect) {
  const auto* reply = std::get_if<core::Reply>(&effect);
  const auto request = reply == nullptr ? requests_.end() : requests_.find(reply->request);
  if (request != requests_.end()) {
    lane_.after(Duration(), scope_.wrap([done = request->second, error = reply->error] {
      done(error.empty() ? Result<Bytes>(Bytes()) : Error{ErrorCode::io, error});
    }));
    requests_.erase(request);
  }
}

Status Keeper::begin(Operation operation, const std::function<void(const Operation&)>& stored) {
  if (unreadable_) {
    return *unreadable_;
  }
  for (const auto& [id, run] : runs_) {
    if (const Operation& other = records_.operations.at(id); shares_data(operation, other)) {
      return Error{ErrorCode::busy, fmt::format("a volume {} of this data is under way, begun by "
                                                "{}. An abandoned transfer ends after 20 s",
                                                name_of(other.kind), other.by)};
    }
  }
  if (runs_.size() >= running_operations_max) {
    return Error{ErrorCode::busy, "100 volume operations are under way"};
  }
  forget_old();
  const std::string id = operation.id = to_string(lane_.entropy().uuid());
  if (operation.step == Step::done) {
    operation.ended_ms = lane_.wall().millis;
  } else {
    (runs_[id] = std::make_unique<Run>(agents_, operation, lane_.now()))->is_storing = true;
  }
  records_.operations[id] = operation;
  store_->store_volume_operations(encode(records_), scope_.wrap([this, operation, stored] {
    if (const auto run = runs_.find(operation.id); run != runs_.end()) {
      run->second->is_storing = false;
    }
    stored(operation);
    wake();
  }));
  return {};
}

void Keeper::forget_old() {
  auto& all = records_.operations;
  while (all.size() > runs_.size() + ended_operations_max) {
    all.erase(std::ranges::min_element(all, {}, [this](const auto& one) {
      return runs_.contains(one.first) ? INT64_MAX : one.second.ended_ms;
    }));
  }
  std::erase_if(records_.backups, [this](const auto& backup) {
    return !core_.apps().contains(backup.first.substr(0, backup.first.rfind('.')));
  });
}

void Keeper::touch(const std::string& id) {
  if (const auto run = runs_.find(id); run != runs_.end()) {
    run->second->client_at = lane_.now();
  }
}

void Keeper::exchange(const std::string& id, std::uint64_t number, Bytes piece,
                      const Transfers::Piece& done) {
  Operation& operation = records_.operations.at(id);
  const auto found = runs_.find(id);
  if (found == runs_.end() || !needs_client(operation) || operation.step == Step::stopping ||
      found->second->is_busy || found->second->pieces != number) {
    return done(operation.failure.value_or(Error{ErrorCode::busy, "this piece is out of order"}));
  }
  Run& run = *found->second;
  run.is_busy = true;
  const bool is_upload = operation.step == Step::uploading;
  const Transfers::Piece ended = [this, &operation, &run, is_upload, done](Result<Bytes> result) {
    run.is_busy = false;
    run.client_at = lane_.now();
    ++run.pieces;
    const bool ends_part = result.ok() && result->empty() != is_upload;
    if (ends_part && is_upload) {
      operation.parts[run.next].upload = std::exchange(*result, {});
    }
    if (ends_part && ++run.next == operation.parts.size()) {
      if (const Status whole = is_upload ? Status() : check_stayed_stopped(operation); whole.ok()) {
        advance(operation, run);
      } else {
        result = whole.error();
      }
    }
    if (!result.ok()) {
      fail(operation, run, result.error());
    }
    done(std::move(result));
  };
  const Part& part = operation.parts[run.next];
  is_upload ? run.transfers.write(part, std::move(piece), ended) : run.transfers.read(part, ended);
}

Status Keeper::cancel(const std::string& id) {
  Operation& operation = records_.operations.at(id);
  if (operation.step == Step::committing || operation.step == Step::cleaning) {
    return Error{ErrorCode::busy, "data is being replaced, so the operation continues"};
  }
  if (operation.step < Step::resuming) {
    fail(operation, *runs_.at(id), {ErrorCode::io, "it was cancelled, and no data was changed"});
  }
  return {};
}

void Keeper::wake() {
  lane_.cancel(timer_);
  timer_ = lane_.after(Duration(), scope_.wrap([this] { tick(); }));
}

void Keeper::tick() {
  std::erase_if(runs_, [this](const auto& run) {
    return !run.second->is_storing && records_.operations.at(run.first).step == Step::done;
  });
  if (runs_.empty()) {
    return;
  }
  timer_ = lane_.after(tick_interval, scope_.wrap([this] { tick(); }));
  for (const auto& [id, run] : runs_) {
    // A change that is being taken may be about to replace the app.
    if (callbacks_.leads() && !core_.is_taking() && !run->is_busy && !run->is_storing &&
        lane_.now() >= run->not_before) {
      step(records_.operations.at(id), *run);
    }
  }
}

void Keeper::step(Operation& operation, Run& run) {
  if (needs_client(operation) && lane_.now() - run.client_at > client_timeout) {
    return fail(operation, run, {ErrorCode::io, "its client has gone, and no data was changed"});
  }
  switch (operation.step) {
    case Step::stopping: return stop(operation, run);
    case Step::copying: return operation.kind == Kind::move ? copy(operation, run) : void();
    case Step::committing: return commit(operation, run);
    case Step::cleaning: return clean(operation, run);
    case Step::resuming: return resume(operation, run);
    default: return;
  }
}

const core::Core::Entry* Keeper::entry_of(const Operation& operation) const {
  const auto found = core_.apps().find(operation.app);
  return found == core_.apps().end() || !is_stateful(found->second) ? nullptr : &found->second;
}

// A copy lacks what the app has written since it began.
Status Keeper::check_stayed_stopped(const Operation& operation) const {
  const core::Core::Entry* entry = entry_of(operation);
  if (!operation.stops ||
      (entry != nullptr && entry->app.instances == 0 &&
       entry->app.changed_ms == operation.stopped_ms && entry->tasks_on.empty())) {
    return {};
  }
  return Error{ErrorCode::busy, operation.app +
                                    " was started or changed during the copy, so the "
                                    "copy was discarded. Repeat the command"};
}

void Keeper::stop(Operation& operation, Run& run) {
  if (!operation.stops) {
    return advance(operation, run);
  }
  const core::Core::Entry* entry = entry_of(operation);
  if (entry == nullptr) {
    return fail(operation, run,
                {ErrorCode::not_found, operation.app + " was deleted, or has no volumes any more"});
  }
  // The count to return to is stored before the app loses it. It may have changed during an upload.
  if (entry->app.instances != 0 && entry->app.instances != operation.instances) {
    operation.instances = entry->app.instances;
    return store(run);
  }
  if (entry->app.instances != 0) {
    return scale(operation, run, 0);
  }
  const StatefulApp now = stateful_app_of(*entry);
  if (std::ranges::any_of(now.homes, [](const auto& home) { return home.second.has_task; })) {
    return;
  }
  operation.stopped_ms = entry->app.changed_ms;
  advance(operation, run);
}

void Keeper::copy(Operation& operation, Run& run) {
  const auto part = std::ranges::find(operation.parts, "", &Part::upload);
  if (part != operation.parts.end()) {
    return run.transfers.copy(*part, attempt(operation, run, [this, &run, part](Bytes upload) {
      part->upload = std::move(upload);
      store(run);
    }));
  }
  const Status whole = check_stayed_stopped(operation);
  whole.ok() ? advance(operation, run) : fail(operation, run, whole.error());
}

void Keeper::commit(Operation& operation, Run& run) {
  const auto part = std::ranges::find_if(
      operation.parts, [](const Part& one) { return !one.upload.empty() && !one.is_committed; });
  if (part != operation.parts.end()) {
    const std::string query = fmt::format(
        "/transfers/{}?namespace={}{}{}", part->upload, http::percent_encode(part->name_space),
        part->sets_aside ? "&set_aside=true" : "", operation.is_restricted ? "&only_own=true" : "");
    return agents_.ask(part->to_agent, "PUT", query, {},
                       attempt(operation, run, [this, &run, part](const Bytes&) {
                         part->is_committed = true;
                         store(run);
                       }));
  }
  if (run.next < operation.after.size() && !operation.app.empty()) {
    const Site& site = operation.after[run.next];
    const core::Core::Entry* entry = entry_of(operation);
    // A former leader has placed it, and it runs already.
    if (entry != nullptr && !operation.stops &&
        stateful_app_of(*entry).home_of(site.instance).has_task) {
      ++run.next;
      return;
    }
    return place(operation, run, site, operation.kind != Kind::move && !site.agent_id.empty(),
                 [&run] { ++run.next; });
  }
  advance(operation, run);
}

void Keeper::clean(Operation& operation, Run& run) {
  while (run.next < operation.parts.size() && operation.parts[run.next].left_path.empty()) {
    ++run.next;
  }
  if (run.next == operation.parts.size()) {
    return advance(operation, run);
  }
  const Part& part = operation.parts[run.next];
  agents_.ask(part.from_agent, "DELETE", "?volume=" + http::percent_encode(part.left_path), {},
              attempt(operation, run, [&run](const Bytes&) { ++run.next; }));
}

void Keeper::resume(Operation& operation, Run& run) {
  const core::Core::Entry* entry = entry_of(operation);
  if (operation.stops && operation.instances != 0 && !operation.is_half_done && entry != nullptr &&
      entry->app.instances == 0) {
    return scale(operation, run, operation.instances);
  }
  operation.ended_ms = lane_.wall().millis;
  if (operation.kind == Kind::backup && !operation.failure) {
    for (const Part& part : operation.parts) {
      records_.backups[fmt::format("{}.{}", operation.app, part.instance)] = operation.ended_ms;
    }
  }
  advance(operation, run);
}

void Keeper::scale(Operation& operation, Run& run, std::uint32_t instances) {
  core::Deploy change{lane_.now(), ++requests_made_, to_string(lane_.entropy().uuid()),
                      std::max(lane_.wall().millis, core_.next_version_ms()), true};
  change.apps = {core_.apps().at(operation.app).app};
  change.apps.front().instances = instances;
  change.by = fmt::format("volume {} by {}", name_of(operation.kind), operation.by);
  requests_[change.request] = attempt(operation, run, [](const Bytes&) {});
  callbacks_.submit(change);
}

void Keeper::place(Operation& operation, Run& run, const Site& site, bool sets_aside,
                   const std::function<void()>& then) {
  requests_[++requests_made_] = attempt(operation, run, [then](const Bytes&) { then(); });
  callbacks_.submit(core::Wipe{lane_.now(),
                               requests_made_,
                               operation.app,
                               {site.instance},
                               lane_.wall().millis,
                               std::pair(site.agent_id, site.agent_name),
                               sets_aside});
}

Agents::Answered Keeper::attempt(Operation& operation, Run& run, std::function<void(Bytes)> then) {
  run.is_busy = true;
  return run.scope.wrap([this, &operation, &run, then = std::move(then)](Result<Bytes> result) {
    run.is_busy = false;
    const bool is_first_failure = run.not_before <= run.progress_at;
    if (result.ok() || is_first_failure) {
      run.progress_at = lane_.now();
    }
    if (result.ok()) {
      run.not_before = {};
      then(*std::move(result));
      wake();
    } else if (result.error().code == ErrorCode::unreachable &&
               lane_.now() - run.progress_at < retry_time_max) {
      run.transfers.abort();
      run.not_before = lane_.now() + retry_delay;
    } else {
      fail(operation, run, result.error());
    }
  });
}

void Keeper::advance(Operation& operation, Run& run) {
  operation.step = next_step(operation);
  run.next = 0;
  store(run);
}

void Keeper::fail(Operation& operation, Run& run, const Error& error) {
  run.scope.reset();
  run.transfers.abort();
  run.is_busy = false;
  for (const Part& part : operation.parts) {
    if (!part.upload.empty() && !part.is_committed) {
      agents_.ask(part.to_agent, "DELETE", "/transfers/" + part.upload, {}, [](const auto&) {});
    }
  }
  const std::string start = "`synod start " + operation.app + "`";
  // An old copy that was not deleted after a move harms nobody.
  operation.is_half_done = operation.step == Step::committing ||
                           (operation.step == Step::cleaning && operation.kind == Kind::remove);
  operation.failure =
      operation.step == Step::resuming ? with_context("the app stays stopped until " + start, error)
      : operation.is_half_done
          ? with_context("only part of the work was done" +
                             (operation.stops ? ", so the app stays stopped until " + start : "") +
                             ". Repeat the command",
                         error)
          : error;
  // Who has stopped the app during an upload wants it stopped.
  operation.stops = operation.stops && operation.step != Step::uploading;
  operation.step = operation.step == Step::resuming ? Step::done : Step::resuming;
  operation.ended_ms = lane_.wall().millis;
  lane_.log().warning("services", "the volume {} of {} has failed: {}", name_of(operation.kind),
                      operation.place, operation.failure->message);
  store(run);
}

void Keeper::store(Run& run) {
  run.is_storing = true;
  store_->store_volume_operations(encode(records_), run.scope.wrap([this, &run] {
    run.is_storing = false;
    wake();
  }));
}

}  // namespace synod::services::volume_ops
