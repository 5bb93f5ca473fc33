// `synod agent`: the flags of a Mesos agent, two Lanes, one Node.
#include "orchestration/agent/node.h"

#include <pwd.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <memory>
#include <sstream>

#include "orchestration/containerizer/network.h"
#include "orchestration/containerizer/paths.h"
#include "platform/json/value.h"
#include "platform/machine/crypto/authority.h"
#include "platform/machine/machine.h"
#include "platform/machine/server_ports.h"
#include "server/config/commands.h"
#include "server/config/coordinators_file.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/member_tls.h"
#include "server/config/mesos/unsupported_flags.h"
#include "server/config/secrets_key.h"
#include "server/dataplane/agent_names.h"
#include "server/main/agent_socket.h"
#include "server/main/agent_work_dir.h"
#include "server/main/audit_file.h"
#include "server/main/container_logger.h"
#include "server/main/domain.h"
#include "server/main/guest_flags.h"
#include "server/main/oversubscription.h"
#include "server/main/seccomp_filter.h"
#include "server/node/node_upkeep.h"
#include "server/node/probe_route.h"
#include "server/session/session.h"

namespace synod::cli {

namespace {

struct AgentFlags {
  agent::Options options;
  std::int64_t port = 5051;
  std::int64_t advertise_port = 0;
  bool allow_plaintext = false;
  std::string isolation = "auto";
  std::string launcher;
  RememberedFlags remembered;
  std::string containerizers = "mesos";
  std::string executor_environment_variables;
  std::string docker_config;
  std::string docker_registry;
  std::string seccomp_config_dir;
  std::string container_network = "10.87.0.0/16";
  std::string tls;
  AuditFlags audit;
  std::string fetcher_cache_size = "2GB";
  std::string gc_disk_headroom = "0.1";
  std::string container_logger;
  std::string modules;
  std::string resource_estimator;
  std::string qos_controller;
  std::string domain;
  std::int64_t completed_executors_max = 150;
  std::string log_file;
  std::string logging_level = "INFO";
  std::int64_t disk_reserve_mb = 64;
  GuestFlags guests;
  SocketFlags socket;
  std::string credential;
  std::string authenticatee = "crammd5";
  NamesFlags names;
  std::string node_file;
};

// What comes into sandboxes, and when it goes.
void add_sandbox_flags(Flags& flags, AgentFlags& given) {
  agent::Options& options = given.options;
  flags.text("replica_volume_group=NAME", &options.replica_volume_group,
             "LVM volume group for new copies of replicated volumes (default: files in WORK_DIR)");
  flags.text("frameworks_home=DIR", &options.frameworks_home,
             "base directory for relative URIs of tasks");
  flags.text("fetcher_cache_dir=DIR", &options.fetcher_cache_directory,
             "directory of the artifact cache (default: WORK_DIR/fetch)");
  flags.text("fetcher_cache_size=SIZE", &given.fetcher_cache_size,
             "maximum size of the artifact cache");
  flags.duration("fetcher_stall_timeout", &options.fetcher_stall_timeout,
                 "a download fails after stalling for this long");
  flags.duration("gc_delay", &options.sandboxes.gc_delay,
                 "how long the sandbox of a terminated executor is kept; less as the disk fills");
  flags.text("gc_disk_headroom=FRACTION", &given.gc_disk_headroom,
             "fraction of the disk to keep free, 0 to 1");
  flags.duration("disk_watch_interval", &options.sandboxes.disk_watch_interval,
                 "interval between checks for sandboxes to garbage-collect");
  flags.toggle("enforce_container_disk_quota", &options.enforce_disk_quota,
               "kill tasks that use more than their `disk`");
  flags.duration("container_disk_watch_interval", &options.disk_count_interval,
                 "interval between measurements of tasks' disk usage");
  flags.text("container_logger", &given.container_logger,
             "org_apache_mesos_LogrotateContainerLogger: rotate stdout and stderr");
  flags.text("modules=JSON", &given.modules,
             "JSON; the parameters of that logger, the estimator and the controller");
  flags.number("max_completed_executors_per_framework", &given.completed_executors_max,
               "number of completed executors that /state keeps for each framework");
}

void add_oversubscription_flags(Flags& flags, AgentFlags& given) {
  agent::Oversubscription& options = given.options.oversubscription;
  flags.text("resource_estimator", &given.resource_estimator,
             std::string(fixed_estimator) + ": also offer revocable resources");
  flags.toggle("revocable_cpu_low_priority", &options.cpu_low_priority,
               "run tasks with revocable CPUs at low priority");
  flags.text("qos_controller", &given.qos_controller,
             std::string(load_controller) + ": kill revocable tasks when the load is high");
  flags.duration("qos_correction_interval_min", &options.interval_min,
                 "minimum interval between load checks; at least one second is used");
  flags.without_meaning("oversubscribed_resources_interval",
                        "the revocable amount is fixed and reported to masters immediately");
}

void add_container_flags(Flags& flags, AgentFlags& given) {
  agent::Options& options = given.options;
  flags.text("isolation", &given.isolation,
             "auto, or a list of posix/cpu, posix/mem, cgroups/cpu, cgroups/mem");
  flags.text("launcher", &given.launcher, "posix: without cgroups");
  flags.text("containerizers", &given.containerizers,
             "mesos, docker: both are enabled if the machine supports them");
  flags.text("cgroups_hierarchy=DIR", &options.cgroups.hierarchy, "where cgroups are mounted");
  flags.text("cgroups_root", &options.cgroups.root, "parent cgroup of all containers");
  flags.toggle("cgroups_enable_cfs", &options.cgroups_enable_cfs,
               "enforce CPU limits with CFS quotas");
  flags.text("sandbox_directory=DIR", &options.sandbox_directory,
             "where the sandbox is mounted in a container");
  flags.text("docker_config", &given.docker_config,
             "config.json with credentials for registries: a path or the text itself");
  flags.text("docker_registry=HOST", &given.docker_registry,
             "registry for image names without a host");
  flags.text("seccomp_config_dir=DIR", &given.seccomp_config_dir,
             "seccomp profiles in Docker's format that tasks may name; read at startup");
  flags.text("container_network=CIDR", &given.container_network,
             "address range for containers with their own network");
  flags.duration("image_unused_max", &options.image_unused_max, "how long an unused image is kept");
}

void add_flags(Flags& flags, AgentFlags& given) {
  agent::Options& options = given.options;
  flags.environment_prefix("MESOS_");
  flags.text("master=URL", &options.master, "host:port, or zk://host:port,.../path");
  flags.text("work_dir=DIR", &options.work_dir,
             "directory for sandboxes and the journal; required");
  flags.text("resources", &options.resources,
             "\"cpus:2;mem:1024;disk:4096;ports:[31000-32000]\" or JSON; detected by default");
  flags.text("attributes", &options.attributes, "\"rack:r1;zone:a\"");
  flags.text("domain=JSON", &given.domain, "JSON: this machine's fault domain (region and zone)");
  flags.text("default_role=ROLE", &options.default_role, "role of resources that have none");
  flags.number("port", &given.port, "port to listen on; 0 picks a free one");
  flags.text("ip=IP", &options.ip, "address to listen on and to advertise; 0.0.0.0 is all");
  flags.text("advertise_ip=IP", &options.advertise_ip, "address to advertise instead of --ip");
  flags.number("advertise_port", &given.advertise_port, "port to advertise instead of --port");
  flags.text("hostname=HOST", &options.hostname,
             "hostname reported to frameworks (default: the machine's)");
  add_tls_flag(flags, &given.tls);
  add_plaintext_flag(flags, &given.allow_plaintext);
  add_audit_flags(flags, &given.audit);
  add_guest_flags_of_agent(flags, given.guests);
  flags.path("credential", &given.credential,
             "JSON file with the principal and secret for authenticating to masters");
  flags.toggle("authenticate_http_executors", &options.asks_executors,
               "require executors to authenticate with a token from the agent");
  flags.without_meaning("jwt_secret_key", "the agent generates its own key for executor tokens");
  flags.text("authenticatee", &given.authenticatee, "only crammd5 is supported");
  add_socket_flags(flags, given.socket);
  add_container_flags(flags, given);
  add_sandbox_flags(flags, given);
  add_oversubscription_flags(flags, given);
  flags.toggle("switch_user", &options.switch_user, "run tasks as their framework's user");
  flags.text("firewall_bypass=on|off", &given.remembered.firewall_bypass, firewall_bypass_help);
  flags.text("executor_environment_variables=JSON", &given.executor_environment_variables,
             "JSON object of environment variables for every executor");
  flags.duration("executor_registration_timeout", &options.executor_registration_timeout,
                 "how long an executor may take to subscribe");
  flags.duration("executor_reregistration_timeout", &options.executor_reregistration_timeout,
                 "how long an executor may take to resubscribe after an agent restart");
  flags.duration("executor_shutdown_grace_period", &options.executor_shutdown_grace_period,
                 "time between SHUTDOWN and SIGKILL");
  flags.duration("recovery_timeout", &options.recovery_timeout,
                 "how long executors wait for an unreachable agent");
  flags.duration("registration_backoff_factor", &options.registration_backoff_factor,
                 "initial backoff between registration attempts");
  flags.duration("zk_session_timeout", &options.zk_session_timeout,
                 "ZooKeeper session timeout for leader detection");
  flags.toggle("accept_new_lineage", &options.accept_new_lineage,
               "accept masters whose cluster state was created anew");
  flags.number("disk_reserve_mb", &given.disk_reserve_mb,
               "no new tasks are accepted when work_dir has less free space than this");
  add_names_flags(flags, &given.names);
  flags.path("node_file=FILE", &given.node_file, "set by `synod join`: follow the node controller");
  flags.text("log_file=FILE", &given.log_file, "log to this file instead of standard error");
  flags.text("logging_level=DEBUG|INFO|WARNING|ERROR", &given.logging_level,
             "the lowest level that is logged");
}

void add_flags_without_meaning(Flags& flags) {
  for (const char* name :
       {"runtime_dir", "launcher_dir", "hadoop_home", "docker", "docker_socket", "docker_store_dir",
        "docker_remove_delay", "docker_kill_orphans", "docker_stop_timeout", "docker_mesos_image",
        "image_providers", "image_provisioner_backend"}) {
    flags.without_meaning(name, "Hadoop URIs are not supported, and images need no Docker daemon");
  }
  for (const char* name : {"systemd_enable_support",
                           "cgroups_limit_swap",
                           "cgroups_destroy_timeout",
                           "cgroups_cpu_enable_pids_and_tids_count",
                           "hostname_lookup",
                           "http_command_executor",
                           "http_heartbeat_interval",
                           "strict",
                           "reconfiguration_policy",
                           "quiet",
                           "logbufsecs",
                           "log_dir",
                           "external_log_file",
                           "memory_profiling",
                           "agent_features",
                           "version",
                           "gc_non_executor_container_sandboxes",
                           "perf_duration",
                           "perf_events",
                           "perf_interval"}) {
    flags.without_meaning(name, "it has no effect");
  }
}

bool lists(const std::string& list, const std::string& item) {
  return ("," + list + ",").contains("," + item + ",");
}

std::string user_name() {
  const passwd* entry = ::getpwuid(::geteuid());
  return entry != nullptr ? entry->pw_name : "";
}

// libmesos.so, where a build or a package has put it: programs of Java look for it by a variable.
std::string library_beside(const std::string& program) {
  const std::filesystem::path folder = std::filesystem::path(program).parent_path();
  for (const auto& path : {folder / "libmesos.so", folder / "../lib/synod/libmesos.so"}) {
    std::error_code error;
    if (std::filesystem::is_regular_file(path, error)) {
      return path.lexically_normal().string();
    }
  }
  return "";
}

// "runc 1.1.5" by what the program says of itself; empty if there is none. Those of Debian lie
// where users other than root do not look.
std::string runtime_found(const std::string& name) {
  const std::string command =
      "PATH=\"$PATH:/usr/local/sbin:/usr/sbin:/sbin\" " + name + " --version 2>/dev/null";
  std::FILE* output = ::popen(command.c_str(), "re");
  if (output == nullptr) {
    return "";
  }
  char line[128] = "";
  const bool said = std::fgets(line, sizeof(line), output) != nullptr;
  ::pclose(output);
  const std::string text = said ? line : "";
  const std::string prefix = name + " version ";
  return text.starts_with(prefix)
             ? name + " " + text.substr(prefix.size(), text.find_first_of("+\n") - prefix.size())
             : "";
}

// Where runc and the programs that pull images lie, for whoever starts us.
constexpr char more_places[] = ":/usr/local/sbin:/usr/sbin:/sbin";

// Bits of the capabilities that a child of ours could have.
std::uint64_t capabilities_bounding() {
  std::ifstream status("/proc/self/status");
  for (std::string line; std::getline(status, line);) {
    if (const std::string name = "CapBnd:"; line.starts_with(name)) {
      return std::strtoull(line.c_str() + name.size(), nullptr, 16);
    }
  }
  return 0;
}

// Only a trial tells: root in a user namespace has the capability, and may not use it.
std::uint64_t fixed_open_files_limit() {
  rlimit own{};
  if (::getrlimit(RLIMIT_NOFILE, &own) != 0) {
    return UINT64_MAX;
  }
  const rlimit higher{own.rlim_cur, own.rlim_max + 1};
  const bool may_raise = ::setrlimit(RLIMIT_NOFILE, &higher) == 0;
  ::setrlimit(RLIMIT_NOFILE, &own);
  return may_raise ? UINT64_MAX : own.rlim_max;
}

// What is wrong; empty: nothing is.
std::string complete_images(AgentFlags& given) {
  agent::Options& options = given.options;
  options.own_environment = own_environment();
  options.own_environment["PATH"] += more_places;
  // systemd sets none, and credentials for registries are below it.
  if (const passwd* entry = ::getpwuid(::geteuid()); entry != nullptr) {
    options.own_environment.emplace("HOME", entry->pw_dir);
  }
  options.capabilities = capabilities_bounding();
  options.open_files_max = fixed_open_files_limit();
  options.docker_config = given.docker_config;
  if (!given.docker_config.empty() && given.docker_config.front() != '{') {
    std::ifstream file(given.docker_config);
    std::ostringstream text;
    text << file.rdbuf();
    if (!file.is_open() || text.str().empty()) {
      return "--docker_config: cannot read " + given.docker_config;
    }
    options.docker_config = text.str();
    // A pipe can be read only once.
    if (std::error_code error; std::filesystem::is_regular_file(given.docker_config, error)) {
      options.docker_config_file = std::filesystem::absolute(given.docker_config, error);
    }
  }
  if (!given.seccomp_config_dir.empty()) {
    auto profiles = read_seccomp_profiles(given.seccomp_config_dir);
    if (!profiles) {
      return "--seccomp_config_dir: " + profiles.error().message;
    }
    options.seccomp_profiles = std::move(*profiles);
  }
  const auto prefix = containerizer::network_prefix(given.container_network);
  if (!prefix) {
    return "--container_network: " + prefix.error().message;
  }
  options.network_prefix = *prefix;
  std::string registry = given.docker_registry;
  for (const std::string scheme : {"https://", "http://"}) {
    registry = registry.starts_with(scheme) ? registry.substr(scheme.size()) : registry;
  }
  while (registry.ends_with('/')) {
    registry.pop_back();
  }
  if (registry.contains('/') || given.docker_registry.starts_with('/')) {
    return "--docker_registry is HOST[:PORT]; refer to an image archive by its path, /DIR/FILE.tar";
  }
  if (!registry.empty() && registry != "registry-1.docker.io") {
    options.default_registry = registry;
  }
  return "";
}

// What is wrong; empty: nothing is.
std::string complete_fetcher(AgentFlags& given) {
  agent::Options& options = given.options;
  const auto size = parse_mebibytes(given.fetcher_cache_size);
  if (!size) {
    return "--fetcher_cache_size: " + size.error().message;
  }
  options.fetcher_cache_bytes = static_cast<std::uint64_t>(*size * (1 << 20));
  if (!options.fetcher_cache_directory.empty()) {
    // Several agents may be told the same directory, and each clears its own at its start.
    std::string own = options.work_dir.substr(1);
    std::replace(own.begin(), own.end(), '/', '_');
    options.fetcher_cache_directory = absolute_path(options.fetcher_cache_directory) + "/" + own;
  }
  return "";
}

// What is wrong; empty: nothing is.
std::string complete_housekeeping(AgentFlags& given) {
  agent::Options& options = given.options;
  char* rest = nullptr;
  options.sandboxes.gc_disk_headroom = std::strtod(given.gc_disk_headroom.c_str(), &rest);
  const bool is_part =
      options.sandboxes.gc_disk_headroom >= 0 && options.sandboxes.gc_disk_headroom <= 1;
  if (given.gc_disk_headroom.empty() || *rest != '\0' || !is_part) {
    return "--gc_disk_headroom must be between 0 and 1";
  }
  if (given.completed_executors_max < 0) {
    return "--max_completed_executors_per_framework cannot be negative";
  }
  options.completed_executors_max = static_cast<std::size_t>(given.completed_executors_max);
  auto rotation = rotation_from(given.container_logger, given.modules);
  if (!rotation) {
    return rotation.error().message;
  }
  options.rotation = std::move(*rotation);
  const Status lent = read_oversubscription(given.resource_estimator, given.qos_controller,
                                            given.modules, options.oversubscription);
  return lent ? "" : lent.error().message;
}

Status complete_guests(const Flags& flags, AgentFlags& given) {
  if (given.authenticatee != "crammd5") {
    return Error{ErrorCode::invalid_argument, "--authenticatee must be crammd5; the module \"" +
                                                  given.authenticatee + "\" cannot be loaded"};
  }
  SYNOD_TRY_ASSIGN(given.options.guests, agent_guests_from(given.guests, flags.given()));
  if (!given.credential.empty()) {
    SYNOD_TRY_ASSIGN(given.options.credential, read_credential(given.credential));
  }
  return {};
}

// Of executors.
std::string complete_environment(const std::map<std::string, std::string>& own, AgentFlags& given) {
  agent::Options& options = given.options;
  // `synod down` finds what a cluster left behind by this one.
  if (const auto it = own.find("SYNOD_CLUSTER"); it != own.end()) {
    options.executor_environment["SYNOD_CLUSTER"] = it->second;
  }
  // Containers' users must reach what the agent makes for them. Plain tasks get the umask back.
  if (const mode_t inherited = ::umask(022); inherited != 022) {
    options.executor_environment["SYNOD_UMASK"] = std::to_string(inherited);
  }
  if (given.executor_environment_variables.empty()) {
    return "";
  }
  const auto json = json::parse(given.executor_environment_variables);
  if (!json || !json->is_object()) {
    return "--executor_environment_variables is not a JSON object";
  }
  for (const auto& [name, value] : json->members()) {
    options.executor_environment[name] = std::string(value.as_string());
  }
  return "";
}

// What flags say that is not said by a value of their own. False after telling what is wrong.
bool complete(const Flags& flags, AgentFlags& given) {
  agent::Options& options = given.options;
  const auto wrong = [&flags](const std::string& what) {
    stdio::println(stderr, "synod agent: {}", flags.as_given(what));
    return false;
  };
  if (options.master.empty()) {
    return wrong("--master is required, such as --master=zk://127.0.0.1:2181/mesos");
  }
  if (options.work_dir.empty()) {
    return wrong("--work_dir is required, such as --work_dir=/var/lib/mesos");
  }
  if (given.port < 0 || given.port > 65535) {
    return wrong("--port must be between 0 and 65535");
  }
  if (given.advertise_port < 0 || given.advertise_port > 65535) {
    return wrong("--advertise_port must be between 0 and 65535");
  }
  if (const Status read = read_domain(given.domain, &options.region, &options.zone); !read) {
    return wrong(read.error().message);
  }
  options.work_dir = absolute_path(options.work_dir);
  options.port = static_cast<std::uint16_t>(given.port);
  options.advertise_port = static_cast<std::uint16_t>(given.advertise_port);
  options.disk_reserve_bytes = static_cast<std::uint64_t>(given.disk_reserve_mb) << 20;
  options.journal_room_bytes = 4 << 20;
  const bool automatic = given.isolation == "auto";
  const bool all = lists(given.isolation, "cgroups/all");
  options.cgroups.cpu = automatic || all || lists(given.isolation, "cgroups/cpu");
  options.cgroups.memory = automatic || all || lists(given.isolation, "cgroups/mem");
  options.is_root = ::geteuid() == 0;
  if (given.launcher == "posix" || !options.is_root) {
    options.cgroups.cpu = options.cgroups.memory = false;
  }
  options.own_user = user_name();
  options.program = own_path();
  options.version = SYNOD_VERSION;
  options.secrets_directory = folder_in_memory(options.work_dir, options.is_root);
  options.make_key = []() -> Result<agent::Options::KeyPair> {
    SYNOD_TRY_ASSIGN(machine::KeyPair made, machine::make_key());
    return agent::Options::KeyPair{std::move(made.key), std::move(made.public_key)};
  };
  options.runtime = runtime_found("runc");
  if (options.runtime.empty()) {
    options.runtime = runtime_found("crun");
  }
  const auto environment = own_environment();
  auto tls = member_tls(given.tls, environment);
  if (!tls) {
    return wrong(tls.error().message);
  }
  options.tls = std::move(*tls);
  for (const Status& part :
       {check_plaintext(options.ip, options.tls, given.allow_plaintext),
        complete_guests(flags, given), complete_socket(given.socket, options)}) {
    if (!part) {
      return wrong(part.error().message);
    }
  }
  options.audit = audit_options(given.audit, options.work_dir);
  options.java_library = library_beside(options.program);
  for (const std::string& problem :
       {complete_environment(environment, given), complete_images(given), complete_fetcher(given),
        complete_housekeeping(given)}) {
    if (!problem.empty()) {
      return wrong(problem);
    }
  }
  return true;
}

int serve(const AgentFlags& given) {
  machine::Machine machine({given.log_file, log_level_of(given.logging_level)});
  ports::Lane& lane = machine.start_lane("agent");
  ports::Lane& journal_lane = machine.start_lane("agent-journal");
  ports::Lane& files_lane = machine.start_lane("agent-files");
  std::unique_ptr<agent::Node> node;
  int code = exit_success;
  bool has_listened = false;
  bool has_ended_tasks = false;
  const auto ended = [&](const Status& why) {
    has_ended_tasks = why.has_value();
    if (!why) {
      machine.log().error("agent", "{}", to_string(why.error()));
      stdio::println(stderr, "synod agent: {}", why.error().message);
      code = exit_failed;
    }
    machine.stop();
  };
  machine.on_signal(SIGUSR1, [&] {
    if (!lane.try_post([&] { node->stop("requested by SIGUSR1"); })) {
      machine.stop();
    }
  });
  machine.on_signal(SIGUSR2, [&] { lane.post([&] { node->stop_with_machine(); }); });
  agent::Options options = given.options;
  if (const Status prepared = prepare_work_dir(machine.disk(), given.remembered, &options);
      !prepared) {
    stdio::println(stderr, "synod agent: {}", prepared.error().message);
    return exit_usage;
  }
  follow_credentials(given.guests, machine.log(), &options.guests);
  if (const auto connect = zkclient::parse_connect_string(options.master); connect) {
    options.coordinators = keep_coordinators(machine.main_lane(), options.work_dir, *connect);
  }
  const machine::ServerPorts announced("agent", {{options.ip, options.port}});
  NamesFlags names_flags = given.names;
  names_flags.tls = given.tls;
  names_flags.logging_level = given.logging_level;
  auto names = AgentNames::make(machine, names_flags, &options);
  if (!names) {
    stdio::println(stderr, "synod agent: {}", names.error().message);
    return exit_usage;
  }
  if (!given.node_file.empty()) {
    options.keeps_identity = true;
    add_probe_route(machine.network(), &options);
  }
  const NodeUpkeep upkeep(machine, &options, given.node_file);
  machine.call(lane, [&] {
    node = std::make_unique<agent::Node>(
        options,
        agent::NodePorts{lane, journal_lane, files_lane, machine.network(), machine.disk(),
                         machine.processes(), machine.host()},
        agent::NodeHandler{[&](const ports::Address&) { has_listened = true; }, ended});
    if (const Status started = node->start(); !started) {
      ended(started);
    }
  });
  machine.run();
  // Tasks go on: they wait for the next agent on this work_dir.
  machine.call(lane, [&] { node.reset(); });
  const bool has_failed_to_start = code != exit_success && !has_listened;
  if (*names != nullptr &&
      (has_ended_tasks || (has_failed_to_start && !(*names)->found_one_running()))) {
    (*names)->stop_dataplane();
  }
  machine.call(files_lane, [] {});
  machine.call(journal_lane, [] {});
  return code;
}

}  // namespace

int agent_main(const std::vector<std::string>& arguments) {
  AgentFlags given;
  Flags flags("agent");
  add_flags(flags, given);
  add_unsupported_flags(MesosServer::agent, flags);
  add_flags_without_meaning(flags);
  if (const auto code = flags.parse(arguments)) {
    return *code;
  }
  if (!check_unsupported_flags(MesosServer::agent, flags)) {
    return exit_usage;
  }
  given.remembered.chooses_container_network = !flags.given().contains("container_network");
  given.remembered.overlay = given.names.overlay;
  return complete(flags, given) ? serve(given) : exit_usage;
}

}  // namespace synod::cli
