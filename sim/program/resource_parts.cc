#include <fmt/format.h>

#include <memory>
#include <utility>

#include "coordination/coordinator/zookeeper/authentication.h"
#include "coordination/election/sentinel.h"
#include "coordination/zkclient/adaptive_timeout.h"
#include "orchestration/agent/node.h"
#include "orchestration/executor/node.h"
#include "orchestration/executor/shim.h"
#include "orchestration/master/node.h"
#include "orchestration/services/node.h"
#include "sim/processes.h"
#include "sim/program/parts.h"

namespace synod::sim {
namespace {

constexpr char program_path[] = "/bin/synod";

// No simulated task maps a UDP port.
struct NoDatagrams : ports::DatagramNetwork {
  Result<std::unique_ptr<ports::Datagrams>> open(ports::Lane& /*lane*/,
                                                 const ports::Address& /*at*/,
                                                 Received /*received*/) override {
    return Error{ErrorCode::unsupported, "the simulator has no UDP"};
  }
};

// Made and begun; the Node may end itself in between, so it is owned from the start.
struct ExecutorProgram {
  ExecutorProgram(SimProcess& process, const executor::Options& options)
      : node(options, process.main_lane(), process.network(), datagrams, process.disk(),
             process.processes(), [&process](int code) { process.exit(code); }) {
    node.start();
  }
  NoDatagrams datagrams;
  executor::Node node;
};

Program start_executor(SimProcess& process, Launch& launch) {
  auto options = executor::options_from_environment(launch.spec.env);
  if (!options) {
    process.main_lane().log().error("executor", "{}", to_string(options.error()));
    process.exit(2);
    return nullptr;
  }
  return std::make_shared<ExecutorProgram>(process, *options);
}

Program start_sentinel(SimProcess& process, Launch& launch) {
  return std::make_shared<election::Sentinel>(process.main_lane(), process.network(),
                                              std::move(launch.pipes[0]),
                                              [&process](int code) { process.exit(code); });
}

template <typename Plan>
std::shared_ptr<zkclient::AdaptiveTimeout> adaptive_timeout_of(const Plan& plan) {
  return plan.kept_timeout ? plan.kept_timeout
                           : std::make_shared<zkclient::AdaptiveTimeout>(plan.session_timeout);
}

ports::HostPort host_port(const ports::Address& address) { return {address.host, address.port}; }

std::string zk_url(const std::vector<ports::Address>& coordinators) {
  std::string url = "zk://";
  for (const ports::Address& address : coordinators) {
    url += (url.back() == '/' ? "" : ",") + to_string(address);
  }
  return url + "/mesos";
}

}  // namespace

std::string check_core_of(const SimProcess& process) {
  if (process.program<void>() == nullptr) {
    return "";
  }
  if (process.name() == "services") {
    return process.program<services::Node>()->apps().check();
  }
  if (process.name() == "agent") {
    return process.program<agent::Node>()->check_core();
  }
  const master::Controller* controller = process.program<master::Node>()->controller();
  return controller == nullptr || controller->core() == nullptr ? "" : controller->core()->check();
}

void register_programs(World& world) {
  world.programs().add("synod", "executor", start_executor);
  world.programs().add("synod", "sentinel", start_sentinel);
}

Program start_master(SimProcess& process, const resources::MasterPlan& plan) {
  master::Options options;
  for (const ports::Address& address : plan.coordinators) {
    options.zk.servers.push_back(host_port(address));
  }
  options.zk.path = "/mesos";
  options.zk_session_timeout = plan.session_timeout;
  options.adaptive_timeout = adaptive_timeout_of(plan);
  options.listen = plan.listen;
  options.cluster = "sim";
  if (!plan.usual_patience) {
    options.agent_ping_timeouts_max = 4;
    options.agent_ping_timeout = plan.agent_patience / options.agent_ping_timeouts_max;
    options.agent_reregister_timeout = plan.failover_patience;
    options.framework_reregister_timeout = plan.failover_patience;
    options.outage_patience = options.reregister_outage_patience = Duration();
  }
  options.sentinel_command = {program_path, "sentinel"};
  options.planted = plan.planted;
  options.planted_task_bug = plan.planted_task_bug;
  if (plan.customize) {
    plan.customize(options);
  }
  master::NodePorts ports{process.main_lane(), process.add_lane("api_server"), process.network(),
                          process.processes()};
  master::NodeHandlers handlers;
  handlers.listening = [](const ports::Address&) {};
  handlers.fatal = [&process](const std::string& why) {
    process.main_lane().log().warning("node", "ends: {}", why);
    process.exit(1);
  };
  auto node = std::make_shared<master::Node>(ports, std::move(options), std::move(handlers));
  node->start();
  return node;
}

Program start_scheduler(SimProcess& process, const resources::SchedulerPlan& plan) {
  return start_ensemble_scheduler(process, plan, services::ensembles::PlantedBug::none);
}

Program start_ensemble_scheduler(SimProcess& process, const resources::SchedulerPlan& plan,
                                 services::ensembles::PlantedBug planted) {
  services::NodeOptions options;
  options.planted_ensemble_bug = planted;
  options.planted_in_operations = plan.planted_in_operations;
  options.make_peer_pem = [] { return std::string("the simulated network needs none"); };
  options.digest_of = [](const std::string& login) { return coordinator::digest_identity(login); };
  for (const ports::Address& address : plan.coordinators) {
    options.zk.servers.push_back(host_port(address));
  }
  options.zk.path = "/mesos";
  options.listen = plan.listen;
  options.advertised = host_port(plan.listen);
  options.session_timeout = plan.session_timeout;
  options.adaptive_timeout = adaptive_timeout_of(plan);
  options.sentinel_command = {program_path, "sentinel"};
  options.planted = plan.planted;
  auto node = std::make_shared<services::Node>(
      process.main_lane(), process.network(), process.processes(), std::move(options),
      [&process](const std::string& why) {
        process.main_lane().log().warning("services", "ends: {}", why);
        process.exit(1);
      });
  const Status started = node->start();
  if (!started) {
    process.main_lane().log().error("services", "cannot start: {}", to_string(started.error()));
    process.exit(1);
  }
  // SIGTERM: leadership is given up.
  process.on_signal([&process, told = false](int) mutable {
    auto* running = process.program<services::Node>();
    if (running == nullptr || std::exchange(told, true)) {
      process.exit(1);
    } else {
      running->stop([&process] { process.exit(0); });
    }
  });
  return node;
}

Program start_agent(SimProcess& process, const resources::AgentPlan& plan) {
  agent::Options options;
  options.master = zk_url(plan.coordinators);
  options.work_dir = "/work";
  options.program = program_path;
  options.ip = plan.listen.host;
  options.port = plan.listen.port;
  options.hostname = plan.name;
  options.resources = plan.resources;
  options.attributes = plan.attributes;
  options.region = plan.zone.empty() ? "" : "sim";
  options.zone = plan.zone;
  options.switch_user = false;
  options.registration_backoff_factor = Duration::millis(300);
  options.zk_session_timeout = Duration::seconds(4);
  options.update_retry_min = Duration::seconds(2);
  options.version = "0.1.0";
  options.planted = plan.planted;
  agent::NodePorts ports{process.main_lane(),
                         process.add_lane("journal"),
                         process.add_lane("files"),
                         process.network(),
                         process.disk(),
                         process.processes(),
                         process.host()};
  agent::NodeHandler handler;
  handler.ready = [](const ports::Address&) {};
  handler.ended = [&process](const Status& why) {
    process.main_lane().log().warning("node", "ends: {}",
                                      why ? "in order" : to_string(why.error()));
    process.exit(why ? 0 : 1);
  };
  auto node = std::make_shared<agent::Node>(options, ports, std::move(handler));
  const Status started = node->start();
  if (!started) {
    process.main_lane().log().error("node", "cannot start: {}", to_string(started.error()));
    process.exit(1);
  }
  return node;
}

}  // namespace synod::sim
