#include "orchestration/controllers/upgrade/core/rollout.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace synod::upgrade {
namespace {

// Three control plane nodes and five workers, which follow the record at their own pace.
struct Cluster {
  explicit Cluster(unsigned seed) : random(seed) {
    upgrade.id = "1";
    upgrade.step = Step::backup;
    upgrade.batch = 2;
    for (const std::string host : {"a", "b", "c", "d", "e", "x", "y", "z"}) {
      upgrade.nodes[host] = {host};
      view.nodes[host] = {host >= "x", host == "x", true};
      actual[host] = NodeState::pending;
    }
  }

  bool one_in(unsigned n) { return random() % n == 0; }

  void move_nodes(bool has_faults) {
    for (auto& [host, seen] : view.nodes) {
      NodeState& state = actual[host];
      seen.is_up = seen.is_up ? !(has_faults && one_in(100)) : one_in(4);
      if (seen.is_up && upgrade.is_running() && one_in(3)) {
        if (upgrade.step == Step::backup) {
          seen.backup_at = WallTime{1};
        } else if (state == NodeState::pending && view.has_package) {
          state = NodeState::staged;
        } else if (state == NodeState::installing) {
          state = host == broken ? NodeState::failed : NodeState::upgraded;
        } else if (state == NodeState::staged) {
          state = std::max(state, upgrade.nodes[host].state);
        }
      }
      seen.state = seen.is_up ? std::optional(state) : std::nullopt;
    }
  }

  void check_start(const Upgrade& next, const std::string& host) {
    const bool is_control_plane = view.nodes[host].is_control_plane;
    EXPECT_TRUE(view.holds_voters || !is_control_plane);
    EXPECT_GE(view.now - unhealthy_at, healthy_for);
    int installing = 0;
    for (const auto& [other, state] : actual) {
      const bool goes_first =
          view.nodes[other].is_control_plane && other != host && (!is_control_plane || host == "x");
      EXPECT_TRUE(state == NodeState::upgraded || (state == NodeState::staged && !goes_first));
      installing += next.nodes.at(other).state == NodeState::installing ? 1 : 0;
    }
    EXPECT_LE(installing, is_control_plane ? 1 : 2);
  }

  void run(int seconds, bool has_faults) {
    for (int i = 0; i < seconds; ++i) {
      view.now = view.now + Duration::seconds(1);
      view.has_package = view.has_package || one_in(3);
      if (has_faults && one_in(40)) {  // another master leads
        timers = {};
        view.has_package = false;
      }
      move_nodes(has_faults);
      if (std::ranges::any_of(view.nodes, [](const auto& one) { return !one.second.is_up; })) {
        unhealthy_at = view.now;
      }
      const Next next = decide(upgrade, view, timers);
      for (const auto& [host, node] : next.upgrade.nodes) {
        if (node.state == NodeState::installing && upgrade.nodes[host].state != node.state) {
          check_start(next.upgrade, host);
        }
      }
      if (!has_faults || !one_in(5)) {  // else the write fails
        upgrade = next.upgrade;
        view.holds_voters = next.needs_voters && (view.holds_voters || one_in(10));
      }
    }
  }

  std::mt19937 random;
  Upgrade upgrade;
  View view;
  Timers timers;
  std::map<std::string, NodeState> actual;
  std::string broken;
  Instant unhealthy_at;
};

TEST(Rollout, upgrades_all_nodes_through_faults_or_halts_at_the_first_that_fails) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE(seed);
    Cluster cluster(seed);
    cluster.broken = seed % 4 == 0 ? "z" : seed % 4 == 1 ? "b" : "";
    cluster.run(150, true);
    cluster.run(300, false);
    EXPECT_EQ(cluster.upgrade.step, cluster.broken.empty() ? Step::done : Step::halted);
    EXPECT_EQ(cluster.actual["e"],
              cluster.broken.empty() ? NodeState::upgraded : NodeState::staged);
  }
}

TEST(Rollout, only_an_app_that_was_healthy_before_halts_it) {
  Cluster cluster(1);
  cluster.view.unhealthy_apps = {"/web"};
  Cluster known = cluster;
  known.upgrade.unhealthy_apps = {"/web"};
  known.run(300, false);
  EXPECT_EQ(known.upgrade.step, Step::done);
  cluster.run(1400, false);
  EXPECT_EQ(cluster.upgrade.failure, "after 20 minutes, the app /web is not healthy");
  EXPECT_EQ(cluster.actual["y"], NodeState::staged);
}

TEST(Rollout, a_new_condition_stops_it_but_not_a_rollback) {
  Cluster cluster(1);
  cluster.upgrade.known_conditions = std::set<std::string>{"PortBlocked "};
  cluster.view.conditions["PortBlocked "] = "known before";
  while (cluster.actual["y"] != NodeState::upgraded && cluster.upgrade.is_running()) {
    cluster.run(1, false);
  }
  cluster.run(20, false);
  cluster.view.conditions["OverlayBroken "] = "the overlay is broken";
  Cluster back = cluster;
  cluster.run(1400, false);
  EXPECT_EQ(cluster.upgrade.failure, "after 20 minutes, the overlay is broken");
  EXPECT_EQ(cluster.actual["z"], NodeState::staged);
  back.upgrade.is_rollback = true;
  back.run(300, false);
  EXPECT_EQ(back.upgrade.step, Step::done);
}

TEST(Rollout, a_restored_record_installs_nothing) {
  Cluster cluster(1);
  cluster.upgrade.step = Step::install;
  cluster.upgrade.nodes["y"].state = NodeState::staged;
  cluster.view.nodes["y"].state = NodeState::pending;
  EXPECT_EQ(decide(cluster.upgrade, cluster.view, cluster.timers).upgrade.step, Step::halted);
}

}  // namespace
}  // namespace synod::upgrade
