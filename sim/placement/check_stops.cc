#include <fmt/format.h>

#include <algorithm>

#include "sim/placement/checkers.h"
#include "sim/placement/model.h"

namespace synod::sim::placement {
namespace {

// A victim that serves gets its SIGTERM only after its callers have been told.
constexpr Duration linger_max = Duration::seconds(3);

// The runs of higher priority that started after the victim was chosen, on any node.
Runs successors_of(const History& history, const Run& victim, Instant stopped) {
  const int priority = history.apps.at(victim.app).at(stopped).priority;
  Runs found;
  for (const Run& run : history.runs) {
    if (stopped <= run.began + linger_max && run.began < stopped + reaction_max &&
        history.apps.at(run.app).at(stopped).priority > priority) {
      found.push_back(&run);
    }
  }
  return found;
}

// A preemptor starts on another node if somebody who stops there makes room for it sooner.
bool found_room_elsewhere(const History& history, const Run& victim, Instant stopped,
                          const Run& successor) {
  const auto made_room = [&](const Run& run) {
    return run.node == successor.node && run.stopped && run.ended &&
           stopped < *run.ended + grace_period && *run.ended <= successor.began;
  };
  return successor.node != victim.node && std::ranges::any_of(history.runs, made_room);
}

// A higher priority that is requested later may take what was held for the victim's preemptor.
bool was_overtaken(const History& history, const Run& victim, Instant stopped,
                   const Run& successor) {
  const Revision later = history.apps.at(successor.app).at(successor.began);
  const int least = history.apps.at(victim.app).at(stopped).priority;
  return stopped < later.asked + linger_max &&
         std::ranges::any_of(history.apps, [&](const auto& other) {
           const Revision waiting = other.second.at(stopped);
           return least < waiting.priority && waiting.priority < later.priority &&
                  std::ssize(history.active(other.first, stopped)) < waiting.instances;
         });
}

// Two preemptors on one node may each start in the room of the other's victim. Then the second one
// must need that of this victim.
bool swapped_rooms(const History& history, const Run& victim, Instant stopped) {
  const auto needs_room = [&](const Run* second) {
    const auto counts = [&](const Run& run) {
      return &run == &victim || run.is_alive(second->began);
    };
    return second->node == victim.node &&
           free_cpus(history, history.apps.at(victim.app), victim.node, second->began, counts) < 0;
  };
  return std::ranges::any_of(history.runs, [&](const Run& other) {
    return &other != &victim && other.node == victim.node && is_disruption(history, other) &&
           *other.stopped <= stopped && stopped < *other.stopped + linger_max &&
           std::ranges::any_of(successors_of(history, other, *other.stopped), needs_room);
  });
}

// Whether the preemptors would have fitted beside the victim. One preemptor must need each of its
// victims. Several choose one after the other, so together they must need at least one.
bool was_needless(const History& history, const Run& victim, Instant stopped,
                  const Runs& preemptors) {
  const auto needs_port = [&](const Run* run) {
    return history.apps.at(run->app).fixed_port == victim.port;
  };
  const auto counts = [&](const Run& run) {
    if (run.app == victim.app && run.instance == victim.instance) {
      return run.began <= stopped && (&run == &victim || run.is_alive(stopped));
    }
    if (preemptors.size() == 1 && is_disruption(history, run) &&
        !run.is_alive(preemptors.front()->began)) {
      return false;
    }
    return !run.ended || stopped < *run.ended + grace_period;
  };
  return std::ranges::none_of(preemptors, needs_port) &&
         free_cpus(history, history.apps.at(victim.app), victim.node, preemptors.back()->began,
                   counts) >= 0;
}

}  // namespace

Findings check_stops(const History& history) {
  Findings findings;
  for (const Run& run : history.runs) {
    const App& app = history.apps.at(run.app);
    if (run.ended && !run.lost_power &&
        (!run.stopped || *run.ended < *run.stopped + app.shutdown)) {
      findings.push_back("grace period: it had no time to exit: " + show(run));
    }
    if (!run.stopped || !is_disruption(history, run)) {
      continue;
    }
    Runs preemptors = successors_of(history, run, *run.stopped);
    if (std::ranges::any_of(preemptors, [&](const Run* successor) {
          return found_room_elsewhere(history, run, *run.stopped, *successor) ||
                 was_overtaken(history, run, *run.stopped, *successor);
        })) {
      continue;
    }
    std::erase_if(preemptors, [&run](const Run* other) { return other->node != run.node; });
    if (preemptors.empty()) {
      findings.push_back(
          "availability: too few stay ready, and no higher priority takes the room: " + show(run));
    } else if (was_needless(history, run, *run.stopped, preemptors) &&
               !swapped_rooms(history, run, *run.stopped)) {
      findings.push_back(fmt::format("preempted in vain: {} fits beside {}",
                                     show(*preemptors.front()), show(run)));
    }
  }
  return findings;
}

Findings check_minimums(const History& history) {
  // One that has only just become ready may have been chosen before the scheduler heard of that.
  constexpr Duration news_delay_max = Duration::seconds(1);
  Findings findings;
  for (const Run& run : history.runs) {
    if (!run.stopped || !run.ready || *run.stopped < *run.ready + news_delay_max) {
      continue;
    }
    std::set<int> ready;  // one that is moving runs twice
    for (const Run* peer : history.active(run.app, *run.stopped)) {
      if (peer->is_ready(*run.stopped)) {
        ready.insert(peer->instance);
      }
    }
    const int minimum = history.apps.at(run.app).at(*run.stopped).min_available;
    if (std::ssize(ready) < minimum && !ready.contains(run.instance)) {
      findings.push_back(fmt::format("minAvailable: {} of {} stay ready without {}", ready.size(),
                                     minimum, show(run)));
    }
  }
  return findings;
}

}  // namespace synod::sim::placement
