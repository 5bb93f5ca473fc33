// `synod dataplane`: DNS, virtual IPs and xDS for one agent's machine. The agent starts it, and it
// outlives the agent (docs/formats/dataplane.md).
#include "network/dataplane/dataplane.h"

#include <sys/file.h>
#include <sys/resource.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>

#include "network/dockerapi/docker_server.h"
#include "network/names/ads/door.h"
#include "network/names/node.h"
#include "network/names/window.h"
#include "orchestration/containerizer/mesh.h"
#include "orchestration/containerizer/paths.h"
#include "platform/access/digest.h"
#include "platform/machine/callers.h"
#include "platform/machine/datagrams.h"
#include "platform/machine/handover.h"
#include "platform/machine/machine.h"
#include "platform/ports/sockets/link_groups.h"
#include "platform/ports/submit.h"
#include "server/config/commands.h"
#include "server/config/coordinators_file.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/member_tls.h"
#include "server/dataplane/abandonment.h"
#include "server/dataplane/dataplane_files.h"
#include "server/dataplane/reserved_ports.h"
#include "server/dataplane/shared_ports.h"
#include "server/dataplane/task_finder.h"
#include "server/dataplane/task_logs.h"
#include "server/dataplane/task_networks_file.h"
#include "server/dataplane/task_resolver.h"
#include "server/dataplane/tunnel_key.h"
#include "server/session/session.h"
#include "server/session/stale_mark.h"
#include "server/session/tunnel_peers.h"

namespace synod::cli {
namespace {

constexpr std::uint16_t resolver_port = 53;  // which resolv.conf cannot change
// A successor with only the cached table would route by stale data while its predecessor knows
// better.
constexpr Duration successor_awaits_table = Duration::seconds(3);
constexpr Duration unclaimed_sockets_kept_for = Duration::seconds(3);
// Forwarded queries are answered and counts reported by then.
constexpr Duration retired_for_at_least = Duration::seconds(7);
constexpr Duration outlives_idle_agent_for = Duration::seconds(30);
constexpr Duration tunnel_outlives_rollback_for = Duration::seconds(120);
constexpr Duration uninstall_timeout = Duration::seconds(10);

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

// The Machine has raised it as far as it goes.
std::size_t descriptor_limit() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  return limit.rlim_cur;
}

void add_dns_addresses(const DataplaneSettings& settings, const ports::Network& network,
                       dataplane::DataplaneOptions* options) {
  options->dns_of_machine = {{"127.0.0.1", settings.dns_port}};
  // Whoever is not known must not learn what runs: a resolver shows no certificate.
  for (const std::string& host : names::hosts_of(network, settings.ip)) {
    if (!ports::is_loopback({host, 0}) && settings.certificate.empty()) {
      options->dns_of_others.push_back({host, settings.dns_port});
    }
  }
  if (!settings.resolver.empty()) {
    options->resolvers_of_tasks = {{settings.resolver, resolver_port}};
  }
  if (!settings.container_resolver.empty()) {
    // A container may also ask its gateway.
    options->resolvers_of_containers = {{settings.container_resolver, resolver_port},
                                        {options->container_gateway, resolver_port}};
  }
}

// Precondition: the agent runs containers.
containerizer::NetworkAddresses addresses_of(const DataplaneSettings& settings) {
  const auto without = [](const std::string& address, std::string_view end) {
    return address.substr(0, address.size() - end.size());
  };
  containerizer::NetworkAddresses addresses{without(settings.container_network->at(0), ".0.0")};
  if (settings.overlay) {
    addresses.overlay_prefix = without(
        overlay_subnet(*settings.overlay, settings.advertised_ip, settings.overlay_subnet)->at(0),
        ".0");
  }
  return addresses;
}

// The agent records its flag --firewall_bypass there (server/main/agent_work_dir.cc).
bool replicas_bypass_firewall(const std::string& work_dir) {
  return std::ranges::all_of(std::array{"firewall_bypass", "replica_firewall_bypass"},
                             [&work_dir](const char* name) {
                               std::string word;
                               std::ifstream(work_dir + "/meta/" + name) >> word;
                               return word == "on";
                             });
}

class DataplaneProcess {
 public:
  DataplaneProcess(machine::Machine& machine, DataplaneDirectory directory,
                   DataplaneSettings settings, std::string digest)
      : machine_(machine),
        lane_(machine.main_lane()),
        directory_(std::move(directory)),
        work_dir_(std::filesystem::path(directory_.path()).parent_path()),
        settings_(std::move(settings)),
        digest_(std::move(digest)),
        descriptors_(descriptor_limit()),
        announced_("agent", {{"127.0.0.1", settings_.dns_port}, {"127.0.0.1", settings_.xds_port}}),
        handover_(lane_, machine.network(), directory_.short_path("handover")),
        needed_at_(lane_.now()) {}
  ~DataplaneProcess();

