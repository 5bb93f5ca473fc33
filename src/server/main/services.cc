// `synod services`: the built-in service scheduler.
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "coordination/coordinator/zookeeper/authentication.h"
#include "network/names/dns_server.h"
#include "orchestration/services/node.h"
#include "platform/machine/crypto/authority.h"
#include "platform/machine/datagrams.h"
#include "platform/machine/machine.h"
#include "platform/machine/server_ports.h"
#include "server/acme/certificate_tools.h"
#include "server/config/commands.h"
#include "server/config/coordinators_file.h"
#include "server/config/flags.h"
#include "server/config/member_tls.h"
#include "server/config/secret_file.h"
#include "server/config/secrets_key.h"
#include "server/config/timeout_file.h"
#include "server/main/audit_file.h"
#include "server/main/guest_flags.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

// Nothing renews them, and the CA's key is not kept.
Result<std::string> make_peer_pem() {
  constexpr int days = 30 * 365;
  SYNOD_TRY_ASSIGN(const machine::Identity authority,
                   machine::make_authority({.name = "Synod ensemble", .days = days}));
  SYNOD_TRY_ASSIGN(
      const machine::Identity member,
      machine::make_certificate(authority, {.name = "member", .hosts = {"member"}, .days = days}));
  return member.certificate + member.key + authority.certificate;
}

// Of the tzdata package.
std::optional<Bytes> read_zone(const std::string& name) {
  const std::filesystem::path path = "/usr/share/zoneinfo/" + name;
  std::error_code none;
  std::ifstream file(path, std::ios::binary);
  if (!std::filesystem::is_regular_file(path, none) || !file) {
    return std::nullopt;
  }
  return Bytes(std::istreambuf_iterator<char>(file), {});
}

// What Marathon's flags say of callers.
struct MarathonFlags {
  std::string credentials;  // NAME:PASSWORD
  std::string realm = "Mesosphere";
  std::string plugin_dir;
  std::string plugin_conf;
};

void add_marathon_flags(Flags& flags, MarathonFlags& out) {
  flags.text(
      "http_credentials", &out.credentials,
      "NAME:PASSWORD that all clients must present; file:///PATH keeps it out of the process list");
  flags.text("http_realm", &out.realm, "realm for HTTP basic authentication");
  flags.text("plugin_dir", &out.plugin_dir, "rejected: use access control instead of plugins");
  flags.text("plugin_conf", &out.plugin_conf, "rejected: use access control instead of plugins");
}

Result<http::Guests> marathon_guests_from(const MarathonFlags& given) {
  if (!given.plugin_dir.empty() || !given.plugin_conf.empty()) {
    return Error{ErrorCode::invalid_argument,
                 std::string(given.plugin_dir.empty() ? "--plugin_conf" : "--plugin_dir") +
                     ": Marathon's plugins are Java classes and are not supported. Use access "
                     "control: for View `synod acl grant NAME read /PATH`, for Create, Update, "
                     "Delete and Kill `synod acl grant NAME change /PATH`"};
  }
  http::Guests guests;
  if (given.credentials.empty()) {
    return guests;
  }
  auto read = access::Credentials::from_pair(given.credentials);
  if (!read) {
    return with_context("--http_credentials", read.error());
  }
  guests.credentials = [held = std::make_shared<const access::Credentials>(*std::move(read))] {
    return held;
  };
  guests.readonly = guests.readwrite = true;
  guests.realms = given.realm;
  guests.is_one_realm = true;
  guests.own_everything = true;
  return guests;
}

// nullptr: it is not wanted.
std::unique_ptr<names::DnsServer> dns_of(machine::Machine& machine,
                                         ports::DatagramNetwork& datagrams, services::Node& node,
                                         const std::string& ip, std::uint16_t port) {
  std::vector<names::DnsPlace> places;
  for (const std::string& host : names::hosts_of(machine.network(), ip)) {
    places.push_back({{host, port}});
  }
  return port == 0 ? nullptr
                   : std::make_unique<names::DnsServer>(machine.main_lane(), machine.network(),
                                                        datagrams, node.directory(), places);
}

struct SchedulerPaths {
  std::string work_dir;
  std::string secrets_key;
};

void add_path_flags(Flags& flags, SchedulerPaths& out) {
  flags.text("work_dir=DIR", &out.work_dir,
             "directory that caches the list of coordinators; it holds no required state");
  flags.text("secrets_key=FILE", &out.secrets_key,
             "the masters' key, for the ingress's certificates (default: secrets.key beside "
             "--work_dir)");
}

