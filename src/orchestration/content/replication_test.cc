#include "orchestration/content/replication.h"

#include <gtest/gtest.h>

#include <random>

namespace synod::content {
namespace {

TEST(ContentReplication, what_nothing_names_makes_room_first_and_what_is_needed_never) {
  const auto of = [](const char* digest) { return Reference{"shop", digest}; };
  Node node;
  node.objects = {of("runs"),     of("newer"), of("older"),       of("unnamed"),
                  of("uploaded"), of("again"), {"pay", "unnamed"}};
  const Uses uses{{of("runs")},
                  {{of("runs"), 0}, {of("newer"), 1}, {of("older"), 2}, {of("again"), 3}},
                  {{of("uploaded"), {}}, {of("again"), {}}}};
  EXPECT_EQ(spare_objects(node, "shop", uses),
            (std::vector{of("unnamed"), of("older"), of("newer"), of("again")}));
}

TEST(ContentReplication, an_object_outlives_the_loss_of_any_two_nodes_at_a_time) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    const Reference object{"team" + std::to_string(seed), "1"};
    Nodes nodes;
    for (const char* id : {"a", "b", "c", "d", "e", "f", "g", "h", "i"}) {
      nodes[id] = {id, std::to_string(random() % 3), true};
    }
    nodes["a"].objects = {object};
    while (nodes.size() >= copies_wanted) {
      for (const Copy& copy : missing_copies({{object, {}}}, nodes)) {
        ASSERT_TRUE(nodes.at(copy.from).objects.contains(object));
        nodes.at(copy.to).objects.insert(object);
      }
      ASSERT_TRUE(missing_copies({{object, {}}}, nodes).empty());
      std::vector<std::string> holders;
      std::map<std::string, std::size_t> by_zone;
      for (const auto& [id, node] : nodes) {
        by_zone[node.zone] += node.objects.size();
        holders.insert(holders.end(), node.objects.size(), id);
      }
      ASSERT_GE(holders.size(), copies_wanted);
      for (const auto& [zone, copies] : by_zone) {
        ASSERT_GE(copies, 1U) << zone;
      }
      nodes.erase(holders[random() % holders.size()]);
      nodes.erase(holders[random() % holders.size()]);
    }
  }
}

TEST(ContentReplication, a_waiting_task_comes_first_and_a_drained_node_gives_its_copy) {
  const Reference object{"shop", "1"};
  const Nodes nodes = {{"a", {"a", "", true, true, {object}}},
                       {"b", {"b", "", true}},
                       {"c", {"c", "", true}},
                       {"full", {"d", "", true, false, {}, {"shop"}}},
                       {"silent", {"e"}}};
  EXPECT_EQ(missing_copies({{object, {"c"}}}, nodes),
            (std::vector<Copy>{{object, "a", "c", true}, {object, "a", "b", false}}));
}

TEST(ContentReplication, an_object_expires_an_hour_after_its_last_use) {
  const Reference object{"shop", "1"};
  const Nodes nodes = {{"a", {"a", "", true, false, {object}}}};
  std::map<Reference, Instant> since;
  const auto expires = [&](const Needs& needs, std::int64_t minute) {
    return !expired_objects(needs, nodes, Instant() + Duration::seconds(60 * minute), &since)
                .empty();
  };
  EXPECT_FALSE(expires({}, 0));
  EXPECT_FALSE(expires({{object, {}}}, 100));
  EXPECT_FALSE(expires({}, 101));
  EXPECT_FALSE(expires({}, 160));
  EXPECT_TRUE(expires({}, 161));
}

}  // namespace
}  // namespace synod::content
