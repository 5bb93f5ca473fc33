#include "orchestration/controllers/nodes/core/reachability.h"

#include <gtest/gtest.h>

#include <functional>

namespace synod::nodes {
namespace {

struct ProbedCluster {
  explicit ProbedCluster(int nodes) {
    for (int i = 1; i <= nodes; ++i) {
      const std::string host = "h" + std::to_string(i);
      plan.sources.insert(host);
      plan.ports[{host, Service::tasks}] = 32000;
      plan.ports[{host, Service::agent}] = 5051;
      if (i <= 3) {
        plan.control_plane.insert(host);
        plan.ports[{host, Service::master}] = 5050;
      }
    }
  }

  // All other targets are reached.
  void run(int turns, const Endpoint& closed,
           const std::function<Probed(const std::string&)>& from) {
    for (int i = 0; i < turns; ++i) {
      now = now + Duration::seconds(3);
      paths.expect(plan, now);
      for (const std::string& source : plan.sources) {
        for (const Endpoint& target : paths.next_targets(source)) {
          ++probes;
          paths.record(source, target, target == closed ? from(source) : Probed::connected, now);
        }
      }
    }
  }

  ProbePlan plan;
  Reachability paths;
  Instant now;
  int probes = 0;
};

TEST(Reachability, closed_task_ports_are_found_in_three_turns_at_a_linear_cost) {
  for (const int nodes : {2, 5, 30, 500}) {
    ProbedCluster cluster(nodes);
    const Endpoint closed{"h" + std::to_string(nodes), Service::tasks};
    cluster.run(3, closed, [](const std::string&) { return Probed::lost; });
    EXPECT_EQ(cluster.paths.blocked().size(), 1U);
    EXPECT_LE(cluster.probes, 3 * 12 * nodes);
    cluster.run(1, closed, [](const std::string&) { return Probed::refused; });
    EXPECT_TRUE(cluster.paths.blocked().empty());
  }
}

TEST(Reachability, a_master_is_isolated_only_by_lasting_failures_that_nobody_contradicts) {
  const Endpoint master{"h1", Service::master};
  for (unsigned all = 0; all < 64; ++all) {
    const auto from = [all](const std::string& host) {
      return static_cast<Probed>(all >> 2 * (host[1] - '2') & 3U);
    };
    std::multiset<Probed> results{from("h2"), from("h3"), from("h4")};
    ProbedCluster cluster(4);
    cluster.run(2, master, from);
    EXPECT_TRUE(cluster.paths.blocked().empty());
    cluster.run(1, master, from);
    EXPECT_EQ(cluster.paths.is_isolated(master),
              !results.contains(Probed::connected) && results.count(Probed::unknown) < 2);
  }
}

}  // namespace
}  // namespace synod::nodes
