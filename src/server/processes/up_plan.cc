#include "server/processes/up_plan.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "server/config/secrets_key.h"

namespace synod::cli {
namespace {

// The ports that users of the old systems expect, and where each role's go when a base is given.
struct Ports {
  std::int64_t client;
  std::int64_t peer;
  std::int64_t master;
  std::int64_t agent;
  std::int64_t services;
  std::int64_t tasks;
  std::int64_t dns;
  std::int64_t xds;
};

constexpr std::int64_t members_max = 9;  // of one role on one machine
// etcd's API is served this far behind each client port: there is room for as many coordinators.
constexpr std::int64_t etcd_port_offset = 5;
constexpr std::int64_t task_ports = 1000;

Ports ports_from(std::int64_t base) {
  if (base == 0) {
    return {2181, 2888, 5050, 5061, 8080, 31000, 8600, 15010};
  }
  return {base, base + 10, base + 20, base + 30, base + 40, base + 50, base + 49, base + 39};
}

Ports planned_ports(const UpOptions& options) {
  Ports ports = ports_from(options.base_port);
  ports.tasks = ports_apart(ports.tasks, task_ports, options.outgoing);
  return ports;
}

Status check_counts(const UpOptions& options) {
  struct Row {
    const char* name;
    std::int64_t count;
    std::int64_t least;
  };
  const std::int64_t coordinators_least = options.zk.empty() ? 1 : 0;
  for (const Row& row : {Row{"coordinators", options.coordinators, coordinators_least},
                         Row{"masters", options.masters, 0}, Row{"agents", options.agents, 0},
                         Row{"services", options.services, 0}}) {
    if (row.count < row.least || row.count > members_max) {
      return Error{ErrorCode::invalid_argument,
                   fmt::format("--{} must be {} to {}", row.name, row.least, members_max)};
    }
  }
  const std::int64_t last = options.base_port + 50 + task_ports;
  if (options.base_port < 0 || last > 65535) {
    return Error{ErrorCode::invalid_argument,
                 fmt::format("--base-port must be followed by {} more ports", 50 + task_ports)};
  }
  return {};
}

class Planner {
 public:
  Planner(const UpOptions& options, const std::string& program, const ports::Host& host)
      : options_(options), program_(program), host_(host), ports_(planned_ports(options)) {
    plan_.directory = options.directory;
  }

  UpPlan run() {
    if (options_.secure) {
      plan_.tls = in_tls("client.pem");
      plan_.registry = options_.zk.empty() ? in_tls("registry") : "";
    } else if (options_.closes_registry) {
      plan_.registry = registry_file(plan_.directory);
    }
    plan_.zk = options_.zk.empty() ? own_zk(plan_.tls) : options_.zk;
    if (options_.zk.empty()) {
      coordinators();
    }
    masters();
    agents();
    services();
    return std::move(plan_);
  }

 private:
  std::string own_zk(const std::string& tls) const {
    std::string zk = "zk://";
    for (std::int64_t i = 0; i < options_.coordinators; ++i) {
      zk += (i == 0 ? "" : ",") + at(ports_.client + i);
    }
    return zk + "/mesos" + (options_.secure ? "?tls=" + tls : "");
  }

  std::string in_tls(const std::string& name) const { return plan_.directory + "/tls/" + name; }

  // A restore suspends users' certificates, and agents must connect meanwhile.
  std::string zk_of_agents() const {
    return options_.zk.empty() ? own_zk(in_tls("server.pem")) : options_.zk;
  }

  // For those that write to the registry.
  std::string zk_to_write() const {
    return plan_.registry.empty() ? plan_.zk : "file://" + plan_.registry;
  }

  // Where a coordinator serves clients, and whom it believes. Revocations are in the node's file.
  std::string client_port(std::int64_t port) const {
    if (!options_.secure) {
      return fmt::format("clientPort={}\nclientPortAddress=127.0.0.1\n", port);
    }
    std::string text =
        fmt::format("secureClientPort={}\nsecureClientPortAddress=127.0.0.1\n", port);
    for (const char* whose : {"ssl.", "ssl.quorum."}) {
      text += fmt::format("{0}keyStore.location={1}\n{0}trustStore.location={2}\n", whose,
                          in_tls("server.pem"), in_tls("server.pem"));
    }
    return text + (options_.coordinators > 1 ? "sslQuorum=true\n" : "");
  }

