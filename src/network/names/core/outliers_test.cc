#include "network/names/core/outliers.h"

#include <gtest/gtest.h>

#include "network/names/core/balancer.h"

namespace synod::names::core {
namespace {

// Clients that each send a request once their last one is answered.
struct Traffic {
  explicit Traffic(const std::string& ids, const std::string& zone = "") : balancer(zone) {
    for (const char id : ids) {
      Instance& one = row.instances[{id}];
      one.id = one.zone = id;
      one.address = "10.0.0.1";
      one.ports = {1};
      one.state = State::healthy;
    }
  }

  Duration latency(const std::string& id) const { return Duration::millis(id == slow ? 2000 : 5); }

  std::map<std::string, int> send(int requests, std::size_t clients = 1) {
    std::map<std::string, int> counts;
    std::multimap<Instant, std::pair<std::string, Outliers::Pending>> open;
    Outliers& outliers = balancer.outliers();
    while (requests > 0 || !open.empty()) {
      for (; requests > 0 && open.size() < clients; --requests) {
        const std::string id = balancer.next(&row, 0, {}, now)->id;
        ++counts[id];
        open.emplace(now + latency(id), std::pair(id, outliers.begin(row, id)));
      }
      const auto answered = open.extract(open.begin());
      const auto& [id, pending] = answered.mapped();
      now = answered.key();
      const bool is_slow = outliers.note_latency(row, *pending, latency(id));
      outliers.note_outcome(row, id, is_slow || failing.find(id) != std::string::npos, now);
    }
    return counts;
  }

  Row row;
  Balancer balancer;
  Instant now;
  std::string failing;
  std::string slow;
};

TEST(Outliers, one_sick_instance_of_three_spoils_at_most_3_percent_and_returns) {
  for (const std::size_t clients : {1U, 2U, 8U, 16U}) {
    for (const bool is_slow : {false, true}) {
      Traffic traffic("abc");
      (is_slow ? traffic.slow : traffic.failing) = "b";
      EXPECT_LE(traffic.send(400, clients)["b"], 12) << clients << " " << is_slow;
      traffic.slow = traffic.failing = "";
      traffic.now = traffic.now + Duration::seconds(10);
      EXPECT_EQ(traffic.send(300)["b"], 100);
    }
  }
}

TEST(Outliers, half_of_the_instances_stay) {
  Traffic traffic("abcde");
  traffic.failing = "abcde";
  traffic.send(100);
  EXPECT_EQ(traffic.send(100).size(), 3U);
}

TEST(Outliers, a_canary_keeps_its_share_and_so_does_an_app_that_opts_out) {
  Traffic canary("abc");
  canary.failing = "b";
  Traffic normal = canary;
  canary.row.instances["b"].trial = 1;
  EXPECT_EQ(canary.send(300, 8)["b"], 100);
  normal.row.app.labels["discovery.eject"] = "off";
  EXPECT_EQ(normal.send(300)["b"], 100);
}

TEST(Outliers, another_zone_takes_over_from_a_sick_instance_but_not_from_a_busy_one) {
  Traffic traffic("abc", "b");
  EXPECT_EQ(traffic.send(100, 8)["b"], 100);
  traffic.failing = "b";
  EXPECT_EQ(traffic.send(100)["b"], 5);
}

}  // namespace
}  // namespace synod::names::core
