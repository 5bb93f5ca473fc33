#include <fmt/format.h>

#include <algorithm>

#include "sim/placement/checkers.h"
#include "sim/placement/model.h"

namespace synod::sim::placement {

Findings check_moves(const History& history) {
  Findings findings;
  for (const Run& run : history.runs) {
    if (!is_move(history, run) || is_stand_in(history, run)) {
      continue;
    }
    const App& app = history.apps.at(run.app);
    const Runs peers = without(history.active(run.app, run.began), &run);
    const auto old = std::ranges::find(peers, run.instance, &Run::instance);
    if (!app.is_movable() || old == peers.end()) {
      findings.push_back("move: it may not move, or replaces nothing: " + show(run));
    } else if (std::ssize(peers) > recently_desired(app, run.began).most) {
      findings.push_back("move: two of one app at once: " + show(run));
    } else if (!improves_spread(history, without(peers, *old), (*old)->node, run.node)) {
      findings.push_back(
          fmt::format("move: from {} it improves nothing: {}", (*old)->node, show(run)));
    }
  }
  return findings;
}

Findings check_spread(const History& history, Instant now) {
  Findings findings;
  for (const auto& [name, app] : history.apps) {
    const Runs running = history.active(name, now);
    if (!app.is_movable() || std::ssize(running) != app.at(now).instances) {
      continue;
    }
    for (const Run* run : running) {
      const Runs peers = without(running, run);
      for (const auto& [target, node] : history.nodes) {
        if (improves_spread(history, peers, run->node, target) &&
            fits(history, app, target, peers, now)) {
          findings.push_back(fmt::format("spread: {} should move to {}", show(*run), target));
        }
      }
    }
  }
  return findings;
}

}  // namespace synod::sim::placement
