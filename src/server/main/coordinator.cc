// `synod coordinator zoo.cfg`: one server of the coordination service.
#include "server/main/coordinator.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <optional>
#include <vector>

#include "coordination/coordinator/admin/admin_access.h"
#include "coordination/coordinator/config/workloads.h"
#include "coordination/coordinator/journal/offline.h"
#include "coordination/coordinator/node.h"
#include "coordination/zkdata/snapshot_writer.h"
#include "platform/machine/crypto/kerberos.h"
#include "platform/machine/machine.h"
#include "platform/machine/server_ports.h"
#include "server/config/build_info.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/zoo_config_file.h"
#include "server/main/process_facts.h"
#include "server/main/recovery_fence.h"
#include "server/node/bootstrap.h"
#include "server/node/node_file.h"

namespace synod::cli {
namespace {

constexpr std::size_t edges_max = 8;

// One Lane for engine and edges where there are two cpus or fewer, else one for each.
struct Lanes {
  ports::Lane* engine = nullptr;
  ports::Lane* journal = nullptr;
  ports::Lane* packer = nullptr;
  std::vector<ports::Lane*> edges;
  std::vector<ports::Lane*> etcd_edges;
};

Lanes start_lanes(machine::Machine& machine, bool serves_etcd) {
  Lanes lanes;
  lanes.journal = &machine.start_lane("journal");
  lanes.packer = &machine.start_lane("packer", machine::Urgency::background);
  lanes.engine = &machine.start_lane("engine");
  const std::int64_t cpus = machine.host().cpus_milli() / 1000;
  if (cpus <= 2) {
    lanes.edges.push_back(lanes.engine);
  }
  for (std::int64_t i = 0; i < cpus - 2 && lanes.edges.size() < edges_max; ++i) {
    lanes.edges.push_back(&machine.start_lane(fmt::format("edge-{}", i)));
  }
  for (std::size_t i = 0; serves_etcd && i < lanes.edges.size(); ++i) {
    lanes.etcd_edges.push_back(&machine.start_lane(fmt::format("etcd-{}", i)));
  }
  return lanes;
}

// Of the transaction, if the log has it already: what is applied is durable elsewhere first.
Result<coordinator::ForeignSnapshot> snapshot_for_zookeeper(ports::Disk& disk,
                                                            const coordinator::DataPlace& place,
                                                            Zxid applied) {
  coordinator::ReplayLimit limit;
  limit.reached = applied;
  SYNOD_TRY_ASSIGN(const coordinator::Replayed replayed, coordinator::replay(disk, place, limit));
  coordinator::ForeignSnapshot snapshot;
  snapshot.last = replayed.state.last_zxid();
  snapshot.has_cluster_state = coordinator::holds_cluster_state(replayed.state.tree());
  SYNOD_TRY(zkdata::write_snapshot(replayed.state, [&snapshot](ByteView piece) {
    snapshot.pieces.emplace_back(piece);
    return Status();
  }));
  return snapshot;
}

// What earlier releases left open to every user of the machine. dataDir itself may hold other
// things than ours.
void close_to_others(machine::Machine& machine, const coordinator::ZooConfig& config) {
  for (const std::string& directory :
       {config.data_log_dir + "/log", config.data_dir + "/snapshots"}) {
    if (const Status closed = machine::narrow(directory, 0700); !closed) {
      machine.log().warning("coordinator", "other users can read {}: {}", directory,
                            closed.error().message);
    }
  }
}

// A file with one server may be that of an ensemble that has grown since, and of a wiped disk.
std::optional<Duration> bootstrap_delay(const std::string& path,
                                        const coordinator::NodeOptions& options) {
  const coordinator::ZooConfig& config = options.config;
  if (joined_paths(path)) {
    return allowed_bootstrap_delay(config.data_dir);
  }
  const bool may_have_grown = config.reconfig_enabled && !config.standalone_enabled &&
                              config.servers.size() == 1 && !config.etcd.changes_members;
  return may_have_grown && !options.founds_with_majority ? lone_bootstrap_delay : Duration();
}

// What the coordinator asks of the machine and its files beside its log and snapshots. All of it
// outlives the Node.
void use_files(machine::Machine& machine, const std::string& path,
               coordinator::NodeOptions& options) {
  close_to_others(machine, options.config);
  const Result<bool> vouched = take_initialize_file(machine.disk(), options.config);
  options.founds_with_majority = vouched && *vouched;
  if (!vouched) {
    machine.log().warning("coordinator",
                          "the file initialize could not be removed and is ignored: {}",
                          to_string(vouched.error()));
  }
  options.founds_after = bootstrap_delay(path, options);
  if (joined_paths(path)) {
    end_bootstrap_when_done(machine.main_lane(), machine.disk(), options.config.data_dir);
  }
  options.machine = machine_facts();
  options.take_snapshot =
      [&disk = machine.disk(),
       place = coordinator::DataPlace{options.config.data_log_dir + "/log",
                                      options.config.data_dir + "/snapshots"}](Zxid applied) {
        return snapshot_for_zookeeper(disk, place, applied);
      };
  if (!options.config.dynamic_file.empty()) {
    // Whoever could read the configuration still can.
    const std::shared_ptr<ports::Disk> disk = machine::make_disk();
    options.on_members = [&machine, &path, disk](const std::string& members) {
      const Result<bool> written = write_dynamic_config(*disk, path, members);
      if (!written) {
        machine.log().warning("coordinator", "cannot save the membership beside {}: {}", path,
                              to_string(written.error()));
      } else if (*written) {
        machine.log().info("coordinator", "{} now refers to the new membership file", path);
      }
    };
  }
}

void describe_host(machine::Machine& machine, coordinator::NodeOptions& options) {
  options.boot_id = machine.host().boot_id();
  options.memory_bytes = machine.host().memory_bytes();
  if (options.boot_id.empty()) {
    options.boot_id = "unknown";
    machine.log().warning("coordinator",
                          "the kernel provides no boot ID: data lost by the disk in a power "
                          "failure cannot be detected");
  }
}

int end_at_start(const std::string& why, int code) {
  stdio::println(stderr, "synod coordinator: {}", why);
  return code;
}

// nullptr: nobody logs in by it. The keytab is read on a thread of its own.
Result<std::unique_ptr<ports::Kerberos>> start_kerberos(machine::Machine& machine,
                                                        const coordinator::KerberosKey& key) {
  if (key.keytab.empty()) {
    return std::unique_ptr<ports::Kerberos>();
  }
  return machine::make_kerberos(machine.start_lane("kerberos"), key.keytab, key.principal);
}

// What is looked at before anything is founded or served. Nothing: all is well.
std::optional<int> refuse_to_start(machine::Machine& machine, const std::string& path,
                                   const coordinator::ZooConfig& config) {
  if (!config.warning.empty()) {
    machine.log().warning("coordinator", "{}", config.warning);
  }
  if (const Status data = refuse_zookeeper_data(machine.disk(), config); !data) {
    return end_at_start(data.error().message, exit_usage);
  }
  if (const Status present = check_data_dirs(machine.disk(), config); !present) {
    return end_at_start(path + ": " + present.error().message, exit_usage);
  }
  if (const Status stores = check_key_stores(config); !stores) {
    return end_at_start(stores.error().message, exit_usage);
  }
  const Result<bool> interrupted =
      coordinator::recovery_was_interrupted(machine.disk(), config.data_dir);
  if (!interrupted || *interrupted) {
    const std::string why =
        interrupted ? "its recovery was interrupted: run synod data recover --yes again first"
                    : interrupted.error().message;
    return end_at_start(config.data_dir + ": " + why, exit_failed);
  }
  return std::nullopt;
}

std::vector<ports::Address> listening_addresses(const coordinator::ZooConfig& config) {
  const std::string& admin =
      config.admin_address.empty() ? config.client_port_address : config.admin_address;
  std::vector<ports::Address> all{
      {config.client_port_address, config.client_port.value_or(0)},
      {config.secure_client_port_address, config.secure_client_port.value_or(0)},
      {admin, config.admin_enabled ? config.admin_port.value_or(0) : std::uint16_t{0}},
      {config.metrics_address.empty() ? admin : config.metrics_address,
       config.metrics_port.value_or(0)}};
  for (const coordinator::EtcdListener& listener : config.etcd.listeners()) {
    all.push_back({listener.at.host, listener.at.port});
  }
  if (const auto& peer = config.etcd.peer_listen) {
    all.push_back({peer->host, peer->port});
  }
  for (const coordinator::ServerLine& server : config.servers) {
    for (const auto& at : {std::optional(server.peer), server.client, server.secure_client}) {
      if (at && server.id == config.my_id) {
        all.push_back({at->host, at->port});
      }
    }
  }
  return all;
}

// The exit code; nothing if it is to serve again, with all that it knows read anew.
std::optional<int> serve(const CoordinatorRun& run) {
  const std::string& path = run.config_path;
  machine::Machine machine(
      {.log_path = run.log_path, .log_level = run.log_level, .others = machine::Others::nothing});
  Result<coordinator::ZooConfig> config = read_zoo_config(machine.disk(), path);
  if (!config) {
    return end_at_start(path + ": " + config.error().message, exit_usage);
  }
  if (const auto code = refuse_to_start(machine, path, *config)) {
    return code;
  }
  const auto kerberos = start_kerberos(machine, config->auth.kerberos);
  if (!kerberos) {
    return end_at_start(kerberos.error().message, exit_usage);
  }
  const machine::ServerPorts announced("coordinator", listening_addresses(*config));
  // Tasks reach etcd's API through the client port, so both protocols share their threads then.
  const Lanes lanes = start_lanes(
      machine, config->etcd.port.has_value() && !coordinator::admits_workloads(config->auth));
  const bool has_one_lane = lanes.edges.front() == lanes.engine && lanes.etcd_edges.empty();
  const std::unique_ptr<ports::Gate> gate = machine.make_gate(
      lanes.edges.size() + lanes.etcd_edges.size(),
      has_one_lane ? machine::GateSharing::one_lane : machine::GateSharing::many_lanes);
  std::optional<int> code = exit_success;
  coordinator::NodeOptions options;
  options.config = std::move(config).value();
  describe_host(machine, options);
  options.version = zookeeper_version(build_info());
  use_files(machine, path, options);
  options.kerberos = kerberos->get();
  options.on_failed = [&](const Error& error) {
    stdio::println(stderr, "synod coordinator: {}", to_string(error));
    code = exit_failed;
    machine.stop();
  };
  options.on_quarantined = [&](const Error&) {
    code.reset();
    machine.stop();
  };
  options.on_listening = [&](const ports::Address& address) {
    machine.log().info("coordinator", "serving clients at {}", to_string(address));
  };
  if (run.prepare) {
    run.prepare(machine, options);
  }
  std::unique_ptr<coordinator::Node> node;
  machine.call(*lanes.engine, [&] {
    node = std::make_unique<coordinator::Node>(
        coordinator::NodePorts{*lanes.engine, *lanes.journal, *lanes.packer, lanes.edges,
                               machine.network(), machine.disk(), *gate, lanes.etcd_edges},
        std::move(options));
  });
  auto fence = watch_for_successor(machine, path);
  const bool told_to_end = machine.run() != 0;
  fence.reset();
  machine.call(*lanes.engine, [&] { node->stop([&] { machine.stop(); }); });
  if (machine.run() != 0) {
    std::_Exit(exit_failed);  // told again while it stops: at once, as if it were killed
  }
  if (told_to_end && !code.has_value()) {
    return exit_success;  // told so in the very moment in which it would have begun anew
  }
  return code;
}

}  // namespace

int run_coordinator(const CoordinatorRun& run) {
  std::optional<int> code;
  while (!code.has_value()) {
    code = serve(run);
  }
  return *code;
}

int coordinator_main(const std::vector<std::string>& arguments) {
  std::string path;
  std::vector<std::string> files;
  std::string log;
  Flags flags("coordinator");
  flags.rest("FILE", &files, "its zoo.cfg");
  flags.text("config=FILE", &path, "the zoo.cfg, as a flag");
  flags.text("log=FILE", &log, "log file (default: standard error)");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (files.size() + (path.empty() ? 0 : 1) != 1) {
    stdio::println(stderr, "synod coordinator: give one FILE, the zoo.cfg of this server");
    return exit_usage;
  }
  path = files.empty() ? path : files.front();
  if (const Status own = check_not_replaced(path); !own) {
    return own.error().code == ErrorCode::closed ? exit_success
                                                 : end_at_start(own.error().message, exit_failed);
  }
  return run_coordinator({path, log});
}

}  // namespace synod::cli
