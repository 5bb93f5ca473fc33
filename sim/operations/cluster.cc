#include "sim/operations/cluster.h"

#include <fmt/format.h>

#include "coordination/coordinator/engine/engine.h"
#include "orchestration/controllers/nodes/node_routes.h"
#include "sim/network.h"
#include "sim/program/parts.h"

namespace synod::sim::stored_operations {
namespace {

constexpr std::uint32_t machine_count = 5;
constexpr std::uint32_t founder_count = 3;
constexpr Duration poll_interval = Duration::millis(500);

std::string server_line(std::uint32_t number, const std::string& host, bool votes) {
  return fmt::format("server.{0}={1}:2888:3888:{2};{1}:2181\n", number, host,
                     votes ? "participant" : "observer");
}

Program start_own_coordinator(SimProcess& self, const Cluster::Node& node) {
  const std::string settings = fmt::format(
      "tickTime=500\ninitLimit=10\nsyncLimit=5\ndataDir=/data{0}\nmyid={0}\nmaxClientCnxns=0\n"
      "reconfigEnabled=true\nstandaloneEnabled=false\nskipACL=yes\n4lw.commands.whitelist=*\n{1}",
      node.started, node.servers);
  static_cast<void>(self.disk().write_private("/zoo.cfg", nullptr, settings));
  return start_member(self, "/zoo.cfg", PlantedBug::none, [](SimProcess&) {});
}

}  // namespace

Cluster::Cluster(World& world, PlantedBug planted) : world_(world), planted_(planted) {
  register_programs(world);
  std::string founders;
  // Apps prefer the first machines, and a node with data is not removed.
  const std::uint64_t shift = world.prng().below(machine_count);
  for (std::uint32_t i = 1; i <= machine_count + 1; ++i) {
    MachineOptions options;
    options.name = i <= machine_count ? "m" + std::to_string(i) : "clients";
    options.address = "10.0.0." + std::to_string(i);
    options.login_address = "10.0.0." + std::to_string(machine_count + 1);
    const bool founds = i <= machine_count && (i + shift) % machine_count < founder_count;
    founders += founds ? server_line(i, options.address, true) : "";
    nodes_.push_back({&world.add_machine(options), founds ? i : 0});
  }
  clients_ = nodes_.back().machine;
  nodes_.pop_back();
  for (Node& node : nodes_) {
    node.servers = founders;
  }
  supervise();
}

std::vector<ports::Address> Cluster::addresses(std::uint16_t port) const {
  std::vector<ports::Address> all;
  all.reserve(nodes_.size());
  for (const Node& node : nodes_) {
    all.push_back({node.machine->address(), port});
  }
  return all;
}

std::vector<SimProcess*> Cluster::processes(const std::string& name) const {
  std::vector<SimProcess*> found;
  for (const Node& node : nodes_) {
    for (const auto& process : node.machine->processes()) {
      if (process->alive() && process->name() == name) {
        found.push_back(process.get());
      }
    }
  }
  return found;
}

const coordinator::Node* Cluster::newest() {
  const coordinator::Node* found = nullptr;
  for (const SimProcess* process : processes("coordinator")) {
    const auto* one = process->program<coordinator::Node>();
    if (one != nullptr && one->engine() != nullptr && one->engine()->core() != nullptr &&
        one->shared().state.last_zxid() >= seen_) {
      seen_ = one->shared().state.last_zxid();
      found = one;
    }
  }
  return found;
}

const znode::Node* Cluster::find(const std::string& path) {
  const coordinator::Node* server = newest();
  return server == nullptr ? nullptr : server->shared().state.tree().find(path);
}

std::string Cluster::read(const std::string& path) {
  const znode::Node* node = find(path);
  return node == nullptr ? "" : std::string(node->data());
}

// As systemd and `synod node-role` do. Whoever has removed a machine switches it off.
void Cluster::supervise() {
  for (Node& node : nodes_) {
    SimMachine& machine = *node.machine;
    if (node.is_removed && machine.powered()) {
      machine.power_off();
    }
    if (node.is_removed || world_.now() < node.down_until) {
      continue;
    }
    machine.power_on();
    const bool changes = std::exchange(node.started, node.number) != node.number;
    for (const std::string role : {"coordinator", "master", "services", "agent"}) {
      const auto running = std::ranges::find_if(machine.processes(), [&role](const auto& one) {
        return one->alive() && one->name() == role;
      });
      if (running != machine.processes().end() && changes && role != "agent") {
        (*running)->kill();
      } else if (running == machine.processes().end() && (node.number != 0 || role == "agent")) {
        start(node, role);
      }
    }
  }
  world_.after(poll_interval, [this] { supervise(); });
}

void Cluster::start(Node& node, const std::string& role) {
  node.machine->start(role, [this, &node, role](SimProcess& self) {
    const std::string& name = self.machine().name();
    const std::string& host = self.machine().address();
    if (role == "coordinator") {
      return start_own_coordinator(self, node);
    }
    if (role == "services") {
      return start_scheduler(self, {.coordinators = addresses(2181),
                                    .listen = {host, 8080},
                                    .planted_in_operations = planted_});
    }
    if (role == "agent") {
      return start_agent(self, {.name = name,
                                .coordinators = addresses(2181),
                                .listen = {host, 5051},
                                .resources = "cpus:4;mem:4000;disk:10000;ports:[31000-31100]",
                                .zone = node.zone()});
    }
    const auto add_controller = [this, &self](master::Options& options) {
      options.extensions.emplace_back([this, &self, copy = options](const auto& master) {
        return nodes::make_routes(master, self.network(), copy, nullptr, [&](auto& controller) {
          follow_roles(self, master.lane, controller);
          return nullptr;
        });
      });
    };
    return start_master(self, {.name = name,
                               .coordinators = addresses(2181),
                               .listen = {host, 5050},
                               .planted = planted_,
                               .customize = add_controller});
  });
}

void Cluster::follow_roles(const SimProcess& master, ports::Lane& lane,
                           nodes::Controller& controller) {
  lane.after(poll_interval, [&, this] { follow_roles(master, lane, controller); });
  if (controller.is_idle()) {  // as if all had joined by a token
    const auto admit = [this](nodes::NodeRound& round) {
      round.stored.records.is_managed = true;
      for (const Node& node : nodes_) {
        round.stored.records.nodes.try_emplace(node.machine->address());
      }
      return http::Response();
    };
    return controller.submit(admit, [](const http::Response&) {});
  }
  const nodes::NodeRound* round = controller.last_round();
  if (round != nullptr && round->stored.records.replace_after != replace_after_) {
    const auto set = [this](nodes::NodeRound& next) {
      next.stored.records.replace_after = replace_after_;
      return http::Response();
    };
    controller.submit(set, [](const http::Response&) {});
  }
  for (Node& node : nodes_) {
    if (round == nullptr || !node.machine->powered() ||
        world_.network().is_cut(node.machine->name(), master.machine().name())) {
      continue;
    }
    const std::string& host = node.machine->address();
    const nodes::Records& records = round->stored.records;
    const nodes::Operation* removal = records.removal_of(host);
    const nodes::Server* own = nodes::server_at(round->view, host);
    controller.reports[host].at = lane.now();
    node.is_removed = !records.nodes.contains(host) ||
                      (removal != nullptr && removal->step >= nodes::Operation::Step::stop_servers);
    if (const std::uint32_t number = own == nullptr ? 0 : own->number; number != node.number) {
      node.number = number;
      node.servers.clear();
      for (const nodes::Server& server : round->view.servers) {
        node.servers += server_line(server.number, server.host, server.votes);
      }
    }
  }
}

}  // namespace synod::sim::stored_operations
