#include <fmt/format.h>

#include <algorithm>
#include <set>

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
  std::set<int> volumes;
  for (const Run& run : history.runs) {
    if (run.app == app && run.node == node && history.apps.at(app).has_volume) {
      volumes.insert(run.instance);
    }
  }
  outcome.volumes = static_cast<int>(volumes.size());
  return outcome;
}

std::string outcome_text(const AppOutcome& outcome) {
  return fmt::format("{} lost, {} preempted, {} restarted, {} volumes{}", outcome.lost,
                     outcome.preempted, outcome.restarted, outcome.volumes,
                     outcome.goes_down ? ", down" : "");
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

}  // namespace

bool is_predictable(const History& history, Instant before) {
  std::set<std::string> preempted;
  for (const Run& run : history.runs) {
    if (run.stopped && before < *run.stopped) {
      preempted.insert(run.app);
    }
  }
  return preempted.size() <= 1 && std::ranges::all_of(history.runs, [&](const Run& run) {
           const Runs running = history.active(run.app, before);
           return run.began <= before ||
                  std::ranges::find(running, run.instance, &Run::instance) != running.end();
         });
}

Findings check_prediction(const History& history, const Prediction& prediction,
                          const std::string& node, Instant before, Instant after) {
  Findings findings;
  const bool is_exact = is_predictable(history, before) &&
                        !apps_have_traded(history, prediction, node, before, after);
  for (const auto& [name, app] : history.apps) {
    const auto found = prediction.find(name);
    const AppOutcome predicted = found == prediction.end() ? AppOutcome() : found->second;
    const AppOutcome observed = observe(history, name, node, before, after);
    if (is_exact ? predicted != observed
                 : predicted.lost != observed.lost || predicted.volumes != observed.volumes) {
      findings.push_back(fmt::format("prediction: without {}, {} was to have {}; it has {}", node,
                                     name, outcome_text(predicted), outcome_text(observed)));
    }
  }
  return findings;
}

}  // namespace synod::sim::placement
