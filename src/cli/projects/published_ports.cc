#include "cli/projects/published_ports.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cli/projects/survey.h"
#include "server/calls/services_client.h"
#include "server/config/port_ranges.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

constexpr char all_addresses[] = "0.0.0.0";

bool continues_ports(const Publisher& a, const Publisher& b) {
  return a.host == b.host && a.protocol == b.protocol && a.is_on_all_nodes == b.is_on_all_nodes &&
         a.port + 1 == b.port && a.target + 1 == b.target && a.taken_on == b.taken_on;
}

// Nobody can tell whether a datagram has passed a firewall.
std::string other_nodes_in_words(const Publisher& one) {
  return one.protocol == "udp"
             ? "; other nodes forward it if firewalls allow 31000-32000/udp between the nodes"
             : ", and on every other node";
}

}  // namespace

const std::map<std::string, compose::Agent>& PublishedPorts::agents() {
  if (agents_) {
    return *agents_;
  }
  auto& agents = agents_.emplace();
  if (const auto view = read_cluster_view(session_, target_); view) {
    for (const json::Value& row : view->json["agents"].items()) {
      agents.emplace(row["id"].as_string(), agent_of(row, session_));
    }
    for (const std::string role : {"coordinator", "master", "scheduler", "agent"}) {
      for (const json::Value& row : view->json[role + "s"].items()) {
        servers_.emplace(row["address"].as_string(), role);
      }
    }
  }
  return agents;
}

// The data plane leaves their ports to the servers. Only the nodes know of an ingress.
void PublishedPorts::avoid_closed_nodes(const std::string& app, Publisher* publisher) {
  if (!publisher->is_on_all_nodes) {
    return;
  }
  if (!closed_.contains(app)) {
    closed_[app] =
        ask_scheduler(session_, target_, "GET", "/synod/v1/closed-ports" + app).value_or({});
  }
  std::string other;
  for (const auto& [id, agent] : agents()) {
    const std::string address = fmt::format("{}:{}", agent.machine, publisher->port);
    std::string why = servers_.contains(address) && publisher->protocol != "udp"
                          ? "the port is in use by Synod's " + servers_[address]
                          : "";
    for (const json::Value& one : closed_[app]["closed"].items()) {
      why = one["address"].as_string() == address ? one["reason"].as_string() : why;
    }
    if (!why.empty()) {
      publisher->taken_on.insert(agent.machine);
      publisher->why_taken = why;
    } else if (agent.is_active && other.empty()) {
      other = agent.machine;
    }
  }
  if (!publisher->taken_on.empty()) {
    publisher->host = other;
  }
}

std::vector<Publisher> PublishedPorts::of(const json::Value& definition,
                                          const json::Value& instance) {
  std::vector<Publisher> open = all_of(definition, instance);
  std::erase_if(open, [](const Publisher& one) { return one.host.empty(); });
  return open;
}

std::vector<Publisher> PublishedPorts::all_of(const json::Value& definition,
                                              const json::Value& instance) {
  std::vector<Publisher> publishers;
  const json::Value::Array& mappings = definition["container"]["portMappings"].items();
  const json::Value::Array& given = instance["ports"].items();
  for (std::size_t i = 0; i < std::min(mappings.size(), given.size()); ++i) {
    const json::Value& mapping = mappings[i];
    Publisher one{std::string(mapping["hostIp"].as_string()), given[i].as_int(),
                  mapping["containerPort"].as_int(), std::string(mapping["protocol"].as_string())};
    one.is_at_all_addresses = one.host.empty();
    one.is_on_all_nodes = mapping["publish"].as_bool() && mapping["hostPort"].as_int() == 0;
    one.port = one.is_on_all_nodes ? mapping["servicePort"].as_int() : one.port;
    const auto node = agents().find(std::string(instance["agent_id"].as_string()));
    const bool is_here =
        node == agents().end() || node->second.is_local ||
        (one.is_on_all_nodes &&
         std::ranges::any_of(agents(), [](const auto& other) { return other.second.is_local; }));
    if (one.is_at_all_addresses) {
      one.host = is_here ? all_addresses : node->second.machine;
    } else if (!is_here && ports::is_loopback({one.host, 0})) {
      one.only_on = node->second.machine;
    }
    // Reports name no protocol, so those of a number with both are taken for its TCP port.
    const auto is_its_tcp_port = [&one](const json::Value& other) {
      return other["servicePort"].as_int() == one.port && other["protocol"].as_string() != "udp";
    };
    if (one.protocol != "udp" || std::ranges::none_of(mappings, is_its_tcp_port)) {
      avoid_closed_nodes(std::string(definition["id"].as_string()), &one);
    }
    publishers.push_back(std::move(one));
  }
  return publishers;
}

