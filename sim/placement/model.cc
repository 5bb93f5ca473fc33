#include "sim/placement/model.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace synod::sim::placement {
namespace {

std::pair<int, int> crowding(const History& history, const Runs& peers, const std::string& node) {
  std::pair<int, int> count;
  for (const Run* peer : peers) {
    count.first += history.nodes.at(peer->node).zone == history.nodes.at(node).zone ? 1 : 0;
    count.second += peer->node == node ? 1 : 0;
  }
  return count;
}

}  // namespace

std::int64_t free_cpus(const History& history, const App& app, const std::string& node,
                       Instant when, const std::function<bool(const Run&)>& counts) {
  const Node& machine = history.nodes.at(node);
  std::int64_t left = app.uses_reserved ? machine.reserved_milli : machine.cpus_milli;
  std::set<std::pair<std::string, int>> reservations;
  for (const Run& run : history.runs) {
    const App& other = history.apps.at(run.app);
    if (run.node != node || other.uses_reserved != app.uses_reserved || when < run.began) {
      continue;
    }
    if (other.has_volume ? reservations.emplace(run.app, run.instance).second : counts(run)) {
      left -= other.cpus_milli;
    }
  }
  return left;
}

bool meets_constraints(const History& history, const App& app, const std::string& node,
                       const Runs& peers) {
  if (app.is_unique && crowding(history, peers, node).second != 0) {
    return false;
  }
  std::map<std::string, int> by_rack;
  for (const Run* peer : peers) {
    ++by_rack[history.nodes.at(peer->node).rack];
  }
  const int here = by_rack[history.nodes.at(node).rack];
  return !app.is_grouped || here == 0 ||
         (by_rack.size() == rack_count &&
          std::ranges::all_of(by_rack, [here](const auto& rack) { return rack.second >= here; }));
}

bool fits(const History& history, const App& app, const std::string& node, const Runs& peers,
          Instant when) {
  const auto is_alive = [when](const Run& run) { return run.is_alive(when); };
  const auto excludes = [&](const Run& run) {
    return is_alive(run) &&
           (run.node == node ? run.port == app.fixed_port
                             : app.is_colocated && history.apps.at(run.app).is_colocated);
  };
  return history.nodes.at(node).is_up && meets_constraints(history, app, node, peers) &&
         std::ranges::none_of(history.runs, excludes) &&
         free_cpus(history, app, node, when, is_alive) >= app.cpus_milli;
}

Runs without(Runs runs, const Run* one) {
  std::erase(runs, one);
  return runs;
}

bool improves_spread(const History& history, const Runs& peers, const std::string& from,
                     const std::string& to) {
  return crowding(history, peers, to) < crowding(history, peers, from);
}

Desired recently_desired(const App& app, Instant when) {
  const int now = app.at(when).instances;
  Desired desired{now, now};
  for (std::size_t i = 1; i < app.revisions.size(); ++i) {
    const Instant replaced = app.revisions[i].asked;
    if (replaced <= when && when < replaced + reaction_max) {
      desired.least = std::min(desired.least, app.revisions[i - 1].instances);
      desired.most = std::max(desired.most, app.revisions[i - 1].instances);
    }
  }
  return desired;
}

bool is_move(const History& history, const Run& run) {
  const Runs peers = without(history.active(run.app, run.began), &run);
  std::set<int> instances;  // one that is moving runs twice
  for (const Run* peer : peers) {
    instances.insert(peer->instance);
  }
  return instances.contains(run.instance) ||
         std::ssize(instances) >= recently_desired(history.apps.at(run.app), run.began).most;
}

bool is_stand_in(const History& history, const Run& run) {
  const auto was_just_before = [&run](Instant when) {
    return when <= run.began && run.began < when + reaction_max;
  };
  const auto has_just_left = [&](const Run& old) {
    return old.app == run.app && old.instance == run.instance && old.stopped &&
           was_just_before(*old.stopped);
  };
  return run.stopped && *run.stopped < run.began + reaction_max && is_move(history, run) &&
         std::ranges::any_of(history.failovers, was_just_before) &&
         std::ranges::any_of(history.runs, has_just_left);
}

bool is_disruption(const History& history, const Run& run) {
  if (!run.stopped) {
    return false;
  }
  const Instant when = *run.stopped;
  const App& app = history.apps.at(run.app);
  for (std::size_t i = 1; i < app.revisions.size(); ++i) {
    const Revision& revision = app.revisions[i];
    if (revision.instances < app.revisions[i - 1].instances && revision.asked <= when &&
        when < revision.asked + reaction_max) {
      return false;
    }
  }
  const auto ready = std::ranges::count_if(
      history.active(run.app, when), [when](const Run* peer) { return peer->is_ready(when); });
  return ready < recently_desired(app, when).least;
}

}  // namespace synod::sim::placement
