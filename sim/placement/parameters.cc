#include "sim/placement/parameters.h"

#include <fmt/format.h>

#include <utility>

#include "platform/json/value.h"

namespace synod::sim::placement {
namespace {

using Json = json::Value;

constexpr char reserved_role[] = "edge";
constexpr int ports_per_range = 40;

App draw_app(Prng& prng, bool is_colocated) {
  App app;
  app.cpus_milli = 250 * prng.between(1, 5);
  app.is_colocated = is_colocated;
  app.has_health_check = prng.chance(1, 2);
  app.rebalances = prng.chance(7, 8);
  app.startup = Duration::millis(prng.between(0, 7000));
  app.shutdown = Duration::millis(prng.between(0, 2000));
  if (is_colocated) {
    return app;
  }
  app.uses_reserved = prng.chance(1, 7);
  app.has_volume = !app.uses_reserved && prng.chance(1, 6);
  if (!app.uses_reserved && prng.chance(1, 4)) {
    app.fixed_port = first_port + static_cast<int>(prng.below(2));
  }
  app.is_unique = prng.chance(1, 6);
  app.is_grouped = prng.chance(1, 5);
  return app;
}

Json constraints_of(const App& app) {
  Json constraints = Json::array();
  if (app.is_unique) {
    constraints.push(Json::array().push("hostname").push("UNIQUE"));
  }
  if (app.is_grouped) {
    constraints.push(Json::array().push("rack").push("GROUP_BY").push(std::to_string(rack_count)));
  }
  return constraints;
}

}  // namespace

History draw_cluster(Prng& prng) {
  History history;
  const std::int64_t nodes = prng.between(3, 5);
  const std::int64_t up = prng.between(1, nodes);
  const std::int64_t zones = prng.between(1, 3);
  const std::int64_t size_max = prng.chance(1, 2) ? 6 : 12;  // full clusters, and roomy ones
  for (std::int64_t i = 0; i < nodes; ++i) {
    Node& node = history.nodes[fmt::format("a{}", i + 1)];
    node.zone = zones == 1 ? "" : fmt::format("z{}", i % zones + 1);
    node.rack = fmt::format("r{}", i % rack_count + 1);
    node.cpus_milli = 500 * prng.between(size_max / 2, size_max);
    node.reserved_milli = prng.chance(1, 2) ? 500 * prng.between(2, 4) : 0;
    node.is_up = i < up;
  }
  const std::int64_t apps = prng.between(3, 6);
  const std::int64_t colocated = prng.chance(1, 3) ? 2 : 0;
  for (std::int64_t i = 0; i < apps; ++i) {
    const bool is_colocated = i < colocated;
    history.apps[fmt::format("{}/app{}", is_colocated ? "/pair" : "", i + 1)] =
        draw_app(prng, is_colocated);
  }
  return history;
}

Revision draw_revision(Prng& prng) {
  Revision revision;
  revision.instances = static_cast<int>(prng.between(1, 4));
  revision.priority = default_priority - 20 * static_cast<int>(prng.below(3));  // needs no quota
  return revision;
}

std::string resources_of(const Node& node) {
  std::string text = fmt::format("cpus:{};mem:4000;disk:10000;ports:[{}-{}]",
                                 static_cast<double>(node.cpus_milli) / 1000, first_port,
                                 first_port + ports_per_range);
  if (node.reserved_milli != 0) {
    text += fmt::format(";cpus({0}):{1};mem({0}):1000;ports({0}):[{2}-{3}]", reserved_role,
                        static_cast<double>(node.reserved_milli) / 1000, first_reserved_port,
                        first_reserved_port + ports_per_range);
  }
  return text;
}

std::string definition_of(const App& app, const Revision& revision) {
  Json definition = Json::object({
      {"args", Json::array().push("/bin/serve")},
      {"cpus", static_cast<double>(app.cpus_milli) / 1000},
      {"mem", 32},
      {"instances", revision.instances},
      {"portDefinitions", Json::array().push(Json::object({{"port", app.fixed_port}}))},
      {"requirePorts", app.fixed_port != 0},
      {"constraints", constraints_of(app)},
      {"acceptedResourceRoles", Json::array().push(app.uses_reserved ? reserved_role : "*")},
      {"priority", revision.priority},
      {"colocate", app.is_colocated},
      {"rebalance", app.rebalances},
      {"taskKillGracePeriodSeconds", grace_period.seconds()},
  });
  if (revision.min_available != 0) {
    definition.set("minAvailable", revision.min_available);
  }
  if (revision.has_slack) {
    definition.set("upgradeStrategy",
                   Json::object({{"minimumHealthCapacity", 0}, {"maximumOverCapacity", 0}}));
  }
  if (app.has_health_check) {
    definition.set("healthChecks", Json::array().push(Json::object({{"protocol", "MESOS_TCP"},
                                                                    {"delaySeconds", 0},
                                                                    {"intervalSeconds", 3},
                                                                    {"timeoutSeconds", 2}})));
  }
  if (app.has_volume) {
    Json volume = Json::object(
        {{"containerPath", "data"}, {"mode", "RW"}, {"persistent", Json::object({{"size", 10}})}});
    definition.set("container", Json::object({{"type", "MESOS"},
                                              {"volumes", Json::array().push(std::move(volume))}}));
  }
  return json::to_string(definition);
}

std::string show(const History& history) {
  std::string text;
  for (const auto& [name, node] : history.nodes) {
    text += fmt::format("{}({} {} {}+{}) ", name, node.zone, node.rack, node.cpus_milli,
                        node.reserved_milli);
  }
  for (const auto& [name, app] : history.apps) {
    text += fmt::format("{}({}", name, app.cpus_milli);
    text += app.fixed_port == 0 ? "" : fmt::format(" :{}", app.fixed_port);
    for (const auto& [has, word] :
         {std::pair(app.has_volume, " volume"), std::pair(app.is_unique, " UNIQUE"),
          std::pair(app.is_grouped, " GROUP_BY"), std::pair(app.uses_reserved, " role"),
          std::pair(app.has_health_check, " check"), std::pair(!app.rebalances, " pinned")}) {
      text += has ? word : "";
    }
    text += ") ";
  }
  return text;
}

}  // namespace synod::sim::placement
