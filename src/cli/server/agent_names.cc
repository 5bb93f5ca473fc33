#include "cli/server/agent_names.h"

#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

#include "orchestration/containerizer/mesh.h"
#include "orchestration/containerizer/paths.h"
#include "platform/access/digest.h"
#include "platform/machine/callers.h"
#include "platform/machine/datagrams.h"
#include "platform/machine/disk.h"

namespace synod::cli {
namespace {

constexpr char resolver_variable[] = "SYNOD_RESOLV_CONF";
constexpr char system_file[] = "/etc/resolv.conf";
constexpr std::uint16_t usual_port = 53;  // which resolv.conf cannot change
constexpr Duration resolver_look_interval = Duration::seconds(5);

std::string file_text(const std::string& path) {
  std::ifstream file(path);
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

// The kept table names the apps of all teams. Static: writes under way outlive AgentNames.
ports::Disk& private_disk() {
  static const auto disk = machine::make_disk(machine::Others::nothing);
  return *disk;
}

// "127.33.152.53" for 8600.
std::string resolver_of(std::int64_t dns_port) {
  return "127." + std::to_string(dns_port >> 8) + "." + std::to_string(dns_port & 255) + ".53";
}

names::ServiceOptions service_ports_of(const agent::Options& options, const ports::Host& host) {
  const auto total = agent::total_resources(options, host);
  const resources::Ranges of_tasks = total.ok() ? total->ranges("ports") : resources::Ranges();
  names::ServiceOptions ports;
  ports.is_of_tasks = [of_tasks](std::uint32_t port) {
    return of_tasks.contains(resources::Ranges({resources::Range{port, port}}));
  };
  return ports;
}

// The agent makes its key later than this is asked for, and before any task runs.
names::ads::LoadReports::Proves proves_by(const std::string& work_dir) {
  return [path = containerizer::executor_key_file(work_dir), key = std::string()](
             const std::string& task, const std::string& proof) mutable {
    if (key.empty()) {
      std::ifstream file(path);
      std::getline(file, key);
    }
    return !key.empty() && access::is_same_secret(proof, containerizer::mesh_proof(key, task));
  };
}

Status check(const NamesFlags& flags, const std::string& serves) {
  for (const auto& [name, port] :
       {std::pair{"--dns_port", flags.dns_port}, std::pair{"--xds_port", flags.xds_port}}) {
    if (port < 0 || port > 65535) {
      return Error{ErrorCode::invalid_argument, std::string(name) + " must be between 0 and 65535"};
    }
  }
  if (flags.follows != "all" && flags.follows != "used") {
    return Error{ErrorCode::invalid_argument, "--names must be all or used"};
  }
  if (serves != "off" && serves != "own" && serves != "all") {
    return Error{ErrorCode::invalid_argument, "--service_ports must be own, all or off"};
  }
  return {};
}

}  // namespace

void add_names_flags(Flags& flags, NamesFlags* given) {
  flags.number("dns_port", &given->dns_port,
               "DNS port for service discovery (web.shop.synod); 0 disables it");
  flags.number("xds_port", &given->xds_port,
               "xDS port for gRPC clients and Envoy on this machine; 0 disables it");
  flags.text("names=all|used", &given->follows,
             "which services this machine tracks: all, or used (only those that it looks up; for "
             "clusters with thousands of machines or apps)");
  flags.text(
      "service_ports=own|all|off", &given->service_ports,
      "virtual IPs and service ports on this machine: own (one virtual IP for each app), all (also "
      "on 127.0.0.1) or off; the default is all, or off if an earlier release created work_dir");
}

// Machines that were set up before go on as they were until somebody says otherwise.
std::string AgentNames::decided(ports::Disk& disk, const std::string& work_dir) {
  const std::string path = work_dir + "/service_ports";
  if (const std::string kept = file_text(path); !kept.empty()) {
    return kept;
  }
  const auto journal = disk.list(containerizer::journal_directory(work_dir));
  if (journal.ok() && !journal->empty()) {
    return "off";
  }
  std::ofstream(path) << "all";
  return "all";
}

Result<std::unique_ptr<AgentNames>> AgentNames::make(machine::Machine& machine,
                                                     ports::Lane& files_lane,
                                                     const NamesFlags& flags,
                                                     agent::Options* options) {
  const std::string serves = !flags.service_ports.empty()
                                 ? flags.service_ports
                                 : decided(machine.disk(), options->work_dir);
  SYNOD_TRY(check(flags, serves));
  const auto connect = zkclient::parse_connect_string(options->master);
  if (!options->master.starts_with("zk://") || !connect.ok() ||
      (flags.dns_port == 0 && serves == "off" && flags.xds_port == 0)) {
    return std::unique_ptr<AgentNames>();  // schedulers are found by the coordination service alone
  }
  auto made =
      std::unique_ptr<AgentNames>(new AgentNames(machine, machine.start_lane("agent-names")));
  made->datagrams_ = machine::make_datagram_network();
  names::NodeOptions names;
  const bool has_containers = options->is_root && !options->runtime.empty();
  names.connect = *connect;
  names.connect.roster = options->coordinators;
  names.session_timeout = options->zk_session_timeout;
  names.tls = options->tls;
  names.follows_used_alone = flags.follows == "used";
  names.file = options->work_dir + "/names";
  if (serves != "off") {
    names.serves = service_ports_of(*options, machine.host());
    names.serves->at_loopback = serves == "all";
    names.machine = options->hostname.empty() ? machine.host().name() : options->hostname;
    const Instant now = machine.main_lane().now();
    made->reserved_ = std::make_unique<ReservedPorts>(private_disk(), machine.log(),
                                                      options->work_dir + "/server_ports", now);
    names.serves->reserved = made->reserved_->refresh(now);
    names.serves->containers = has_containers ? options->network_prefix : "";
  }
  if (flags.dns_port != 0) {
    const auto port = static_cast<std::uint16_t>(flags.dns_port);
    names.dns.push_back({"127.0.0.1", port});
    // Whoever is not known must not learn what runs: a resolver shows no certificate.
    if (!ports::is_loopback({options->ip, 0}) && !options->tls.enabled()) {
      for (const std::string& host : names::hosts_of(machine.network(), options->ip)) {
        if (!ports::is_loopback({host, 0})) {
          names.dns_of_others.push_back({host, port});
        }
      }
    }
    if (options->is_root) {
      made->resolver_ = resolver_of(flags.dns_port);
      names.dns.push_back({made->resolver_, usual_port});
      made->resolver_file_ = options->work_dir + "/resolv.conf";
      made->write_resolver_file();
      options->resolver = made->resolver_;
      if (has_containers) {
        names.dns_of_containers.push_back({options->network_prefix + ".0.1", usual_port});
      }
      options->executor_environment[resolver_variable] = made->resolver_file_;
    }
  }
  made->start(files_lane, names);
  made->watch_server_ports();
  made->show_names(options);
  made->answer_ads(flags.xds_port, has_containers, options);
  return made;
}

void AgentNames::start(ports::Lane& files_lane, const names::NodeOptions& options) {
  names::NodePorts ports{lane_, files_lane, machine_.network(), *datagrams_, private_disk()};
  if (options.serves) {
    callers_ = machine::make_callers();
    ports.callers = callers_.get();
    ports.callers_lane = callers_lane_ = &machine_.start_lane("agent-callers");
  }
  machine_.call(lane_, [&] { node_ = std::make_unique<names::Node>(ports, options); });
}

// On the main Lane, which may wait for /proc and the disk.
void AgentNames::watch_server_ports() {
  if (reserved_ == nullptr) {
    return;
  }
  ports::Lane& main = machine_.main_lane();
  main.after(Duration::millis(machine::server_ports_interval_ms), scope_.wrap([this, &main] {
    // If the Lane is full, the next round does it.
    static_cast<void>(lane_.try_post(
        [this, reserved = reserved_->refresh(main.now())] { node_->reserve_ports(reserved); }));
    watch_server_ports();
  }));
}

// Also tells what starts tasks where that is.
void AgentNames::answer_ads(std::int64_t port, bool has_containers, agent::Options* options) {
  if (port == 0) {
    return;
  }
  options->xds_port = static_cast<std::uint16_t>(port);
  std::vector<ports::Address> places{{"127.0.0.1", options->xds_port}};
  names::ads::Server::Contained contained;
  if (has_containers) {
    places.push_back({options->network_prefix + ".0.1", options->xds_port});
    contained.prefix = options->network_prefix + ".";
    contained.detour = [this](const names::core::Row& row) {
      return node_->address_for_containers(row);
    };
  }
  machine_.call(lane_, [&] {
    ads_ = std::make_unique<names::ads::Door>(lane_, machine_.network(), node_->directory(), places,
                                              contained);
    ads_->count_into(node_->counts(), proves_by(options->work_dir));
  });
}

AgentNames::~AgentNames() {
  machine_.call(lane_, [this] {
    window_server_.reset();
    ads_.reset();
    node_.reset();
  });
  if (callers_lane_ != nullptr) {
    machine_.call(*callers_lane_, [this] { callers_.reset(); });  // behind the looks under way
  }
}

// By the agent's own HTTP server.
void AgentNames::show_names(agent::Options* options) {
  ports::Address at;
  machine_.call(lane_, [&] {
    window_server_ =
        std::make_unique<names::WindowServer>(lane_, machine_.network(), node_->directory(),
                                              options->ip + ":" + std::to_string(options->port));
    if (window_server_->start().ok()) {
      at = window_server_->address();
    }
  });
  if (at.port == 0) {
    return;
  }
  options->also_serves = [&network = machine_.network(), at, word = window_server_->word()](
                             ports::Lane& lane, http::Router& router) -> std::shared_ptr<void> {
    auto window = std::make_shared<names::Window>(lane, network, at, word);
    window->serve(router);
    return window;
  };
}

// Tasks that run see the same file: it is written anew where it is, when the machine's has changed.
void AgentNames::write_resolver_file() {
  const std::string text = "nameserver " + resolver_ + "\n" + file_text(system_file);
  if (text != written_) {
    std::ofstream file(resolver_file_, std::ios::trunc);
    file << text;
    written_ = text;
    ::chmod(resolver_file_.c_str(), 0644);
  }
  machine_.main_lane().after(resolver_look_interval,
                             scope_.wrap([this] { write_resolver_file(); }));
}

void see_names_of_agent() {
  const char* const file = std::getenv(resolver_variable);
  const bool is_plain = std::getenv("SYNOD_BUNDLE") == nullptr;  // an image has its own
  if (file != nullptr && is_plain && ::geteuid() == 0 && ::access(file, R_OK) == 0 &&
      ::unshare(CLONE_NEWNS) == 0) {
    // What is mounted on the machine later is seen; what we mount nobody else sees.
    if (::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0) {
      static_cast<void>(::mount(file, system_file, nullptr, MS_BIND, nullptr));
    }
  }
  ::unsetenv(resolver_variable);
}

}  // namespace synod::cli
