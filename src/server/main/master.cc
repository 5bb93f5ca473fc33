// `synod master`: one master, with the flags of mesos-master.
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <set>

#include "orchestration/master/node.h"
#include "orchestration/mesos/internal.h"
#include "orchestration/resources/quantities.h"
#include "orchestration/resources/text.h"
#include "platform/base/text/strings.h"
#include "platform/machine/crypto/signatures.h"
#include "platform/machine/machine.h"
#include "platform/machine/server_ports.h"
#include "platform/machine/stream.h"
#include "server/config/build_info.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/coordinators_file.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/installed.h"
#include "server/config/member_tls.h"
#include "server/config/mesos/unsupported_flags.h"
#include "server/config/secret_file.h"
#include "server/config/secrets_key.h"
#include "server/config/timeout_file.h"
#include "server/main/app_certificates.h"
#include "server/main/audit_file.h"
#include "server/main/domain.h"
#include "server/main/guest_flags.h"
#include "server/main/page.h"
#include "server/main/recovery_fence.h"
#include "server/node/backup_route.h"
#include "server/node/machine_routes.h"
#include "server/session/session.h"

namespace synod::cli {

namespace {

struct MasterFlags {
  std::string names;  // kept with the flags as given, where the page finds it
  std::string zk;
  std::string work_dir;
  std::string ip = "127.0.0.1";
  std::int64_t port = 5050;
  std::string hostname;
  std::string advertise_ip;
  std::int64_t advertise_port = 0;
  std::string log_dir;
  std::string logging_level = "INFO";
  std::string roles;
  std::string weights;
  std::string min_allocatable = "cpus:0.01|mem:32";
  std::string fair_sharing_excluded;
  std::string allocation_mode = "incremental";
  std::string join_token_file;
  std::string domain;
  std::string secrets_key;
  std::string task_uids = "70000-79999";
  AuditFlags audit;
  std::string tls;
  bool allow_plaintext = false;
  Duration offer_timeout;
  std::int64_t agent_ping_timeouts_max = 5;
  std::int64_t completed_frameworks_max = 50;
  std::int64_t completed_tasks_max = 1000;
  std::int64_t registry_max_agent_count = 102'400;
  bool no_sentinel = false;
  GuestFlags guests;
  master::Options options;
};

void declare(Flags& flags, MasterFlags& out) {
  master::Options& options = out.options;
  flags.text("zk=URL", &out.zk, "zk://[user:password@]host:port,.../path of the election");
  flags.text("work_dir=DIR", &out.work_dir,
             "directory that caches the list of coordinators; it holds no required state");
  flags.text("ip=IP", &out.ip, "address to listen on; 0.0.0.0 is all");
  flags.number("port", &out.port, "port to listen on");
  flags.text("hostname=HOST", &out.hostname, "name to advertise; the address if empty");
  flags.text("advertise_ip=IP", &out.advertise_ip, "address to advertise instead of --ip");
  flags.number("advertise_port", &out.advertise_port, "port to advertise instead of --port");
  add_tls_flag(flags, &out.tls);
  add_plaintext_flag(flags, &out.allow_plaintext);
  flags.text("local", &options.local,
             "for a new cluster, which local users have full access besides root and the master's "
             "user: owner (none), everyone, or a Unix group");
  add_guest_flags_of_master(flags, out.guests);
  flags.text("cluster", &options.cluster, "display name of the cluster");
  flags.text("names", &out.names,
             "display names of servers in the web console: m1=host:port,c1=host:port. Those named "
             "m1, s1 and so on are reported as missing while they are down");
  flags.text("log_dir=DIR", &out.log_dir, "directory of the log file (default: standard error)");
  flags.text("logging_level=DEBUG|INFO|WARNING|ERROR", &out.logging_level,
             "the lowest level that is logged");
  flags.duration("zk_session_timeout", &options.zk_session_timeout,
                 "another master takes over when the leader is unresponsive for this long; grows "
                 "while machines are slow");
  flags.duration("allocation_interval", &options.allocator.allocation_interval,
                 "how long a declined agent is not offered to that framework again");
  flags.text("allocation_mode=incremental|interval", &out.allocation_mode,
             "incremental, or interval as Mesos does it");
  flags.text("min_allocatable_resources", &out.min_allocatable,
             "minimum resources of an offer; alternatives separated by '|'");
  flags.text("fair_sharing_excluded_resource_names", &out.fair_sharing_excluded,
             "comma-separated resource names that do not count in fair sharing");
  flags.toggle("filter_gpu_resources", &options.allocator.filter_gpu_resources,
               "offer agents with GPUs to GPU-aware frameworks only");
  flags.duration("offer_timeout", &out.offer_timeout, "rescind unused offers; 0 is never");
  flags.duration("agent_ping_timeout", &options.agent_ping_timeout,
                 "interval between agent pings; 15secs if only --max_agent_ping_timeouts is given");
  flags.number("max_agent_ping_timeouts", &out.agent_ping_timeouts_max,
               "missed pings before an agent is marked unreachable");
  flags.duration("agent_reregister_timeout", &options.agent_reregister_timeout,
                 "time for agents and frameworks to reregister after a master failover; 10mins for "
                 "frameworks if it is not given");
  flags.duration("registry_store_timeout", &options.registry_store_timeout,
                 "the master exits if a write of the cluster state takes longer");
  flags.duration("registry_max_agent_age", &options.registry_max_agent_age,
                 "how long records of unreachable and gone agents are kept");
  flags.number("registry_max_agent_count", &out.registry_max_agent_count,
               "maximum number of records of unreachable agents, and of gone ones");
  flags.duration("registry_gc_interval", &options.registry_gc_interval,
                 "interval between garbage collections of these records");
  flags.text("domain=JSON", &out.domain, "JSON: this machine's fault domain (region and zone)");
  flags.text("roles=ROLE,...", &out.roles, "comma-separated allowlist of roles; empty allows all");
  flags.text("weights=ROLE=WEIGHT,...", &out.weights, "role=weight,... of a new cluster");
  flags.toggle("root_submissions", &options.root_submissions, "allow user root");
  flags.text("task_uids", &out.task_uids,
             "with access control on: the range of UIDs assigned to namespaces for their tasks");
  flags.number("max_completed_frameworks", &out.completed_frameworks_max, "remembered");
  flags.number("max_completed_tasks_per_framework", &out.completed_tasks_max, "remembered");
  add_audit_flags(flags, &out.audit);
  flags.text("secrets_key=FILE", &out.secrets_key,
             "file with the encryption key for secrets; the same on every master");
  flags.text("join_token_file=FILE", &out.join_token_file,
             "obsolete, since no agent can present this token; use --authenticate_agents");
  flags.toggle(
      "no_sentinel", &out.no_sentinel,
      "do not start the sentinel; failover after a crash then waits for the session timeout");
}

void declare_without_meaning(Flags& flags) {
  const char* registry = "the cluster state is stored in the coordination service given by --zk";
  for (const char* name : {"quorum", "registry", "registry_fetch_timeout", "log_auto_initialize"}) {
    flags.without_meaning(name, registry);
  }
  const char* later = "not supported";
  for (const char* name :
       {"allocator_recovery_timeout", "allocator_agent_recovery_factor",
        "max_unreachable_tasks_per_framework", "max_operator_event_stream_subscribers",
        "publish_per_framework_metrics", "rate_limits", "webui_dir", "external_log_file"}) {
    flags.without_meaning(name, later);
  }
  const char* built_in = "only the built-in one is supported";
  for (const char* name : {"hostname_lookup", "logbufsecs", "quiet"}) {
    flags.without_meaning(name, built_in);
  }
}

Result<std::string> content_of(const std::string& path) {
  SYNOD_TRY_ASSIGN(std::string text, read_content(path));
  while (!text.empty() && (text.back() == '\n' || text.back() == '\r')) {
    text.pop_back();
  }
  return text;
}

Status read_zk(const MasterFlags& flags, master::Options& options) {
  constexpr std::string_view file = "file://";
  std::string text = flags.zk;
  if (text.compare(0, file.size(), file) == 0) {
    SYNOD_TRY_ASSIGN(text, content_of(text.substr(file.size())));
  }
  if (text.empty()) {
    return Error{ErrorCode::invalid_argument,
                 "--zk is required, such as --zk=zk://127.0.0.1:2181/mesos"};
  }
  auto connect = zkclient::parse_connect_string(text);
  if (!connect) {
    return with_context("--zk", connect.error());
  }
  options.zk = *std::move(connect);
  SYNOD_TRY(take_login(&options.zk));
  if (options.zk.path.empty()) {
    return Error{ErrorCode::invalid_argument, "--zk must end with a path, such as /mesos"};
  }
  return {};
}

Status read_allocation(const MasterFlags& flags, master::Options& options) {
  if (flags.allocation_mode != "incremental" && flags.allocation_mode != "interval") {
    return Error{ErrorCode::invalid_argument, "--allocation_mode must be incremental or interval"};
  }
  options.allocator.mode = flags.allocation_mode == "interval" ? allocator::Mode::interval
                                                               : allocator::Mode::incremental;
  options.allocator.min_allocatable.clear();
  for (const std::string& least : text::to_strings(text::fields(flags.min_allocatable, "|"))) {
    auto quantities = resources::parse_quantities(least);
    if (!quantities) {
      return with_context("--min_allocatable_resources", quantities.error());
    }
    options.allocator.min_allocatable.push_back(*std::move(quantities));
  }
  for (const std::string& name : text::to_strings(text::fields(flags.fair_sharing_excluded, ","))) {
    options.allocator.fair_sharing_excluded.insert(name);
  }
  return {};
}

Status read_roles(const MasterFlags& flags, master::Options& options) {
  SYNOD_TRY_ASSIGN(options.task_users, rights::user_range_from(flags.task_uids));
  for (const std::string& role : text::to_strings(text::fields(flags.roles, ","))) {
    options.roles.insert(role);
  }
  for (const std::string& pair : text::to_strings(text::fields(flags.weights, ","))) {
    const std::size_t cut = pair.find('=');
    const auto weight =
        resources::parse_milli(cut == std::string::npos ? std::string() : pair.substr(cut + 1));
    if (!weight || *weight <= 0) {
      return Error{ErrorCode::invalid_argument, "--weights: '" + pair + "' is not role=weight"};
    }
    options.weights[pair.substr(0, cut)] = *weight;
  }
  return {};
}

Status read_rest(const MasterFlags& flags, master::Options& options) {
  constexpr std::int64_t port_max = 65535;
  if (flags.port < 0 || flags.port > port_max) {
    return Error{ErrorCode::invalid_argument, "--port must be between 0 and 65535"};
  }
  if (flags.advertise_port < 0 || flags.advertise_port > port_max) {
    return Error{ErrorCode::invalid_argument, "--advertise_port must be between 0 and 65535"};
  }
  if (options.local.empty()) {
    return Error{ErrorCode::invalid_argument, "--local must be owner, everyone or a Unix group"};
  }
  options.listen = {flags.ip, static_cast<std::uint16_t>(flags.port)};
  options.hostname = flags.hostname;
  options.advertise_ip = flags.advertise_ip;
  options.advertise_port = static_cast<std::uint16_t>(flags.advertise_port);
  if (flags.offer_timeout > Duration()) {
    options.offer_timeout = flags.offer_timeout;
  }
  if (flags.agent_ping_timeouts_max < 1 || flags.completed_frameworks_max < 0 ||
      flags.completed_tasks_max < 0 || flags.registry_max_agent_count < 0) {
    return Error{ErrorCode::invalid_argument, "--max_... must not be negative"};
  }
  options.agent_ping_timeouts_max = static_cast<std::uint32_t>(flags.agent_ping_timeouts_max);
  options.completed_frameworks_max = static_cast<std::size_t>(flags.completed_frameworks_max);
  options.completed_tasks_per_framework_max = static_cast<std::size_t>(flags.completed_tasks_max);
  options.registry_max_agent_count = static_cast<std::size_t>(flags.registry_max_agent_count);
  options.audit = audit_options(flags.audit, flags.work_dir);
  if (!flags.secrets_key.empty()) {
    const auto keys = read_secrets_key(flags.secrets_key);
    if (!keys && keys.error().code != ErrorCode::not_found) {
      return with_context("--secrets_key", keys.error());
    }
    if (!keys) {  // what has nothing to do with secrets goes on without it
      stdio::println(stderr, "synod master: secrets are unavailable until {} exists",
                     flags.secrets_key);
    }
    options.secret_keys = [path = flags.secrets_key] { return read_secrets_key(path); };
    options.certify_app = certifier(options.secret_keys);
  }
  if (!flags.join_token_file.empty()) {
    stdio::println(
        stderr,
        "synod master: warning: --join_token_file locks out every agent, since none can present "
        "that token; use --authenticate_agents");
    SYNOD_TRY_ASSIGN(options.join_token, content_of(flags.join_token_file));
  }
  return {};
}

// Whoever sets one of Mesos' flags gets what it means in Mesos: each agent is judged by its own
// silence alone, and what is not given is as there.
void read_patience(const std::map<std::string, std::string>& given, master::Options& options) {
  const bool silence =
      given.contains("agent_ping_timeout") || given.contains("max_agent_ping_timeouts");
  if (silence) {
    options.outage_patience = Duration();
  }
  if (silence && !given.contains("agent_ping_timeout")) {
    options.agent_ping_timeout = Duration::seconds(15);
  }
  if (given.contains("agent_reregister_timeout")) {
    options.reregister_outage_patience = Duration();
    options.framework_reregister_timeout = options.agent_reregister_timeout;
  }
}

Status finish(const std::map<std::string, std::string>& given, MasterFlags& flags) {
  master::Options& options = flags.options;
  read_patience(given, options);
  SYNOD_TRY(read_zk(flags, options));
  SYNOD_TRY(read_allocation(flags, options));
  SYNOD_TRY(read_roles(flags, options));
  SYNOD_TRY(read_domain(flags.domain, &options.region, &options.zone));
  SYNOD_TRY_ASSIGN(options.tls, member_tls(flags.tls, own_environment()));
  SYNOD_TRY(check_plaintext(flags.ip, options.tls, flags.allow_plaintext));
  SYNOD_TRY(read_rest(flags, options));  // creates the work directory
  SYNOD_TRY_ASSIGN(options.guests, guests_from(flags.guests, given));
  options.guests.agents_path = mesos::agent_path;
  for (const auto& [name, value] : given) {
    options.flags[name] = zkclient::without_password(value);
  }
  options.assets["/"] = {"text/html; charset=utf-8", page()};
  options.assets["/terminal"] = {"text/html; charset=utf-8", terminal_page(), true};
  if (!flags.no_sentinel) {
    options.sentinel_command = {own_path(), "sentinel"};
    if (!flags.log_dir.empty()) {
      options.sentinel_command.push_back("--log=" + flags.log_dir + "/synod-sentinel.log");
    }
    // By this `synod down` knows what belongs to a cluster.
    if (const char* cluster = std::getenv("SYNOD_CLUSTER")) {
      options.sentinel_environment["SYNOD_CLUSTER"] = cluster;
    }
  }
  return {};
}

// Where nobody says where to listen, only this machine reaches the master. So the coordination
// service has to be here as well: others that use it would follow a leader whom they never find.
Status check_reach(machine::Machine& machine, const std::map<std::string, std::string>& given,
                   const master::Options& options) {
  if (given.contains("ip") || !options.advertise_ip.empty()) {
    return {};
  }
  std::set<std::string> here = {"localhost", machine.host().name()};
  for (const ports::Address& address : machine.network().local_addresses()) {
    here.insert(address.host);
  }
  for (const ports::HostPort& server : options.zk.servers) {
    if (!here.contains(server.host) && !ports::is_loopback({server.host, 0})) {
      return Error{ErrorCode::invalid_argument,
                   "it would listen on 127.0.0.1 and be unreachable for other machines, since " +
                       server.host +
                       " is a different machine: pass --ip=0.0.0.0, or --ip=127.0.0.1 if all "
                       "agents are on this machine"};
    }
  }
  return {};
}

// What was known last, for pages that open while nobody leads. The owner alone reads it: it tells
// of all apps.
void remember_in(const std::string& work_dir, master::Options* options) {
  if (work_dir.empty()) {
    return;
  }
  const std::string path = work_dir + "/last-known.json";
  std::ifstream file(path, std::ios::binary);
  options->kept_rows.assign(std::istreambuf_iterator<char>(file), {});
  options->keep_rows = [path](const std::string& rows) {
    const std::string fresh = path + ".new";
    std::error_code error;
    std::ofstream to(fresh, std::ios::binary | std::ios::trunc);
    std::filesystem::permissions(
        fresh, std::filesystem::perms::owner_read | std::filesystem::perms::owner_write, error);
    to << rows;
    to.close();
    if (to && !error) {
      std::filesystem::rename(fresh, path, error);
    }
    if (!to || error) {
      std::filesystem::remove(fresh, error);
    }
  };
}

// Runs until a signal, or until the master may lead no more.
int serve(machine::Machine& machine, master::Options options) {
  // A framework on a lost machine would stay subscribed, and collect all offers.
  machine::end_streams_to_silent_peers();
  constexpr std::int64_t cpus_for_two_lanes_milli = 3000;
  const machine::ServerPorts announced("master", {options.listen});
  ports::Lane& controller = machine.start_lane("master");
  ports::Lane& api_server = machine.host().cpus_milli() >= cpus_for_two_lanes_milli
                                ? machine.start_lane("master-http")
                                : controller;
  ports::Lane& readers = machine.start_lane("master-readers", machine::Urgency::background);
  int code = exit_success;
  std::unique_ptr<master::Node> node;
  master::NodeHandlers handlers;
  handlers.listening = [&machine](const ports::Address& at) {
    machine.log().info("master", "serving at {}", ports::to_string(at));
  };
  handlers.fatal = [&machine, &code](const std::string& why) {
    machine.log().error("master", "{}", why);
    code = exit_failed;
    machine.stop();
  };
  options.passwords = &machine.start_lane("passwords");
  options.signatures = machine::make_signatures;
  machine.call(controller, [&] {
    node = std::make_unique<master::Node>(
        master::NodePorts{controller, api_server, machine.network(), machine.processes(), &readers},
        std::move(options), std::move(handlers));
    node->start();
  });
  if (machine.run() != 0) {
    machine.call(controller, [&] { node->stop([&machine] { machine.stop(); }); });
    machine.run();
  }
  machine.call(controller, [&] { node.reset(); });
  return code;
}

}  // namespace

int master_main(const std::vector<std::string>& arguments) {
  MasterFlags parsed;
  Flags flags("master");
  declare(flags, parsed);
  add_unsupported_flags(MesosServer::master, flags);
  declare_without_meaning(flags);
  flags.environment_prefix("MESOS_");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (!check_unsupported_flags(MesosServer::master, flags)) {
    return exit_usage;
  }
  const Status finished = finish(flags.given(), parsed);
  if (!finished) {
    stdio::println(stderr, "synod master: {}", flags.as_given(finished.error().message));
    return exit_usage;
  }
  machine::MachineOptions options;
  options.log_path = parsed.log_dir.empty() ? "" : parsed.log_dir + "/synod-master.log";
  options.log_level = log_level_of(parsed.logging_level);
  options.watches_steps = true;
  machine::Machine machine(options);
  if (const Status reach = check_reach(machine, flags.given(), parsed.options); !reach) {
    stdio::println(stderr, "synod master: {}", reach.error().message);
    return exit_usage;
  }
  follow_credentials(parsed.guests, machine.log(), &parsed.options.guests);
  parsed.options.zk.roster =
      keep_coordinators(machine.main_lane(), parsed.work_dir, parsed.options.zk);
  const auto timeout = resume_session_timeout(parsed.work_dir, parsed.options.zk_session_timeout,
                                              machine.main_lane().wall());
  parsed.options.adaptive_timeout = timeout;
  remember_in(parsed.work_dir, &parsed.options);
  if (!parsed.work_dir.empty()) {
    std::error_code error;  // the master says so if it cannot listen there
    std::filesystem::create_directories(parsed.work_dir, error);
    parsed.options.own_socket = absolute_path(parsed.work_dir) + "/" + own_socket_name;
  }
  parsed.options.built_at = WallTime{build_info().built_at_s * 1000};
  parsed.options.host = &machine.host();
  add_node_controller(machine.network(), &parsed.options);
  add_backup_route(machine.processes(), parsed.secrets_key, &parsed.options);
  add_recovery_route(machine.disk(), parsed.work_dir, &parsed.options);
  const int code = serve(machine, std::move(parsed.options));
  if (code != exit_success) {
    save_session_timeout(parsed.work_dir, *timeout, machine.main_lane().wall());
  }
  return code;
}

}  // namespace synod::cli