std::vector<std::string> PublishedPorts::sentences(const std::string& service,
                                                   const json::Value& definition) {
  std::vector<std::string> lines;
  if (definition["container"]["portMappings"].items().empty()) {
    return lines;
  }
  const auto is_shared = [](const json::Value& port) { return port["servicePort"].as_int() != 0; };
  if (std::ranges::any_of(definition["container"]["portMappings"].items(), is_shared) &&
      !std::exchange(has_waited_, true)) {
    session_.wait(Duration::millis(1300));  // nodes report once a second
  }
  const json::Value app =
      find_app(session_, target_, std::string(definition["id"].as_string().substr(1))).value_or({});
  bool is_first = true;
  for (const json::Value& instance : app["tasks"].items()) {
    if (instance["old"].as_bool() || instance["task_id"].as_string().empty()) {
      continue;
    }
    const std::vector<Publisher> all = all_of(definition, instance);
    const bool has_other_nodes =
        !all.empty() && std::ranges::any_of(agents(), [&](const auto& one) {
          return one.second.machine != agents().begin()->second.machine;
        });
    for (const PortRun& run : port_runs(all, continues_ports)) {
      const Publisher& one = all[run.first];
      const auto is_taken_too = [&one](const Publisher& other) {
        return other.port == one.port && !other.taken_on.empty();
      };
      if ((one.is_on_all_nodes && !is_first) ||
          (one.taken_on.empty() && std::ranges::any_of(all, is_taken_too))) {
        continue;
      }
      if (!one.taken_on.empty()) {
        lines.push_back(fmt::format("warning: {} is not published on {} at port {}{}: {}. {}",
                                    service, fmt::join(one.taken_on, ", "), run.from(one.port),
                                    one.host.empty() ? "" : ", but at " + one.host, one.why_taken,
                                    move_port_advice(one.port)));
        continue;
      }
      lines.push_back(
          fmt::format("{} is published at {}:{}{}{}", service, one.host, run.from(one.port),
                      one.protocol == "udp" ? "/udp" : "",
                      !one.only_on.empty() ? " on the node " + one.only_on + ", not here"
                      : one.is_on_all_nodes && has_other_nodes ? other_nodes_in_words(one)
                      : one.is_at_all_addresses && one.host != all_addresses
                          ? ", and at every other address of its machine"
                          : ""));
    }
    is_first = is_first && all.empty();
  }
  return lines;
}

std::string move_port_advice(std::int64_t port) { return "Move it: " + move_port_command(port); }

std::string publishers_in_words(const std::vector<Publisher>& publishers) {
  std::vector<std::string> words;
  for (const PortRun& run : port_runs(publishers, continues_ports)) {
    const Publisher& one = publishers[run.first];
    words.push_back(fmt::format("{}:{}->{}/{}{}", one.host, run.from(one.port),
                                run.from(one.target), one.protocol,
                                one.only_on.empty() ? "" : " on " + one.only_on));
  }
  return fmt::format("{}", fmt::join(words, ", "));
}

json::Value publishers_as_json(const std::vector<Publisher>& publishers) {
  json::Value list = json::Value::array();
  for (const Publisher& one : publishers) {
    list.push(json::Value::object({{"URL", one.host},
                                   {"TargetPort", one.target},
                                   {"PublishedPort", one.port},
                                   {"Protocol", one.protocol}}));
  }
  return list;
}

}  // namespace synod::cli
