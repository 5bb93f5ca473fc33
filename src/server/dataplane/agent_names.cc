#include "server/dataplane/agent_names.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <fstream>
#include <thread>

#include "coordination/zkclient/connect_string.h"
#include "network/dataplane/tunnel_plan.h"
#include "network/names/core/subnets.h"
#include "network/names/core/tunnel_keys.h"
#include "network/names/window.h"
#include "orchestration/containerizer/paths.h"
#include "platform/machine/datagrams.h"
#include "platform/ports/entropy.h"
#include "platform/ports/sockets/link_groups.h"
#include "server/dataplane/abandonment.h"
#include "server/dataplane/task_networks_file.h"
#include "server/dataplane/task_resolver.h"
#include "server/dataplane/tunnel_key.h"
#include "server/session/session.h"
#include "server/session/tunnel_peers.h"

namespace synod::cli {
namespace {

using names::core::IpRange;

constexpr Duration resolver_look_interval = Duration::seconds(5);
constexpr Duration dataplane_stable_after = Duration::seconds(5);
constexpr std::int64_t dataplane_threads_max = 64;
// Where containers find their resolver. Like that of plain tasks it has the DNS port in its
// address, so that two clusters on one machine do not answer for one another.
constexpr IpRange container_resolvers{0xf05f0000, 16};  // 240.95.0.0/16

// For at most five seconds.
void block_until(const std::function<bool()>& done) {
  for (int i = 0; i < 1000 && !done(); ++i) {
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
}

// Also those that still carry old connections.
void stop_dataplanes(ports::Processes& processes, const std::string& directory) {
  for (const auto& process : processes.find_by_environment(dataplane_variable, directory)) {
    static_cast<void>(processes.signal(process.id, ports::signal_terminate));
    block_until([&] { return !processes.alive(process.id); });
  }
}

// An existing agent keeps its stored mode until --service_ports is given.
std::string stored_service_ports(ports::Disk& disk, const std::string& work_dir) {
  const std::string path = work_dir + "/service_ports";
  if (const Bytes kept = ports::read_file(disk, path, 16).value_or(""); !kept.empty()) {
    return kept;
  }
  const auto journal = disk.list(containerizer::journal_directory(work_dir));
  if (journal && !journal->empty()) {
    return "off";
  }
  static_cast<void>(ports::write_file_atomically(disk, path, "own"));
  return "own";
}

std::string file_identity(const std::string& path) {
  struct stat file = {};
  ::stat(path.c_str(), &file);
  return fmt::format("{} {} {} {}.{}", path, file.st_ino, file.st_size, file.st_mtim.tv_sec,
                     file.st_mtim.tv_nsec);
}

Error bad_names_flag(std::string message) {
  return Error{ErrorCode::invalid_argument, std::move(message)};
}

Status check_names_flags(const NamesFlags& flags, const std::string& serves) {
  for (const auto& [name, port] :
       {std::pair{"--dns_port", flags.dns_port}, std::pair{"--xds_port", flags.xds_port}}) {
    if (port < 0 || port > 65535) {
      return bad_names_flag(std::string(name) + " must be between 0 and 65535");
    }
  }
  if (flags.follows != "all" && flags.follows != "used") {
    return bad_names_flag("--names must be all or used");
  }
  if (serves != "off" && serves != "own" && serves != "all") {
    return bad_names_flag("--service_ports must be own, all or off");
  }
  if (flags.threads < 0 || flags.threads > dataplane_threads_max) {
    return bad_names_flag(
        fmt::format("--dataplane_threads must be between 0 and {}", dataplane_threads_max));
  }
  return {};
}

// The range gets a route of its own, which would hide whatever else is in it.
Status check_unused(const std::string& flag, const IpRange& range, std::vector<IpRange> taken,
                    const ports::Network& network) {
  constexpr IpRange loopback{0x7f000000, 8};
  constexpr IpRange multicast{0xe0000000, 4};
  taken.insert(taken.end(), {loopback, multicast, container_resolvers});
  for (const ports::Address& own : network.local_addresses()) {
    // The overlay's own device has the first address of a /24.
    if (const auto address = names::core::parse_ipv4(own.host); address && *address % 256 != 0) {
      taken.push_back({*address, 32});
    }
  }
  for (const IpRange& other : taken) {
    if (range.overlaps(other)) {
      return bad_names_flag(flag + " overlaps " + to_string(other) + ", which is in use");
    }
  }
  return {};
}

Status add_address_ranges(const NamesFlags& flags, const agent::Options& options,
                          const ports::Network& network, DataplaneSettings* settings) {
  const IpRange containers = *names::core::parse_ip_range(options.network_prefix + ".0.0/16");
  const auto virtual_ips = names::core::parse_ip_range(flags.virtual_ips);
  if (!virtual_ips || virtual_ips->prefix != names::core::loopback_virtual_ips.prefix) {
    return bad_names_flag("--virtual_ips must be a /12 network, such as 240.96.0.0/12");
  }
  if (options.is_root && *virtual_ips != names::core::loopback_virtual_ips) {
    SYNOD_TRY(check_unused("--virtual_ips", *virtual_ips, {containers}, network));
    settings->virtual_ips = virtual_ips;
  }
  if (options.is_root && !options.runtime.empty()) {
    settings->container_network = containers;
  }
  if (flags.overlay.empty()) {
    return flags.subnet.empty() ? Status()
                                : bad_names_flag("--container_subnet needs --container_overlay");
  }
  settings->overlay = names::core::parse_ip_range(flags.overlay);
  if (!settings->overlay || settings->overlay->prefix < 8 || settings->overlay->prefix > 20) {
    return bad_names_flag("--container_overlay must be a /8 to /20 network, such as 10.128.0.0/9");
  }
  if (!options.is_root || flags.follows != "all" || !options.master.starts_with("zk://")) {
    return bad_names_flag("--container_overlay needs root, --names=all and --master=zk://...");
  }
  const auto subnet = overlay_subnet(*settings->overlay, settings->advertised_ip, flags.subnet);
  if (!subnet) {
    return bad_names_flag(
        "--container_overlay needs the IPv4 address by which other machines reach this one, in "
        "--ip or --advertise_ip");
  }
  if (!flags.subnet.empty() && to_string(*subnet) != flags.subnet) {
    return bad_names_flag("--container_subnet must be a /24 network within --container_overlay");
  }
  settings->overlay_subnet = flags.subnet;
  return check_unused("--container_overlay", *settings->overlay, {containers, *virtual_ips},
                      network);
}

// An agent that started without its key would be sent plaintext, so a failure stops it.
Status add_tunnel_key(const std::string& work_dir, DataplaneSettings* settings) {
  const std::string directory = work_dir + "/dataplane";
  if (!settings->overlay) {
    for (const char* name : {tunnel_key_file, tunnel_peers_file}) {
      ::unlink((directory + "/" + name).c_str());
    }
    return {};
  }
  const auto key = own_tunnel_key(directory);
  if (!key) {
    return Error{key.error().code, "cannot make the tunnel's key: " + key.error().message};
  }
  settings->tunnel_key = *key;
  return {};
}

void add_attribute(const char* name, const std::string& value, agent::Options* options) {
  if (!value.empty()) {
    options->attributes +=
        fmt::format("{}{}:{}", options->attributes.empty() ? "" : ";", name, value);
  }
}

// Tasks must not get a resolver that cannot start as their only one.
bool can_serve_port_53(machine::Machine& machine) {
  ports::Lane& lane = machine.main_lane();
  const std::uint64_t random = lane.entropy().next();
  const ports::Address unused{fmt::format("127.95.{}.{}", random & 255, random >> 8 & 255), 53};
  const auto socket =
      machine::make_datagram_network()->open(lane, unused, [](const ports::Address&, ByteView) {});
  if (!socket) {
    lane.log().warning("agent",
                       "tasks use the machine's name servers, and do not find names in .synod: {}; "
                       "does another program listen on port 53 of all addresses?",
                       socket.error().message);
  }
  return socket.has_value();
}

Result<DataplaneSettings> settings_of(machine::Machine& machine, const NamesFlags& flags,
                                      const agent::Options& options) {
  DataplaneSettings settings;
  settings.service_ports = !flags.service_ports.empty()
                               ? flags.service_ports
                               : stored_service_ports(machine.disk(), options.work_dir);
  SYNOD_TRY(check_names_flags(flags, settings.service_ports));
  settings.program = file_identity(options.program);
  settings.master = options.master;
  settings.session_timeout = options.zk_session_timeout;
  settings.tls = flags.tls;
  settings.certificate = options.tls.certificate_path;
  settings.hostname = options.hostname.empty() ? machine.host().name() : options.hostname;
  settings.ip = options.ip;
  settings.advertised_ip = options.advertise_ip.empty() ? options.ip : options.advertise_ip;
  settings.agent_port = options.port;
  settings.zone = options.zone;
  settings.dns_port = static_cast<std::uint16_t>(flags.dns_port);
  settings.xds_port = static_cast<std::uint16_t>(flags.xds_port);
  settings.follows_used_alone = flags.follows == "used";
  settings.threads = flags.threads;
  settings.identities =
      options.secrets_directory.empty() ? "" : options.secrets_directory + "/identities";
  const auto total = agent::total_resources(options, machine.host());
  const resources::Ranges task_ports = total ? total->ranges("ports") : resources::Ranges();
  for (const resources::Range& range : task_ports.intervals()) {
    settings.task_ports.emplace_back(range.begin, range.end);
  }
  SYNOD_TRY(add_address_ranges(flags, options, machine.network(), &settings));
  SYNOD_TRY(add_tunnel_key(options.work_dir, &settings));
  if (options.is_root && settings.dns_port != 0 && can_serve_port_53(machine)) {
    settings.resolver =
        fmt::format("127.{}.{}.53", settings.dns_port >> 8, settings.dns_port & 255);
    settings.container_resolver =
        settings.container_network ? container_resolvers.at(settings.dns_port) : "";
  }
  return settings;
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
  flags.text("service_ports=own|all|off", &given->service_ports,
             "where apps' service ports are open on this machine: own (at each app's virtual IP), "
             "all (also on 127.0.0.1) or off; the default is own, or what it was when an earlier "
             "release created work_dir");
  flags.text("virtual_ips=CIDR", &given->virtual_ips,
             "the /12 network of apps' virtual IPs; without root, or to do without nftables, it is "
             "127.96.0.0/12");
  flags.text("container_overlay=CIDR", &given->overlay,
             "encrypt the traffic of tasks and volumes by WireGuard, and make containers reachable "
             "from all machines; each gets a /24 of this network, which must be the same on all");
  flags.text("container_subnet=CIDR", &given->subnet,
             "this machine's /24 of --container_overlay; by default it follows from its address");
  flags.number(
      "dataplane_threads", &given->threads,
      "threads that carry connections to virtual IPs; 0 is one for each core, from 2 to 4");
}

Result<std::unique_ptr<AgentNames>> AgentNames::make(machine::Machine& machine,
                                                     const NamesFlags& flags,
                                                     agent::Options* options) {
  SYNOD_TRY_ASSIGN(const DataplaneSettings settings, settings_of(machine, flags, *options));
  const std::string path = options->work_dir + "/dataplane";
  const std::string held = path + "/" + ports::held_file;
  const bool has_work = settings.dns_port != 0 || settings.xds_port != 0 ||
                        settings.service_ports != "off" || settings.overlay;
  // Schedulers are found by the coordination service alone.
  if (!options->master.starts_with("zk://") || !zkclient::parse_connect_string(options->master) ||
      !has_work) {
    if (struct stat there = {}; ::stat(path.c_str(), &there) == 0) {
      stop_dataplanes(machine.processes(), path);
      ::unlink(held.c_str());
    }
    return std::unique_ptr<AgentNames>();
  }
  auto directory = DataplaneDirectory::open(path);
  if (!directory) {
    // The agent reports why it cannot use its work_dir, or runs tasks without names.
    machine.log().error("agent", "no data plane: {}", directory.error().message);
    return std::unique_ptr<AgentNames>();
  }
  if (!settings.virtual_ips || settings.service_ports == "off") {
    ::unlink(held.c_str());
  } else if (!directory->read(ports::held_file)) {
    static_cast<void>(directory->write(ports::held_file, ""));
  }
  auto made = std::unique_ptr<AgentNames>(new AgentNames(
      machine, std::move(*directory), to_text(settings), options->program, flags.logging_level));
  options->xds_port = settings.xds_port;
  options->resolver = settings.resolver;
  options->container_resolver = settings.container_resolver;
  if (settings.overlay) {
    const std::string first =
        overlay_subnet(*settings.overlay, settings.advertised_ip, flags.subnet)->at(0);
    options->overlay_prefix = first.substr(0, first.rfind('.'));
  }
  add_attribute(names::core::subnet_attribute, flags.subnet, options);
  add_attribute(names::core::tunnel_key_attribute,
                dataplane::tunnel_announcement({"", settings.tunnel_key, "", settings.task_ports}),
                options);
  if (!settings.resolver.empty()) {
    const std::string file = options->work_dir + "/resolv.conf";
    options->executor_environment[resolver_file_variable] = file;
    made->refresh_resolv_conf(file, settings.resolver);
    made->resolvers_ = {{settings.resolver, 53}, {settings.container_resolver, 53}};
  }
  options->also_serves = [&network = machine.network(), api = made->directory_.short_path("api")](
                             ports::Lane& lane, http::Router& router) -> std::shared_ptr<void> {
    auto window = std::make_shared<names::Window>(lane, network, api);
    window->serve(router);
    return window;
  };
  options->keep_abandoned_call = [&kept_in = made->directory_](const ports::HostPort& master,
                                                               const Bytes& call) {
    // Without it the master waits for its timeout.
    static_cast<void>(keep_abandoned_call(kept_in, master, call));
  };
  if (settings.overlay) {
    SYNOD_TRY_ASSIGN(options->keep_task_networks, task_networks_writer(machine, path));
  }
  made->start();
  return made;
}

AgentNames::AgentNames(machine::Machine& machine, DataplaneDirectory directory,
                       std::string settings, const std::string& program,
                       const std::string& logging_level)
    : machine_(machine),
      directory_(std::move(directory)),
      settings_(std::move(settings)),
      digest_(settings_digest(settings_)) {
  using Kind = ports::Descriptor::Kind;
  spec_.argv = {program, "dataplane", "--dir=" + directory_.path(),
                "--logging_level=" + logging_level};
  spec_.env = own_environment();
  spec_.env[dataplane_variable] = directory_.path();
  spec_.new_session = true;
  // Any other standard error may be a pipe whose reader waits for its end.
  struct stat errors = {};
  const auto journal = spec_.env.find("JOURNAL_STREAM");
  const bool is_journal = journal != spec_.env.end() && ::fstat(2, &errors) == 0 &&
                          journal->second == fmt::format("{}:{}", errors.st_dev, errors.st_ino);
  spec_.descriptors = {
      {2, is_journal ? Kind::inherit : Kind::append_file, directory_.path() + "/log"}};
}

void AgentNames::start() {
  found_one_running_ = running().has_value();
  supervise();
  // The first task needs its resolver.
  block_until([this] {
    return running() || child_ == nullptr || !machine_.processes().alive(child_->id());
  });
  copy_resolver_sockets();
}

// One attempt for each process, because one that hangs blocks this Lane for some seconds.
void AgentNames::copy_resolver_sockets() {
  const auto current = running();
  if (resolvers_.empty() || !current || current->settings != digest_ ||
      std::exchange(copied_from_, current->process) == current->process) {
    return;
  }
  is_offering_ = false;
  resolver_sockets_ = std::make_unique<machine::Handover>(machine_.main_lane(), machine_.network(),
                                                          directory_.short_path("handover"));
  if (const Status copied = resolver_sockets_->keep_copies(resolvers_); !copied) {
    machine_.log().warning("agent", "the data plane: {}", copied.error().message);
  }
}

void AgentNames::offer_resolver_sockets() {
  if (resolver_sockets_ == nullptr || std::exchange(is_offering_, true)) {
    return;
  }
  // The next data plane has written its status by then, and is copied in turn.
  const auto taken = [this] { supervise_later(Duration::millis(500)); };
  if (!resolver_sockets_->take_over(taken)) {
    resolver_sockets_.reset();  // it must bind them itself
  }
}

std::optional<DataplaneRecord> AgentNames::running() const {
  const auto record = directory_.read_record("status.json", machine_.host().boot_id());
  return record && machine_.processes().alive(record->process) ? record : std::nullopt;
}

void AgentNames::supervise_later(Duration delay) {
  machine_.main_lane().cancel(timer_);
  timer_ = machine_.main_lane().after(delay, scope_.wrap([this] { supervise(); }));
}

void AgentNames::supervise() {
  ports::Lane& lane = machine_.main_lane();
  ports::Processes& processes = machine_.processes();
  // Written again if a second agent, which then failed, has overwritten it.
  static_cast<void>(directory_.write_record(
      "agent.json", {processes.self(), machine_.host().boot_id(), digest_}));
  const auto current = running();
  const bool fits = current && current->settings == digest_;
  if (fits && child_ != nullptr && child_->id() == current->process) {
    child_.reset();
  }
  copy_resolver_sockets();
  if (!fits && (child_ == nullptr || !processes.alive(child_->id()))) {
    if (!current) {
      offer_resolver_sockets();
    }
    if (const Status launched = launch(); !launched) {
      lane.log().error("agent", "cannot start the data plane: {}", launched.error().message);
      return supervise_later(backoff_.next(lane.entropy().next()));
    }
  }
  supervise_later(dataplane_stable_after);
  watch_ =
      processes.watch(lane, fits ? current->process : child_->id(),
                      scope_.wrap([this, &lane](ports::ExitStatus end) {
                        lane.log().warning("agent", "the data plane exited: {}", to_string(end));
                        if (lane.now() - launched_at_ >= dataplane_stable_after) {
                          backoff_.reset();
                        }
                        supervise_later(backoff_.next(lane.entropy().next()));
                      }));
}

Status AgentNames::launch() {
  child_.reset();
  SYNOD_TRY(directory_.write("settings.json", settings_));
  SYNOD_TRY_ASSIGN(child_, machine_.processes().spawn(machine_.main_lane(), spec_));
  launched_at_ = machine_.main_lane().now();
  machine_.log().info("agent", "started the data plane as process {}", child_->id().pid);
  return {};
}

void AgentNames::stop_dataplane() {
  scope_.reset();
  resolver_sockets_.reset();
  stop_dataplanes(machine_.processes(), directory_.path());
}

// Search domains and options follow the machine's.
void AgentNames::refresh_resolv_conf(const std::string& path, const std::string& resolver) {
  write_task_resolv_conf(path, resolver);
  machine_.main_lane().after(resolver_look_interval, scope_.wrap([this, path, resolver] {
    refresh_resolv_conf(path, resolver);
  }));
}

}  // namespace synod::cli