int serve(services::NodeOptions options, const SchedulerPaths& paths, std::uint16_t dns_port) {
  const std::string& work_dir = paths.work_dir;
  const machine::ServerPorts announced("scheduler",
                                       {options.listen, {options.listen.host, dns_port}});
  machine::MachineOptions with;
  with.watches_steps = true;
  machine::Machine machine(with);
  options.new_clusters_rebalance = true;
  options.lists_volumes = true;
  options.passwords = &machine.start_lane("passwords");
  options.plans = &machine.start_lane("plans");
  options.zk.roster = keep_coordinators(machine.start_lane("files"), work_dir, options.zk);
  options.adaptive_timeout =
      resume_session_timeout(work_dir, options.session_timeout, machine.main_lane().wall());
  const auto tools = make_certificate_tools(machine, work_dir,
                                            paths.secrets_key.empty() && !work_dir.empty()
                                                ? secrets_key_in(work_dir + "/..")
                                                : paths.secrets_key);
  options.certificate_tools = tools.get();
  int code = exit_success;
  services::Node node(machine.main_lane(), machine.network(), machine.processes(), options,
                      [&](const std::string& why) {
                        machine.log().error("services", "ends: {}", why);
                        save_session_timeout(work_dir, *options.adaptive_timeout,
                                             machine.main_lane().wall());
                        code = exit_failed;
                        machine.stop();
                      });
  if (const Status started = node.start(); !started) {
    return fail("services", started.error());
  }
  machine.log().info("services", "listening at {}", ports::to_string(node.address()));
  const bool by_loopback = options.tls.enabled();  // a resolver cannot show who asks
  const auto datagrams = machine::make_datagram_network();
  const auto dns =
      dns_of(machine, *datagrams, node, by_loopback ? "127.0.0.1" : options.listen.host, dns_port);
  if (machine.run() != 0) {
    node.stop([&] { machine.stop(); });
    machine.run();
  }
  return code;
}

// What the scheduler's own folder may not include.
void add_machine_functions(services::NodeOptions* options) {
  options->read_zone = read_zone;
  options->make_peer_pem = make_peer_pem;
  options->digest_of = [](const std::string& login) { return coordinator::digest_identity(login); };
}

}  // namespace

int services_main(const std::vector<std::string>& arguments) {
  std::string zk;
  std::string ip = "127.0.0.1";
  std::string hostname;
  std::int64_t port = 8080;
  std::string tls_file;
  bool allow_plaintext = false;
  SchedulerPaths paths;
  services::NodeOptions options;
  Flags flags("services");
  flags.text("zk=URL", &zk, "coordinators and the masters' path: zk://host:port,.../mesos");
  flags.text("ip=IP", &ip, "address to listen on; 0.0.0.0 is all");
  flags.number("port", &port, "port to listen on");
  flags.number("content_quota_mib", &options.content_quota_mib, "MiB of uploads per namespace");
  flags.text("hostname=HOST", &hostname, "hostname to advertise (default: the address)");
  add_path_flags(flags, paths);
  add_tls_flag(flags, &tls_file);
  add_plaintext_flag(flags, &allow_plaintext);
  MarathonFlags marathon;
  add_marathon_flags(flags, marathon);
  AuditFlags audit;
  add_audit_flags(flags, &audit);
  flags.text("user=USER", &options.user, "user that tasks run as");
  flags.duration("zk_session_timeout", &options.session_timeout,
                 "another scheduler takes over when the leader is unresponsive for this long; "
                 "grows while machines are slow");
  std::int64_t dns_port = 8600;
  flags.number("dns_port", &dns_port,
               "DNS port for service discovery (web.shop.synod); 0 disables it. On 127.0.0.1 or "
               "with --tls it is off unless given, since agents answer there");
  flags.environment_prefix("SYNOD_SERVICES_");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  auto connect = zkclient::parse_connect_string(zk);
  if (!connect || connect->path.empty()) {
    return fail(
        "services",
        Error{ErrorCode::invalid_argument, connect ? "--zk lacks the masters' path, such as /mesos"
                                                   : "--zk: " + connect.error().message},
        "synod services --zk=zk://127.0.0.1:2181/mesos");
  }
  if (const Status login = take_login(&*connect); !login) {
    return fail("services", login.error());
  }
  options.zk = *connect;
  auto guests = marathon_guests_from(marathon);
  if (!guests) {
    return fail("services", guests.error());
  }
  options.guests = *std::move(guests);
  auto tls = member_tls(tls_file, own_environment());
  if (const Status safe = tls ? check_plaintext(ip, *tls, allow_plaintext) : tls.error(); !safe) {
    return fail("services", safe.error());
  }
  options.tls = std::move(*tls);
  if (port < 0 || port > 65535 || dns_port < 0 || dns_port > 65535) {
    return fail("services", Error{ErrorCode::invalid_argument, "ports must be 0 to 65535"});
  }
  options.listen = {ip, static_cast<std::uint16_t>(port)};
  options.advertised = {hostname.empty() ? ip : hostname, static_cast<std::uint16_t>(port)};
  add_machine_functions(&options);
  options.audit = audit_options(audit, paths.work_dir);
  options.sentinel_command = {own_path(), "sentinel"};
  options.sentinel_environment = own_environment();
  // An agent of this machine tells its programs better addresses than we could.
  const bool is_local = options.tls.enabled() || ports::is_loopback({ip, 0});
  dns_port = is_local && !flags.given().contains("dns_port") ? 0 : dns_port;
  return serve(std::move(options), paths, static_cast<std::uint16_t>(dns_port));
}

}  // namespace synod::cli
