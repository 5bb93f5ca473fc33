#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "sim/placement/checkers.h"
#include "sim/placement/model.h"

namespace synod::sim::placement {
namespace {

// Instances do not start in the order in which they were placed, and a lost one still counts until
// the scheduler learns of it. So the other racks get the benefit of all that ran at about the time.
bool is_grouped_evenly(const History& history, const Run& run) {
  const std::string& rack = history.nodes.at(run.node).rack;
  int here = is_move(history, run) ? -1 : 0;  // the instance that moves is not counted
  std::map<std::string, int> elsewhere;
  for (const Run& peer : history.runs) {
    const std::string& its_rack = history.nodes.at(peer.node).rack;
    if (peer.app != run.app) {
      continue;
    }
    if (its_rack == rack) {
      here += peer.is_active(run.began) ? 1 : 0;
    } else if (peer.began < run.began + reaction_max &&
               (!peer.ended || run.began < *peer.ended + reaction_max)) {
      ++elsewhere[its_rack];
    }
  }
  return here <= 1 || (elsewhere.size() + 1 == rack_count &&
                       std::ranges::all_of(
                           elsewhere, [here](const auto& one) { return one.second + 1 >= here; }));
}

// The rule that two runs break by being alive at once; nullptr if there is none.
const char* conflict(const History& history, const Run& run, const Run& other) {
  const App& app = history.apps.at(run.app);
  if (run.node == other.node && run.port == other.port) {
    return "port";
  }
  if (run.app == other.app && app.has_volume && run.instance == other.instance) {
    return "volume";
  }
  if (!other.is_active(run.began)) {
    return nullptr;
  }
  if (run.node == other.node) {
    return run.app == other.app && app.is_unique && !is_stand_in(history, run) ? "UNIQUE" : nullptr;
  }
  return app.is_colocated && history.apps.at(other.app).is_colocated ? "colocate" : nullptr;
}

// Empty if the missing instance has to wait.
std::string node_for(const History& history, const std::string& name, int instance, Instant now) {
  const App& app = history.apps.at(name);
  const Runs peers = history.active(name, now);
  if (const std::string home = history.home(name, instance); app.has_volume && !home.empty()) {
    const bool is_port_taken = std::ranges::any_of(history.runs, [&](const Run& run) {
      return run.node == home && run.port == app.fixed_port && run.is_alive(now);
    });
    const bool may_return = history.nodes.at(home).is_up && !is_port_taken &&
                            meets_constraints(history, app, home, peers);
    return may_return ? home : "";
  }
  const auto found = std::ranges::find_if(
      history.nodes, [&](const auto& node) { return fits(history, app, node.first, peers, now); });
  return found == history.nodes.end() ? "" : found->first;
}

// After a scale-down the history does not say which instances with volumes are still wanted. The
// missing one may then be any that has to wait.
bool may_wait_for_its_volume(const History& history, const std::string& name, Instant now) {
  const App& app = history.apps.at(name);
  const Runs running = history.active(name, now);
  const auto was_larger = [&](const Revision& one) {
    return one.instances > app.at(now).instances;
  };
  return app.has_volume && std::ranges::any_of(app.revisions, was_larger) &&
         std::ranges::any_of(history.runs, [&](const Run& run) {
           return run.app == name &&
                  std::ranges::find(running, run.instance, &Run::instance) == running.end() &&
                  node_for(history, name, run.instance, now).empty();
         });
}

}  // namespace

Findings check_locations(const History& history) {
  Findings findings;
  for (const Run& run : history.runs) {
    const App& app = history.apps.at(run.app);
    const auto expect = [&](bool holds, const char* what) {
      if (!holds) {
        findings.push_back(fmt::format("{}: {}", what, show(run)));
      }
    };
    const auto is_alive = [&run](const Run& other) { return other.is_alive(run.began); };
    expect(free_cpus(history, app, run.node, run.began, is_alive) >= 0,
           "capacity: more CPUs are in use than its role has there");
    expect(app.fixed_port == 0 || run.port == app.fixed_port, "port: it is not the fixed one");
    expect(app.uses_reserved == (run.port >= first_reserved_port), "role: the port is another's");
    expect(!app.has_volume || history.home(run.app, run.instance) == run.node,
           "volume: it has left its data");
    expect(!app.is_grouped || is_stand_in(history, run) || is_grouped_evenly(history, run),
           "GROUP_BY: the racks are uneven");
    for (const Run& other : history.runs) {
      const char* rule =
          &other != &run && is_alive(other) ? conflict(history, run, other) : nullptr;
      if (rule != nullptr) {
        findings.push_back(fmt::format("{}: {} conflicts with {}", rule, show(run), show(other)));
      }
    }
  }
  return findings;
}

Findings check_nothing_waits(const History& history, Instant now) {
  Findings findings;
  for (const auto& [name, app] : history.apps) {
    const Runs running = history.active(name, now);
    const int desired = app.at(now).instances;
    if (std::ssize(running) > desired) {
      findings.push_back(fmt::format("surplus: {} runs {} of {}", name, running.size(), desired));
    }
    if (may_wait_for_its_volume(history, name, now)) {
      continue;
    }
    for (int instance = 1; std::ssize(running) < desired && instance <= desired; ++instance) {
      if (std::ranges::find(running, instance, &Run::instance) != running.end()) {
        continue;
      }
      if (const std::string node = node_for(history, name, instance, now); !node.empty()) {
        findings.push_back(fmt::format("waiting: {} #{} fits on {}", name, instance, node));
      }
    }
  }
  return findings;
}

}  // namespace synod::sim::placement
