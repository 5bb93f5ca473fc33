#include "sim/placement/cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "orchestration/controllers/nodes/node_routes.h"
#include "sim/placement/parameters.h"
#include "sim/processes.h"
#include "sim/program/parts.h"

namespace synod::sim::placement {
namespace {

constexpr std::uint16_t scheduler_port = 8080;

}  // namespace

Cluster::Cluster(World& world, History& history, PlantedBug planted)
    : world_(world), history_(history), planted_(planted) {
  register_programs(world);
  world.programs().add("serve", "", [this](SimProcess& self, Launch&) { return serve(self); });
  control_ = {&add_machine("m1"), &add_machine("m2")};
  clients_ = &add_machine("clients");
  for (const auto& [name, node] : history.nodes) {
    add_machine(name);
  }
  supervise();
}

SimMachine& Cluster::add_machine(const std::string& name) {
  MachineOptions options;
  options.name = name;
  options.address = fmt::format("10.0.0.{}", world_.machines().size() + 1);
  return world_.add_machine(options);
}

std::vector<ports::Address> Cluster::schedulers() const {
  return {{control_[0]->address(), scheduler_port}, {control_[1]->address(), scheduler_port}};
}

void Cluster::start_node(const std::string& name) {
  history_.nodes.at(name).is_up = true;
  world_.find_machine(name)->power_on();
}

void Cluster::lose_node(const std::string& name) {
  history_.nodes.at(name).is_up = false;
  world_.find_machine(name)->power_off();
}

void Cluster::kill(const std::string& role) {
  if (role == "services") {
    history_.failovers.push_back(world_.now());
  }
  for (const SimMachine* machine : control_) {
    for (const auto& process : machine->processes()) {
      if (process->alive() && process->name() == role) {
        process->kill();
      }
    }
  }
}

void Cluster::supervise() {
  keep_running(*control_[0], "coordinator");
  keep_running(*control_[0], "master");
  for (SimMachine* machine : control_) {
    keep_running(*machine, "services");
  }
  for (const auto& [name, node] : history_.nodes) {
    if (node.is_up) {
      keep_running(*world_.find_machine(name), "agent");
    }
  }
  world_.after(Duration::millis(500), [this] { supervise(); });
}

void Cluster::keep_running(SimMachine& machine, const std::string& role) {
  if (std::ranges::none_of(machine.processes(), [&role](const auto& process) {
        return process->alive() && process->name() == role;
      })) {
    machine.start(role, [this](SimProcess& self) { return start(self); });
  }
}

Program Cluster::start(SimProcess& process) const {
  const std::string& name = process.machine().name();
  const std::string& host = process.machine().address();
  const std::vector<ports::Address> coordinators = {{control_[0]->address(), 2181}};
  if (process.name() == "coordinator") {
    coordination::ServerPlan plan;
    plan.id = 1;
    plan.peers = {{host, 2888}};
    return start_coordinator(process, plan);
  }
  if (process.name() == "master") {
    const auto add_controller = [&process](master::Options& options) {
      options.extensions.emplace_back([&process, copy = options](const auto& master) {
        return nodes::make_routes(master, process.network(), copy);
      });
    };
    return start_master(process, {.name = name,
                                  .coordinators = coordinators,
                                  .listen = {host, 5050},
                                  .agent_patience = agent_patience,
                                  .failover_patience = Duration::seconds(10),
                                  .customize = add_controller});
  }
  if (process.name() == "services") {
    return start_scheduler(process, {.coordinators = coordinators,
                                     .listen = {host, scheduler_port},
                                     .planted_in_operations = planted_});
  }
  const Node& node = history_.nodes.at(name);
  return start_agent(process, {.name = name,
                               .coordinators = coordinators,
                               .listen = {host, 5051},
                               .resources = resources_of(node),
                               .attributes = "rack:" + node.rack,
                               .zone = node.zone});
}

// It listens once it has started up, and takes a while to exit. Only health checks connect.
Program Cluster::serve(SimProcess& process) {
  const std::size_t index = history_.runs.size();
  Run& run = history_.runs.emplace_back();
  run.app = process.env.at("MARATHON_APP_ID");
  run.instance = std::stoi(process.env.at("SYNOD_INSTANCE"));
  run.node = process.machine().name();
  run.port = std::stoi(process.env.at("PORT0"));
  run.began = world_.now();
  world_.note("started: " + show(run));
  const App& app = history_.apps.at(run.app);
  if (!app.has_health_check) {
    run.ready = run.began;
  }
  const auto listener = std::make_shared<std::unique_ptr<ports::Listener>>();
  const ports::Address address{"0.0.0.0", static_cast<std::uint16_t>(run.port)};
  process.main_lane().after(app.startup, [this, &process, index, address, slot = listener.get()] {
    auto opened = process.network().listen(
        process.main_lane(), address, {}, [this, index](std::unique_ptr<ports::Stream> /*probe*/) {
          history_.runs[index].ready = history_.runs[index].ready.value_or(world_.now());
        });
    if (opened) {
      *slot = std::move(opened).value();
    }
  });
  process.on_signal([this, &process, index, &app](int /*signal*/) {
    if (Run& stopped = history_.runs[index]; !stopped.stopped) {
      stopped.stopped = world_.now();
      world_.note("stopped: " + show(stopped));
      process.main_lane().after(app.shutdown, [&process] { process.exit(0); });
    }
  });
  process.on_end([this, index](SimProcess& ended) {
    history_.runs[index].ended = world_.now();
    history_.runs[index].lost_power = !ended.machine().powered();
  });
  return listener;
}

}  // namespace synod::sim::placement
