#include <gtest/gtest.h>

#include <random>

#include "orchestration/services/placement/ranking.h"

namespace synod::services::placement {
namespace {

Node node_with(const std::string& name, const resources::Quantities& scalars,
               const std::string& zone = "") {
  Node node;
  node.id = node.name = node.host = name;
  node.attributes = std::make_shared<Attributes>(Attributes{{"hostname", name}, {"@zone", zone}});
  node.may_reserve = true;
  node.unreserved = {scalars, {{100, 107}}};
  return node;
}

class Placement : public testing::Test {
 protected:
  Query query() const { return {request_, peers_, occupancy_, matches_}; }
  std::string reason(const std::vector<Node>& nodes) const {
    std::vector<RejectedNode> rejected;
    for (const Node& node : nodes) {
      if (const auto rejection = check(query(), node)) {
        rejected.push_back({node.id, node.name, *rejection});
      }
    }
    return describe(rejected);
  }
  // The nodes of so many instances, one letter each.
  std::string place(NodeSet* nodes, int count) {
    std::string names;
    for (int i = 0; i < count; ++i) {
      if (const auto chosen = nodes->select(query()).node) {
        nodes->take(*chosen, query(), {});
        peers_.add(request_.constraints, nodes->nodes()[*chosen]);
        names += nodes->nodes()[*chosen].name;
      }
    }
    return names;
  }

  Request request_;
  Peers peers_;
  Occupancy occupancy_;
  Matches matches_;
};

TEST_F(Placement, a_resource_may_have_any_name) {
  const std::string name = "r" + std::to_string(std::hash<std::string>()("any"));
  request_.resources = {{name, 2000}};
  NodeSet nodes;
  nodes.add(node_with("a", {{"cpus", 8000}}), 0);
  nodes.add(node_with("b", {{name, 5000}}), 0);
  EXPECT_EQ(place(&nodes, 3), "bb");
  EXPECT_EQ(reason(nodes.nodes()), "no agent has 2 " + name + " free (the most is 1, on b)");
}

TEST_F(Placement, a_volume_counts_as_disk_and_the_closest_nodes_are_named_first) {
  const std::vector<Volume> volumes = {{"data", 5'000'000}};
  const std::vector<Constraint> rules = {{"hostname", Constraint::Operator::unlike, "a"}};
  request_.resources = {{"disk", 0}};
  request_.volumes = volumes;
  request_.constraints = rules;
  Node drained = node_with("d", {{"disk", 9'000'000}});
  drained.availability = Availability::drained;
  EXPECT_EQ(reason({drained, node_with("a", {{"disk", 9'000'000}}), node_with("b", {{"disk", 500}}),
                    node_with("c", {{"disk", 1'000'000}})}),
            "b and c do not have 5000 MiB of disk free (the most is 1000 MiB, on c); its "
            "constraints (hostname UNLIKE a) exclude a; d is drained or cordoned");
}

TEST_F(Placement, a_published_port_is_exclusive_on_its_host) {
  request_.ports = {{80, true}};
  Node node = node_with("a", {});
  EXPECT_EQ(reason({node}), "");
  occupancy_.add("task", "another agent", "a", {80}, request_.ports);
  EXPECT_EQ(reason({node}), "no agent has port 80 free");
  EXPECT_TRUE(occupancy_.remove("task", "another agent", "a"));
  EXPECT_EQ(reason({node}), "");
}

TEST_F(Placement, instances_spread_over_zones_and_then_nodes) {
  NodeSet nodes;
  nodes.add(node_with("a", {}, "east"), 0);
  nodes.add(node_with("b", {}, "east"), 0);
  nodes.add(node_with("c", {}, "west"), 5);
  EXPECT_EQ(place(&nodes, 4), "acbc");
}

TEST_F(Placement, what_a_role_has_reserved_does_not_attract_other_apps) {
  Node small = node_with("a", {{"cpus", 2000}});
  small.reserved["edge"] = {{{"cpus", 2000}}, {}};
  NodeSet nodes;
  nodes.add(small, 0);
  nodes.add(node_with("b", {{"cpus", 2500}}), 0);
  EXPECT_EQ(place(&nodes, 1), "b");
}

Request random_request(std::mt19937& random, std::vector<Volume>* volumes) {
  const auto upto = [&](unsigned most) {
    return static_cast<std::uint32_t>(random() % (most + 1));
  };
  Request request;
  request.resources = {{"cpus", upto(1500)}, {"disk", upto(500)}};
  request.role = upto(1) == 0 ? "edge" : "";
  request.uses_unreserved = request.role.empty() || upto(1) == 0;
  request.ports.resize(upto(2));
  if (upto(2) == 0) {
    request.ports.push_back({100 + upto(11)});
  }
  volumes->assign(upto(3) / 2, {"data", 1 + upto(900), static_cast<DiskType>(upto(2))});
  request.volumes = *volumes;
  request.reservation = upto(5) == 0 ? "own" : "";
  return request;
}

// What a node has left for the request, counted without its own functions.
Milli left_for(const Node& node, const Request& request, const std::string& name) {
  const auto own = node.reservations.find(request.reservation);
  return (request.uses_unreserved ? node.unreserved.scalars.of(name) : 0) +
         (request.role.empty() ? 0 : node.reserved.at("edge").scalars.of(name)) +
         (own == node.reservations.end() ? 0 : own->second.of(name));
}

TEST_F(Placement, nothing_is_overcommitted_rejections_are_true_and_release_undoes_take) {
  std::size_t rejected = 0;
  for (unsigned seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    Node whole = node_with("a", {{"cpus", 4000}, {"disk", 2000}});
    whole.reserved["edge"] = {{{"cpus", 1000}}, {{110, 111}}};
    whole.disks = {{DiskType::path, "/p", 1000}, {DiskType::mount, "/m", 800}};
    whole.reservations["own"] = {{"cpus", 700}};
    Node node = whole;
    std::vector<Allocation> taken;
    std::set<std::uint32_t> ports;
    Milli cpus = 0;
    for (int i = 0; i < 20; ++i) {
      std::vector<Volume> volumes;
      request_ = random_request(random, &volumes);
      if (const auto rejection = check(query(), node)) {
        if (const auto* lack = std::get_if<Insufficient>(&*rejection)) {
          ++rejected;
          EXPECT_EQ(lack->available, left_for(node, request_, lack->resource));
          EXPECT_LT(lack->available, lack->needed);
        }
        continue;
      }
      taken.push_back(node.take(request_, matches_, {}));
      cpus += request_.resources[0].amount;
      for (const std::uint32_t port : taken.back().ports) {
        EXPECT_TRUE(ports.insert(port).second);
        EXPECT_TRUE(whole.unreserved.has_port(port) || whole.reserved["edge"].has_port(port));
      }
    }
    EXPECT_LE(cpus, 5700);
    std::shuffle(taken.begin(), taken.end(), random);
    for (const Allocation& allocation : taken) {
      node.release(allocation);
    }
    EXPECT_TRUE(node.unreserved == whole.unreserved && node.reserved == whole.reserved);
    EXPECT_TRUE(node.disks == whole.disks && node.reservations == whole.reservations);
  }
  EXPECT_GT(rejected, 300U);
}

}  // namespace
}  // namespace synod::services::placement
