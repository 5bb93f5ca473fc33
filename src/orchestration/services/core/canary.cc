// A share of the calls first: some instances of the next version serve beside all of the former
// one. The change goes on if they serve well for long enough, and back if one of them fails, or if
// callers are answered worse by them (canary_answers.h).
#include <algorithm>
#include <utility>

#include "orchestration/services/core/core.h"
#include "orchestration/services/core/names.h"

namespace synod::services::core {

std::optional<std::uint32_t> Core::canary_share(const Entry& entry) {
  const bool is_tried = entry.former && entry.after.empty() && !entry.removed &&
                        !entry.places.empty() && entry.canary_step < entry.app.canary.size();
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
                instance.healthy == false ? "its health checks fail" : instance.last, now, effects);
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
  if (entry.trial.next().count < entry.app.canary_calls) {
    return;
  }
  if (const auto why = entry.trial.seems_to_fail(entry.app.canary_failed_percent)) {
    give_back(entry, {}, *why, now, effects);
  } else {
    pass_canary(entry, effects);
  }
}

void Core::pass_canary(Entry& entry, Effects& effects) {
  const auto plan = plans_.find(entry.deployment);
  const bool was_passed_by = entry.trial.next().count == 0 && entry.trial.former().count != 0;
  const std::string share = std::to_string(*canary_share(entry)) + " % of the calls" +
                            (was_passed_by ? " (it was never called, so health and time alone have "
                                             "decided; `calls` makes it wait for callers)"
                                           : "");
  if (entry.app.canary_holds && !entry.canary_passed && plan != plans_.end()) {
    entry.canary_passed = true;
    store(entry);
    effects.push_back(Note{entry.app.name, 0, "canary",
                           "the new version serves well with " + share +
                               ", and waits until somebody says that it goes on",
                           "", ""});
    hold(plan->second, true, effects);
    return;
  }
  ++entry.canary_step;
  entry.canary_passed = false;
  entry.canary_since.reset();
  entry.trial = {};
  store(entry);
  const auto next = canary_share(entry);
  effects.push_back(Note{entry.app.name, 0, "canary",
                         "the new version has served well with " + share + ": " +
                             (next ? "it gets " + std::to_string(*next) + " %"
                                   : std::string("it replaces the former one")),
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
                         "the new version failed with its share of the calls (" + why +
                             "): the former one is wanted again",
                         next.task_id, next.agent_id});
  Deploy back;
  back.now = now;
  back.at_ms = std::max(newest_ms_ + 1, now.millis() + wall_ahead_ms_);
  back.id = (entry.deployment.empty() ? as_word(entry.app.name) : entry.deployment) + "-back";
  back.force = true;
  back.by = "synod";
  back.apps = {*entry.former};
  back.apps.front().instances = entry.app.instances;
  newest_ms_ = back.at_ms;
  wishes_.emplace_back(std::move(back));
}

}  // namespace synod::services::core
