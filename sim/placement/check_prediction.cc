#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "sim/placement/checkers.h"
#include "sim/placement/model.h"

namespace synod::sim::placement {
namespace {

AppOutcome observe(const History& history, const std::string& app, const std::string& node,
                   Instant before, Instant after) {
  AppOutcome outcome;
  const Runs running = history.active(app, before);
  int survivors = 0;
  for (const Run* run : running) {
    outcome.lost += run->node == node ? 1 : 0;
    outcome.preempted += run->node != node && !run->is_active(after) ? 1 : 0;
    survivors += run->is_active(after) ? 1 : 0;
  }
  outcome.goes_down = !running.empty() && survivors == 0;
  // An instance that was waiting already is no replacement.
  outcome.restarted = std::min(static_cast<int>(history.active(app, after).size()) - survivors,
                               outcome.lost + outcome.preempted);
  for (const Run* run : history.active(app, after)) {
    if (before < run->began) {
      outcome.targets.insert(run->node);
    }
  }
  std::set<int> volumes;
  for (const Run& run : history.runs) {
    if (run.app == app && run.node == node && history.apps.at(app).has_volume) {
      volumes.insert(run.instance);
    }
  }
  outcome.volumes = static_cast<int>(volumes.size());
  return outcome;
}

auto counts_of(const AppOutcome& one) {
  return std::tuple(one.lost, one.preempted, one.restarted, one.volumes, one.goes_down);
}

std::string outcome_text(const AppOutcome& outcome) {
  return fmt::format("{} lost, {} preempted, {} restarted, {} volumes{}", outcome.lost,
                     outcome.preempted, outcome.restarted, outcome.volumes,
                     outcome.goes_down ? ", down" : "");
}

AppOutcome predicted_for(const Prediction& prediction, const std::string& app) {
  const auto found = prediction.find(app);
  return found == prediction.end() ? AppOutcome() : found->second;
}

// While instances are pending, agents are offered one by one, and that order can decide which of
// two apps gets the last capacity.
bool apps_have_traded(const History& history, const Prediction& prediction, const std::string& node,
                      Instant before, Instant after) {
  bool was_pending = false;
  std::set<bool> has_more;
  for (const auto& [name, app] : history.apps) {
    was_pending |= std::ssize(history.active(name, before)) < app.at(before).instances;
    const int restarted = observe(history, name, node, before, after).restarted;
    if (prediction.contains(name) && prediction.at(name).restarted != restarted) {
      has_more.insert(restarted > prediction.at(name).restarted);
    }
  }
  return was_pending && has_more.size() == 2;
}

// While an app waits for reserved resources, the master divides the agents between two roles, and
// the scheduler chooses among a part of them. Only starts that went elsewhere excuse the outcome.
bool roles_have_diverted(const History& history, const Prediction& prediction,
                         const std::string& node, Instant before, Instant after) {
  bool role_has_waited = false;
  bool has_unexpected = false;
  bool has_missing = false;
  for (const auto& [name, app] : history.apps) {
    const AppOutcome predicted = predicted_for(prediction, name);
    const AppOutcome observed = observe(history, name, node, before, after);
    const auto left = std::ssize(history.active(name, before)) - observed.lost;
    role_has_waited |= app.uses_reserved && left < app.at(before).instances;
    has_unexpected |= !std::ranges::includes(predicted.targets, observed.targets);
    has_missing |= !std::ranges::includes(observed.targets, predicted.targets);
  }
  return role_has_waited && has_unexpected && has_missing;
}

// False if an instance that was pending already has started since: it takes capacity that the
// forecast has given to others. False too if several apps or nodes had victims: then the order of
// their exits decides who gets the capacity.
bool is_predictable(const History& history, Instant before) {
  std::set<std::pair<std::string, std::string>> preempted;  // apps and nodes
  for (const Run& run : history.runs) {
    if (run.stopped && before < *run.stopped) {
      preempted.emplace(run.app, run.node);
    }
  }
  return preempted.size() <= 1 && std::ranges::all_of(history.runs, [&](const Run& run) {
           const Runs running = history.active(run.app, before);
           return run.began <= before ||
                  std::ranges::find(running, run.instance, &Run::instance) != running.end();
         });
}

}  // namespace

Findings check_prediction(const History& history, const Prediction& prediction,
                          const std::string& node, Instant before, Instant after, Tally* tally) {
  Findings findings;
  bool is_excused = false;
  const bool is_exact = is_predictable(history, before) &&
                        !apps_have_traded(history, prediction, node, before, after) &&
                        !roles_have_diverted(history, prediction, node, before, after);
  for (const auto& [name, app] : history.apps) {
    const AppOutcome predicted = predicted_for(prediction, name);
    const AppOutcome observed = observe(history, name, node, before, after);
    if (counts_of(predicted) == counts_of(observed)) {
      continue;
    }
    if (!is_exact && predicted.is_uncertain && predicted.lost == observed.lost &&
        predicted.volumes == observed.volumes) {
      is_excused = true;
    } else {
      findings.push_back(fmt::format("prediction: without {}, {} was to have {}; it has {}", node,
                                     name, outcome_text(predicted), outcome_text(observed)));
    }
  }
  ++tally->all;
  tally->uncertain +=
      std::ranges::any_of(prediction, [](const auto& one) { return one.second.is_uncertain; }) ? 1
                                                                                               : 0;
  tally->excused += is_excused ? 1 : 0;
  return findings;
}

}  // namespace synod::sim::placement