  static std::string at(std::int64_t port) { return fmt::format("127.0.0.1:{}", port); }

  void add(const std::string& role, const std::string& id, std::int64_t port,
           std::vector<std::string> arguments) {
    PlannedProcess process;
    process.role = role;
    process.id = id;
    process.address = at(port);
    process.log = plan_.directory + "/logs/" + id + ".log";
    process.work_directory = plan_.directory + "/" + id;
    process.command = {program_};
    for (std::string& argument : arguments) {
      process.command.push_back(std::move(argument));
    }
    if (options_.secure && role != "coordinator") {
      process.command.push_back("--tls=" + in_tls("server.pem"));
    }
    plan_.processes.push_back(std::move(process));
  }

  void coordinators() {
    std::string servers;
    for (std::int64_t i = 0; i < options_.coordinators && options_.coordinators > 1; ++i) {
      servers += fmt::format("server.{}=127.0.0.1:{}:{}\n", i + 1, ports_.peer + i,
                             ports_.peer + members_max + 1 + i);
    }
    for (std::int64_t i = 0; i < options_.coordinators; ++i) {
      const std::string id = fmt::format("c{}", i + 1);
      const std::string data = plan_.directory + "/" + id;
      plan_.files[data + "/zoo.cfg"] = fmt::format(
          "# Written by `synod up`.\ntickTime=500\ninitLimit=20\nsyncLimit=10\ndataDir={}\n"
          "{}maxSessionTimeout=40000\n4lw.commands.whitelist=*\nsynod.rights=/mesos.rights\n"
          // The client port's number, so that --base-port needs no more of them.
          "metricsProvider.httpHost=127.0.0.2\nmetricsProvider.httpPort={}\n{}",
          data, client_port(ports_.client + i), ports_.client + i, servers);
      plan_.files[data + "/myid"] = std::to_string(i + 1) + "\n";
      add("coordinator", id, ports_.client + i, {"coordinator", "--config", data + "/zoo.cfg"});
      if (options_.coordinators <= etcd_port_offset) {
        serve_etcd(ports_.client + etcd_port_offset + i, plan_.files[data + "/zoo.cfg"]);
      }
    }
  }

  // For the coordinator that was added last.
  void serve_etcd(std::int64_t port, std::string& zoo_config) {
    zoo_config += fmt::format("synod.etcd.port={}\nsynod.etcd.localUsers={}\n", port,
                              options_.local.empty() ? "owner" : options_.local);
    if (options_.secure) {
      zoo_config += fmt::format("synod.etcd.certFile={}\nsynod.etcd.trustedCaFile={}\n",
                                in_tls("server.pem"), in_tls("server.pem"));
    }
    plan_.processes.back().etcd = (options_.secure ? "https://" : "http://") + at(port);
  }

  // How people call the servers, for the page.
  std::string names() const {
    std::string text;
    for (const auto& [letter, port, count] :
         {std::tuple{'c', ports_.client, options_.zk.empty() ? options_.coordinators : 0},
          std::tuple{'m', ports_.master, options_.masters},
          std::tuple{'s', ports_.services, options_.services}}) {
      for (std::int64_t i = 0; i < count; ++i) {
        text += fmt::format("{}{}{}={}", text.empty() ? "" : ",", letter, i + 1, at(port + i));
      }
    }
    return text;
  }

  void masters() {
    for (std::int64_t i = 0; i < options_.masters; ++i) {
      const std::string id = fmt::format("m{}", i + 1);
      add("master", id, ports_.master + i,
          {"master", "--zk=" + zk_to_write(), "--work_dir=" + plan_.directory + "/" + id,
           "--ip=127.0.0.1", fmt::format("--port={}", ports_.master + i),
           "--zk_session_timeout=1200ms", "--cluster=" + plan_.directory, "--names=" + names(),
           "--secrets_key=" + secrets_key_in(plan_.directory)});
      if (!options_.local.empty()) {
        plan_.processes.back().command.push_back("--local=" + options_.local);
      }
    }
  }

