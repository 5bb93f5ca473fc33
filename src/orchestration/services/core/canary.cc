// A share of the calls first: some instances of the next version serve beside all of the former
// one. The change goes on if they serve well for long enough, and back if one of them fails, or if
// callers are answered worse by them (canary_answers.h).
#include <algorithm>
#include <utility>

#include "orchestration/services/core/core.h"

namespace synod::services::core {

std::optional<std::uint32_t> Core::canary_share(const Entry& entry) {
  const bool is_tried = entry.former && !entry.waits() && !entry.removed && !entry.places.empty() &&
                        entry.canary_step < entry.app.canary.size();
  return is_tried ? std::optional(entry.app.canary[entry.canary_step]) : std::nullopt;
}

std::optional<Instant> Core::canary_end(const Entry& entry) {
  if (!entry.canary_since) {
    return std::nullopt;
  }
  const bool is_doubted = entry.trial.seems_to_fail(entry.app.canary_failed_percent).has_value();
  return *entry.canary_since + entry.app.canary_time * (is_doubted ? 2 : 1);
}

void Core::on(const Answered& event, Effects& /*effects*/) {
  for (const Answered::Of& one : event.apps) {
    const auto it = apps_.find(one.name);
    // What an earlier trial was answered may come late.
    if (it != apps_.end() && canary_share(it->second) &&
        (one.trial == 0 || one.trial == it->second.app.version)) {
      it->second.trial.hear(one.trial != 0, one.answers, event.now);
      unsettled_.insert({one.name, 0});
    }
  }
}

void Core::try_out(Entry& entry, Instant now, Effects& effects) {
  const auto wanted = static_cast<std::uint32_t>(entry.places.size());
  const std::uint32_t count = std::max((wanted * *canary_share(entry) + 99) / 100, 1U);
  std::uint32_t begun = 0;
  bool serves = true;
  for (const std::uint32_t place : entry.places) {
    const auto next = entry.instances.find(place + next_place);
    if (next == entry.instances.end()) {
      continue;
    }
    const Instance& instance = next->second;
    const bool fails =
        instance.phase == Phase::failed || instance.failures > 0 || instance.healthy == false;
    if (fails && instance.version == entry.app.version) {
      give_back(entry, instance,
                instance.healthy != false ? instance.last
                : instance.probe.empty()  ? "its health check is failing"
                                          : "its health check is failing: " + instance.probe,
                now, effects);
      return;
    }
    ++begun;
    serves = serves && instance.version == entry.app.version && is_good(entry, instance);
  }
  if (const auto why = entry.trial.surely_fails(entry.app.canary_failed_percent)) {
    give_back(entry, {}, *why, now, effects);
    return;
  }
  if (entry.on_hold) {
    return;
  }
  for (auto place = entry.places.begin(); place != entry.places.end() && begun < count; ++place) {
    if (!entry.instances.contains(*place + next_place)) {
      begin_next(entry, *place, now);
      ++begun;
      serves = false;
    }
  }
  if (!serves) {
    entry.canary_since.reset();
    entry.canary_is_overdue = false;
    return;
  }
  entry.canary_since = entry.canary_since.value_or(now);
  if (entry.canary_passed) {
    pass_canary(entry, effects);
  } else if (const Instant end = *canary_end(entry); now < end) {
    due_.insert({end, entry.app.name});
  } else {
    end_trial(entry, now, effects);
  }
}

// Its time is over. More answers bring it here again.
void Core::end_trial(Entry& entry, Instant now, Effects& effects) {
  const App& app = entry.app;
  std::optional<std::string> why = entry.trial.seems_to_fail(app.canary_failed_percent);
  why = why ? why : entry.trial.is_too_slow(app.canary_latency_milli);
  const bool has_enough = entry.trial.next().count >= app.canary_calls;
  const bool person_decides = app.canary_holds && plans_.contains(entry.deployment);
  if (has_enough && why) {
    give_back(entry, {}, *why, now, effects);
  } else if (has_enough && (person_decides || entry.trial.has_evidence(app.canary_failed_percent,
                                                                       app.canary_latency_milli))) {
    pass_canary(entry, effects);
  } else if (!std::exchange(entry.canary_is_overdue, true)) {
    effects.push_back(Note{app.name, 0, "canary",
                           "the canary has received too few requests to be judged: waiting for "
                           "more, or for a manual promotion",
                           "", ""});
  }
}

void Core::pass_canary(Entry& entry, Effects& effects) {
  const auto plan = plans_.find(entry.deployment);
  const std::string share = "a weight of " + std::to_string(*canary_share(entry)) + "%";
  entry.canary_is_overdue = false;
  if (entry.app.canary_holds && !entry.canary_passed && plan != plans_.end()) {
    entry.canary_passed = true;
    store(entry);
    effects.push_back(
        Note{entry.app.name, 0, "canary",
             "the canary has completed its step at " + share + " and is waiting to be promoted", "",
             ""});
    hold(plan->second, true, effects);
    return;
  }
  ++entry.canary_step;
  entry.status.clock.elapsed = Duration();  // that is progress
  entry.canary_passed = false;
  entry.canary_since.reset();
  entry.trial = {};
  store(entry);
  const auto next = canary_share(entry);
  effects.push_back(Note{entry.app.name, 0, "canary",
                         "the canary passed at " + share + ": " +
                             (next ? "raising it to " + std::to_string(*next) + "%"
                                   : std::string("replacing the old version")),
                         "", ""});
  unsettled_.insert({entry.app.name, 0});
}

// What serves is wanted again. `next`: the instance that has failed, if it was a single one.
void Core::give_back(Entry& entry, const Instance& next, const std::string& why, Instant now,
                     Effects& effects) {
  if (std::exchange(entry.goes_back, true)) {
    return;  // that is on its way
  }
  effects.push_back(Note{entry.app.name, place_of(next.index), "went_back",
                         "the canary failed (" + why + "): rolling back", next.task_id,
                         next.agent_id});
  revert(entry, *entry.former, {reasons::canary_failed, "the canary failed: " + why}, now);
}

}  // namespace synod::services::core