  Status run();

 private:
  Status follow_table();
  void start_workers();
  void await_table(Instant until);
  Status serve();
  dataplane::DataplaneOptions options();
  dataplane::CoordinatorRelayOptions relay_options();
  void serve_xds();
  void read_tasks();
  void record_peers(const dataplane::TunnelPlan& plan) const;
  dataplane::Successor successor() const;
  void retire();
  void wind_down_tunnel();
  void tick();
  bool is_needed(bool agent_runs);
  std::optional<DataplaneRecord> live_record(const std::string& name);

  machine::Machine& machine_;
  ports::Lane& lane_;
  const DataplaneDirectory directory_;
  const std::string work_dir_;
  const DataplaneSettings settings_;
  const std::string digest_;
  const std::size_t descriptors_;
  const machine::ServerPorts announced_;
  const std::unique_ptr<ports::DatagramNetwork> datagrams_ = machine::make_datagram_network();
  machine::Handover handover_;
  ports::Tls tls_;
  zkclient::ConnectString coordinators_;
  std::vector<ports::HostPort> schedulers_;
  std::unique_ptr<names::Node> node_;
  std::vector<std::unique_ptr<dataplane::Worker>> workers_;
  ports::Lane* callers_lane_ = nullptr;
  ports::Lane* files_lane_ = nullptr;
  std::unique_ptr<ports::Callers> callers_;
  std::unique_ptr<names::calls::CallerFinder> finder_;
  std::unique_ptr<ReservedPorts> reserved_;
  std::unique_ptr<SharedPorts> published_;
  std::unique_ptr<dataplane::Dataplane> dataplane_;
  std::unique_ptr<names::PortReports> port_reports_;
  std::unique_ptr<names::WindowServer> api_;
  std::unique_ptr<dockerapi::DockerServer> docker_;
  std::unique_ptr<names::ads::Door> xds_;
  std::unique_ptr<AbandonmentWatch> abandonment_;
  Instant needed_at_;
  std::optional<Instant> table_known_at_;
  std::optional<Instant> retired_at_;
  Status status_;
  ports::Scope scope_;
};

DataplaneProcess::~DataplaneProcess() {
  xds_.reset();
  api_.reset();
  docker_.reset();
  port_reports_.reset();
  dataplane_.reset();
  published_.reset();
  for (auto& worker : workers_) {
    machine_.call(worker->lane(), [&worker] { worker.reset(); });
  }
  if (callers_lane_ != nullptr) {
    machine_.call(*callers_lane_, [this] { callers_.reset(); });  // behind the looks under way
  }
}

Status DataplaneProcess::run() {
  SYNOD_TRY(follow_table());
  const StaleMark mark(lane_, work_dir_, [this] { return retired_at_ || node_->is_current(); });
  start_workers();
  const bool has_predecessor = live_record("status.json").has_value();
  // On the Lane, so that the cached table is read first.
  lane_.after(Duration(), scope_.wrap([this, has_predecessor] {
    await_table(lane_.now() + (has_predecessor ? successor_awaits_table : Duration()));
  }));
  machine_.on_signal(SIGHUP, scope_.wrap([this] { read_tasks(); }));
  machine_.run();
  scope_.reset();
  if (dataplane_ != nullptr) {
    // A second signal must not cut this short.
    machine_.on_signal(SIGTERM, [] {});
    dataplane_->uninstall([this] {
      published_ != nullptr ? published_->uninstall([this] { machine_.stop(); }) : machine_.stop();
    });
    lane_.after(uninstall_timeout, scope_.wrap([this] { machine_.stop(); }));
    machine_.run();
  }
  return status_;
}

Status DataplaneProcess::follow_table() {
  names::NodeOptions options;
  SYNOD_TRY_ASSIGN(options.connect, zkclient::parse_connect_string(
                                        with_kept_coordinators(settings_.master, {work_dir_})));
  SYNOD_TRY_ASSIGN(tls_, member_tls(settings_.tls, own_environment()));
  options.connect.roster = keep_coordinators(lane_, "", options.connect);
  coordinators_ = options.connect;
  options.session_timeout = settings_.session_timeout;
  options.tls = tls_;
  options.file = work_dir_ + "/names";
  options.follows_used_alone = settings_.follows_used_alone;
  options.on_schedulers = [this](const std::vector<ports::HostPort>& found) {
    schedulers_ = found;
    if (port_reports_ != nullptr) {
      port_reports_->send_to(found);
    }
  };
  files_lane_ = &machine_.start_lane("files", machine::Urgency::background);
  node_ = std::make_unique<names::Node>(
      names::NodePorts{lane_, *files_lane_, machine_.network(), *datagrams_, private_disk()},
      std::move(options));
  return {};
}

void DataplaneProcess::start_workers() {
  if (settings_.service_ports == "off") {
    return;
  }
  const std::int64_t by_cores = std::clamp<std::int64_t>(machine_.host().cpus_milli() / 1000, 2, 4);
  workers_.resize(static_cast<std::size_t>(settings_.threads > 0 ? settings_.threads : by_cores));
  for (auto& worker : workers_) {
    ports::Lane& lane = machine_.start_lane("worker");
    machine_.call(lane, [&] {
      worker = std::make_unique<dataplane::Worker>(lane, machine_.network(), settings_.zone);
    });
  }
  callers_ = machine::make_callers();
  callers_lane_ = &machine_.start_lane("callers");
  finder_ = std::make_unique<names::calls::CallerFinder>(lane_, *callers_lane_, *callers_);
}

void DataplaneProcess::await_table(Instant until) {
  if (!node_->is_current() && lane_.now() < until) {
    lane_.after(Duration::millis(10), scope_.wrap([this, until] { await_table(until); }));
    return;
  }
  // One process at a time takes over.
  ::flock(directory_.descriptor(), LOCK_EX);
  status_ = serve();
  ::flock(directory_.descriptor(), LOCK_UN);
  if (status_) {
    return tick();
  }
  if (dataplane_ != nullptr) {
    dataplane_->retire({});  // the kernel's rules may be a predecessor's
  }
  machine_.stop();
}

Status DataplaneProcess::serve() {
  SYNOD_TRY_ASSIGN(const bool has_inherited, handover_.inherit());
  dataplane::DataplanePorts ports{
      lane_, handover_,       handover_,    *datagrams_, machine_.processes(),
      {},    node_->counts(), finder_.get()};
  for (const auto& worker : workers_) {
    ports.workers.push_back(worker.get());
  }
  // By this `synod down` finds wireguard-go, if this process was killed.
  if (const auto own = own_environment(); own.contains("SYNOD_CLUSTER")) {
    ports.tunnel_environment = {"SYNOD_CLUSTER=" + own.at("SYNOD_CLUSTER")};
  }
  ports.tunnel_applied = std::bind_front(&DataplaneProcess::record_peers, this);
  ports.uid_of = uid_of_tasks_user;
  dataplane_ = std::make_unique<dataplane::Dataplane>(ports, node_->directory(), options());
  dataplane_->forward_by(machine_resolv_conf());
  port_reports_ = std::make_unique<names::PortReports>(
      lane_, machine_.network(), tls_,
      [this](std::size_t count_max) { return dataplane_->failures(count_max); },
      settings_.hostname);
  port_reports_->send_to(schedulers_);
  abandonment_ = std::make_unique<AbandonmentWatch>(lane_, machine_.network(), machine_.processes(),
                                                    directory_, work_dir_, tls_);
  serve_xds();
  api_ = std::make_unique<names::WindowServer>(
      lane_, machine_.network(), node_->directory(),
      settings_.ip + ":" + std::to_string(settings_.agent_port));
  SYNOD_TRY(api_->start(directory_.short_path("api")));
  docker_ =
      std::make_unique<dockerapi::DockerServer>(lane_, machine_.network(), node_->directory());
  docker_->read_logs_by(task_log_reader(lane_, *files_lane_, machine_.disk(), work_dir_));
  SYNOD_TRY(docker_->start(directory_.short_path("docker")));
  SYNOD_TRY(handover_.take_over([this] { retire(); }));
  const ports::ProcessId self = machine_.processes().self();
  lane_.log().info("dataplane", "process {} {}", self.pid,
                   has_inherited ? "took over from its predecessor" : "started");
  // If the disk is full we serve all the same.
  const Status recorded =
      directory_.write_record("status.json", {self, machine_.host().boot_id(), digest_});
  if (!recorded) {
    lane_.log().warning("dataplane", "{}", recorded.error().message);
  }
  read_tasks();  // last: from here on the agent signals this process
  return {};
}

void DataplaneProcess::read_tasks() {
  if (auto tasks = read_task_networks(directory_); tasks && dataplane_ != nullptr) {
    dataplane_->set_tasks(*std::move(tasks));
  }
}

dataplane::DataplaneOptions DataplaneProcess::options() {
  dataplane::DataplaneOptions options;
  options.address = settings_.advertised_ip;
  options.overlay = settings_.overlay;
  options.overlay_subnet = settings_.overlay_subnet;
  if (!settings_.tunnel_key.empty()) {
    options.tunnel = {settings_.advertised_ip, settings_.tunnel_key,
                      directory_.path() + "/" + tunnel_key_file, settings_.task_ports};
  }
  options.gateway.zone = settings_.zone;
  // A quarter of the descriptors is left for listeners, DNS and UDP.
  options.gateway.connections_max = std::min<std::size_t>(descriptors_ / 8 * 3, 200'000);
  options.gateway.udp_flows_max = std::min<std::size_t>(descriptors_ / 8, 8192);
  if (settings_.container_network) {
    options.container_gateway = settings_.container_network->at(1);
    options.gateway.container_networks = {*settings_.container_network};
  }
  if (settings_.overlay) {
    // Hosts outside the cluster may have other addresses of the range.
    options.gateway.container_networks.push_back(
        *overlay_subnet(*settings_.overlay, settings_.advertised_ip, settings_.overlay_subnet));
  }
  if (settings_.dns_port != 0) {
    add_dns_addresses(settings_, machine_.network(), &options);
  }
  if (settings_.service_ports == "off") {
    return options;
  }
  reserved_ = std::make_unique<ReservedPorts>(private_disk(), lane_.log(),
                                              work_dir_ + "/server_ports", lane_.now());
  dataplane::VirtualIpOptions& virtual_ips = options.virtual_ips.emplace();
  virtual_ips.at_localhost = settings_.service_ports == "all";
  virtual_ips.sockets_max = descriptors_ / 2;
  virtual_ips.reserved = reserved_->refresh(lane_.now());
  virtual_ips.is_of_tasks = [this](std::uint32_t port) {
    return std::ranges::any_of(settings_.task_ports, [port](const auto& range) {
      return range.first <= port && port <= range.second;
    });
  };
  if (settings_.container_network) {
    published_ = std::make_unique<SharedPorts>(lane_, machine_.network(), *datagrams_,
                                               machine_.processes(), addresses_of(settings_));
    virtual_ips.on_published = std::bind_front(&SharedPorts::set, published_.get());
  }
  if (settings_.virtual_ips) {
    const Bytes hash = access::sha256(work_dir_);
    options.steering = dataplane::SteeringOptions{
        *settings_.virtual_ips,
        std::uint32_t{static_cast<unsigned char>(hash[0])} << 8 |
            static_cast<unsigned char>(hash[1]),
        [this](const ports::Address& at) { return handover_.is_inherited(at); }};
  }
  if (coordinators_.tls.enabled() && !settings_.identities.empty()) {
    options.coordinators = relay_options();
  }
  return options;
}

dataplane::CoordinatorRelayOptions DataplaneProcess::relay_options() {
  dataplane::CoordinatorRelayOptions options;
  // Not behind the searches of /proc that traffic metrics make.
  ports::Lane& finder = machine_.start_lane("task-finder");
  options.find_task = [this, &finder](const ports::Address& from, const ports::Address& to,
                                      auto found) {
    ports::submit(
        lane_, finder,
        [identities = settings_.identities, from, to] { return task_behind(identities, from, to); },
        std::move(found));
  };
  options.coordinators = coordinators_;
  options.connections_max = std::min<std::size_t>(descriptors_ / 32, 8192);
  return options;
}

void DataplaneProcess::serve_xds() {
  if (settings_.xds_port == 0) {
    return;
  }
  std::vector<ports::Address> places{{"127.0.0.1", settings_.xds_port}};
  names::ads::Server::Contained contained;
  if (settings_.container_network) {
    const std::string gateway = settings_.container_network->at(1);
    places.push_back({gateway, settings_.xds_port});
    contained.prefix = gateway.substr(0, gateway.size() - std::string_view("0.1").size());
    contained.detour = [this](const names::core::Row& row) {
      return dataplane_->address_for_containers(row);
    };
  }
  xds_ =
      std::make_unique<names::ads::Door>(lane_, handover_, node_->directory(), places, contained);
  xds_->count_into(node_->counts(), proves_by(work_dir_));
}

void DataplaneProcess::record_peers(const dataplane::TunnelPlan& plan) const {
  std::string lines;
  for (const auto& [machine, key] : plan.keys) {
    lines += machine + "\n";
  }
  if (!directory_.write(tunnel_peers_file, lines)) {
    ::unlink(directory_.short_path(tunnel_peers_file).c_str());
  }
}

dataplane::Successor DataplaneProcess::successor() const {
  const auto next = dataplane_settings_from(directory_.read("settings.json").value_or(""));
  return next ? dataplane::Successor{next->virtual_ips && next->service_ports != "off",
                                     next->overlay.has_value(), !next->tunnel_key.empty()}
              : dataplane::Successor();
}

// The successor has none, as after a rollback to 0.8.0. Other machines use it until the table shows
// them that.
void DataplaneProcess::wind_down_tunnel() {
  if (successor().has_tunnel) {
    dataplane_->leave_tunnel_to_successor();
  } else if (!dataplane_->is_tunnel_expected() ||
             lane_.now() - *retired_at_ >= tunnel_outlives_rollback_for) {
    dataplane_->remove_tunnel();
    ::unlink(directory_.short_path(tunnel_peers_file).c_str());
    needed_at_ = lane_.now();  // this process must outlast the removal
  }
}

// Clients of xDS and of the API reconnect, to the successor.
void DataplaneProcess::retire() {
  lane_.log().info("dataplane", "process {} was replaced; {} connections are still open",
                   machine_.processes().self().pid, dataplane_->connections());
  retired_at_ = lane_.now();
  dataplane_->retire(successor());
  node_->stop_caching();
  port_reports_.reset();
  xds_.reset();
  api_.reset();
  docker_.reset();
}

void DataplaneProcess::tick() {
  const bool agent_runs = live_record("agent.json").has_value();
  if (!is_needed(agent_runs)) {
    lane_.log().info("dataplane", "process {} is no longer needed",
                     machine_.processes().self().pid);
    return machine_.stop();
  }
  lane_.after(Duration::millis(machine::server_ports_interval_ms), scope_.wrap([this] { tick(); }));
  if (published_ != nullptr) {
    // A successor needs a moment for its own rules.
    const bool is_replaced = retired_at_ && lane_.now() - *retired_at_ >= Duration::seconds(2);
    published_->enable(!is_replaced && replicas_bypass_firewall(work_dir_));
  }
  if (retired_at_) {
    return dataplane_->holds_tunnel() ? wind_down_tunnel() : void();
  }
  abandonment_->tick(agent_runs);
  // Only the whole table tells who may reach an isolated container.
  if (!node_->directory().covers(names::all_names) &&
      !directory_.read(ports::held_file).value_or("").empty()) {
    node_->directory().need(names::all_names);
  }
  dataplane_->forward_by(machine_resolv_conf());
  if (reserved_ != nullptr) {
    dataplane_->reserve(reserved_->refresh(lane_.now()));
  }
  if (!table_known_at_ && node_->directory().is_known()) {
    table_known_at_ = lane_.now();
  }
  if (table_known_at_ && lane_.now() - *table_known_at_ >= unclaimed_sockets_kept_for) {
    handover_.close_unclaimed();
  }
}

std::optional<DataplaneRecord> DataplaneProcess::live_record(const std::string& name) {
  const auto record = directory_.read_record(name, machine_.host().boot_id());
  return record && machine_.processes().alive(record->process) ? record : std::nullopt;
}

bool DataplaneProcess::is_needed(bool agent_runs) {
  if (directory_.is_gone()) {
    return false;
  }
  if (retired_at_) {
    return dataplane_->connections() > 0 || dataplane_->holds_tunnel() ||
           lane_.now() - std::max(*retired_at_, needed_at_) < retired_for_at_least;
  }
  const auto has_tasks = [this] {
    return !machine_.processes()
                .find_by_environment("SYNOD_ENDPOINT_FILE", containerizer::endpoint_file(work_dir_))
                .empty();
  };
  // DRBD goes on without the agent, and must not lose its tunnel.
  const auto has_replicas = [this] {
    return dataplane_->holds_tunnel() &&
           !private_disk().list(work_dir_ + "/replicas").value_or({}).empty();
  };
  if (agent_runs || dataplane_->connections() > 0 ||
      (lane_.now() - needed_at_ >= outlives_idle_agent_for && (has_tasks() || has_replicas()))) {
    needed_at_ = lane_.now();
  }
  return lane_.now() - needed_at_ < outlives_idle_agent_for;
}

Status run_dataplane(machine::Machine& machine, const std::string& path) {
  SYNOD_TRY_ASSIGN(DataplaneDirectory directory, DataplaneDirectory::open(path));
  SYNOD_TRY_ASSIGN(const Bytes text, directory.read("settings.json"));
  SYNOD_TRY_ASSIGN(DataplaneSettings settings, dataplane_settings_from(text));
  DataplaneProcess process(machine, std::move(directory), std::move(settings),
                           settings_digest(text));
  return process.run();
}

}  // namespace

int dataplane_main(const std::vector<std::string>& arguments) {
  std::string directory;
  std::string level = "INFO";
  Flags flags("dataplane",
              "serve DNS and virtual IPs on one machine (internal; started by agents)");
  flags.text("dir=DIR", &directory, "the directory `dataplane` in the agent's work_dir; required");
  flags.text("logging_level=DEBUG|INFO|WARNING|ERROR", &level, "the lowest level that is logged");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (directory.empty()) {
    stdio::println(stderr, "synod dataplane: --dir is required");
    return exit_usage;
  }
  machine::Machine machine({"", log_level_of(level)});
  const Status status = run_dataplane(machine, absolute_path(directory));
  return status ? exit_success : fail("dataplane", status.error());
}

}  // namespace synod::cli