  void agents() {
    const std::int64_t n = std::max<std::int64_t>(options_.agents, 1);
    const std::uint64_t memory_mib = host_.memory_bytes() >> 20;
    // A gigabyte, or a quarter of a small machine, stays for the servers themselves.
    const std::uint64_t reserve = std::min<std::uint64_t>(memory_mib / 4, 1024);
    const auto space = host_.disk_space(".");
    const std::uint64_t disk_mib = space ? space->available_bytes >> 20 : 1024;
    for (std::int64_t i = 0; i < options_.agents; ++i) {
      AgentShare share;
      share.id = fmt::format("a{}", i + 1);
      share.cpus_milli = host_.cpus_milli() / n;
      share.memory_mib = (memory_mib - reserve) / static_cast<std::uint64_t>(n);
      share.disk_mib = disk_mib / 2 / static_cast<std::uint64_t>(n);
      const std::int64_t ports_each = task_ports / n;
      share.port_first = static_cast<std::uint32_t>(ports_.tasks + i * ports_each);
      share.port_last = static_cast<std::uint32_t>(share.port_first + ports_each - 1);
      plan_.shares.push_back(share);
      add("agent", share.id, ports_.agent + i,
          {"agent", "--master=" + zk_of_agents(), "--work_dir=" + plan_.directory + "/" + share.id,
           "--ip=127.0.0.1", fmt::format("--port={}", ports_.agent + i), "--hostname=127.0.0.1",
           // Its registry is this cluster's own: one that was founded anew is no stranger's.
           "--accept_new_lineage", "--attributes=name:" + share.id,
           fmt::format("--resources=cpus:{};mem:{};disk:{};ports:[{}-{}]",
                       static_cast<double>(share.cpus_milli) / 1000, share.memory_mib,
                       share.disk_mib, share.port_first, share.port_last),
           fmt::format("--dns_port={}", ports_.dns), fmt::format("--xds_port={}", ports_.xds)});
      if (options_.own_addresses) {
        plan_.processes.back().command.push_back("--service_ports=own");
      }
    }
  }

  void services() {
    for (std::int64_t i = 0; i < options_.services; ++i) {
      const std::string id = fmt::format("s{}", i + 1);
      add("services", id, ports_.services + i,
          {"services", "--zk=" + zk_to_write(), "--work_dir=" + plan_.directory + "/" + id,
           "--ip=127.0.0.1", fmt::format("--port={}", ports_.services + i),
           "--zk_session_timeout=1200ms"});
    }
  }

  const UpOptions& options_;
  const std::string& program_;
  const ports::Host& host_;
  const Ports ports_;
  UpPlan plan_;
};

}  // namespace

std::string registry_file(const std::string& directory) { return directory + "/registry"; }

std::int64_t base_port_of(const ClusterFile& file) {
  const Ports defaults = ports_from(0);
  const Ports offsets = ports_from(1);
  for (const auto& [id, port, offset] : {std::tuple{"c1", defaults.client, offsets.client - 1},
                                         std::tuple{"m1", defaults.master, offsets.master - 1}}) {
    const ClusterProcess* process = file.find(id);
    const auto at = process == nullptr ? Result<ports::HostPort>(Error{})
                                       : ports::parse_host_port(process->address, 0);
    if (at) {
      return at->port == port ? 0 : at->port - offset;
    }
  }
  return 0;
}

Status settle_counts(UpOptions* options) {
  if (options->masters != 0) {
    return {};
  }
  const UpOptions defaults;
  if (!options->zk.empty()) {
    return Error{ErrorCode::invalid_argument, "--zk and --masters 0 leave nothing to start"};
  }
  for (const auto& [name, count] :
       {std::pair{"agents", &UpOptions::agents}, std::pair{"services", &UpOptions::services}}) {
    if (options->*count != 0 && options->*count != defaults.*count) {
      return Error{ErrorCode::invalid_argument,
                   fmt::format("--{} needs a master: --masters is 0", name)};
    }
    options->*count = 0;
  }
  return {};
}

Result<UpPlan> plan_up(const UpOptions& options, const std::string& program,
                       const ports::Host& host) {
  SYNOD_TRY(check_counts(options));
  return Planner(options, program, host).run();
}

}  // namespace synod::cli
