// `synod ingress`: the way in from outside, by host names and paths.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <fstream>
#include <memory>
#include <optional>

#include "network/ingress/certificate_cache.h"
#include "network/ingress/server.h"
#include "network/names/node.h"
#include "platform/http/server.h"
#include "platform/machine/datagrams.h"
#include "platform/machine/posix/descriptor.h"
#include "platform/machine/server_ports.h"
#include "platform/ports/scope.h"
#include "server/config/commands.h"
#include "server/config/coordinators_file.h"
#include "server/config/flags.h"
#include "server/config/installed.h"
#include "server/session/session.h"
#include "server/session/stale_mark.h"

namespace synod::cli {
namespace {

struct IngressFlags {
  std::string ip = "0.0.0.0";
  std::int64_t port = 8000;
  std::int64_t tls_port = 0;
  bool adds_https = false;  // on port 443, once the cluster has a certificate
  std::string certificates;
  std::int64_t metrics_port = 0;
  std::string zone;
  std::vector<std::string> groups;
  std::string work_dir;
  std::string run_dir;
  std::string access_log;
  bool is_behind_proxy = false;
  Duration timeout = Duration::seconds(60);
  Duration shutdown_delay;
};

void add_ingress_flags(Flags& flags, IngressFlags* out) {
  flags.number("port", &out->port, "port for plaintext HTTP; 0 disables it");
  flags.text("ip=IP", &out->ip, "address to listen on; 0.0.0.0 is all");
  flags.number("tls_port", &out->tls_port,
               "port for HTTPS; 0 disables it. Unless it is given, an ingress on port 80 opens 443 "
               "once the cluster has a certificate");
  flags.path(
      "certificates", &out->certificates,
      "for HTTPS: a file with a certificate and key, or a directory of such files; chosen by SNI");
  flags.number("metrics_port", &out->metrics_port,
               "port on 127.0.0.1 for Prometheus metrics at /metrics; 0 disables it");
  flags.text("zone=ZONE", &out->zone, "this machine's zone; instances in it are preferred");
  flags.list("group", &out->groups,
             "serve apps with this HAPROXY_GROUP; may be repeated; '*': all; default: external");
  flags.text("work_dir=DIR", &out->work_dir,
             "where routes and certificates are cached; empty disables the cache");
  flags.text("access_log=FILE", &out->access_log,
             "append a line of JSON for each request to this file; -: standard output");
  flags.toggle("behind_proxy", &out->is_behind_proxy,
               "trust X-Forwarded-For and similar headers; use only behind another proxy");
  flags.duration("timeout", &out->timeout,
                 "how long to wait for the next data of an app's response");
  flags.duration("shutdown_delay", &out->shutdown_delay,
                 "after SIGTERM, keep serving for this long while the readiness URL fails");
  flags.text("run_dir=DIR", &out->run_dir, "where it shows keepalived that it works; on a tmpfs");
}

ingress::Endpoint https_endpoint(const IngressFlags& given, std::int64_t port) {
  ports::Tls tls;
  tls.certificate_path = given.certificates;
  tls.by_host_path = given.work_dir.empty() ? "" : given.work_dir + "/cluster-certificates";
  return {{given.ip, static_cast<std::uint16_t>(port)}, tls};
}

Result<ingress::ServerOptions> ingress_options_of(const IngressFlags& given) {
  const auto is_port = [](std::int64_t port) { return port >= 0 && port <= 65535; };
  if (!is_port(given.port) || !is_port(given.tls_port) || !is_port(given.metrics_port)) {
    return Error{ErrorCode::invalid_argument, "ports must be 0 to 65535"};
  }
  if (given.port == 0 && given.tls_port == 0) {
    return Error{ErrorCode::invalid_argument, "either --port or --tls_port is required"};
  }
  if (given.tls_port == 0 && !given.certificates.empty()) {
    return Error{ErrorCode::invalid_argument, "--certificates needs --tls_port"};
  }
  if (given.tls_port != 0 && given.certificates.empty() && given.work_dir.empty()) {
    return Error{ErrorCode::invalid_argument,
                 "--tls_port needs --certificates, or --work_dir for those of the cluster"};
  }
  ingress::ServerOptions options;
  if (given.port != 0) {
    options.endpoints.push_back({{given.ip, static_cast<std::uint16_t>(given.port)}});
  }
  if (given.tls_port != 0) {
    options.endpoints.push_back(https_endpoint(given, given.tls_port));
  }
  options.zone = given.zone;
  if (!given.groups.empty()) {
    options.groups = given.groups;
  }
  options.limits.is_behind_proxy = given.is_behind_proxy;
  options.limits.silence_max = given.timeout;
  return options;
}

// The file is opened for each batch, so it can be rotated without a signal.
Status append_to_access_log(const std::string& path, std::string_view lines) {
  const machine::Descriptor file(
      path == "-" ? ::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0)
                  : ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640));
  if (!file.is_open()) {
    return machine::last_error("--access_log " + path);
  }
  while (!lines.empty()) {
    const ssize_t written = ::write(file.get(), lines.data(), lines.size());
    if (written < 0 && errno != EINTR) {
      return machine::last_error("--access_log " + path);
    }
    lines.remove_prefix(written < 0 ? 0 : static_cast<std::size_t>(written));
  }
  return {};
}

// nullptr: nobody wants to know.
std::unique_ptr<http::Server> serve_metrics(Session& session, const ingress::Server& ingress,
                                            std::int64_t port, Status* status) {
  if (port == 0) {
    return nullptr;
  }
  auto server = std::make_unique<http::Server>(
      session.lane(), session.machine().network(), http::ServerOptions(),
      [&ingress](const http::Request& request, http::Responder responder) {
        responder.respond(request.path == "/metrics"
                              ? http::Response{200,
                                               {{"Content-Type", "text/plain; version=0.0.4"}},
                                               ingress.metrics()}
                              : http::text_response(404, "Not found. Metrics are at /metrics.\n"));
      });
  *status = server->listen({"127.0.0.1", static_cast<std::uint16_t>(port)});
  return server;
}

// keepalived removes the heartbeat each second, and gives the address up if there is none.
void keep_beating(ports::Lane& lane, ports::Scope& scope, ingress::Server& server,
                  const IngressFlags& given) {
  // By the agent (server/duties/node_ingress.cc).
  server.set_cut_off(is_recently_touched(given.run_dir + ".cut-off", lane.wall()));
  // For the agent's /metrics/ingress.
  if (const std::string file = given.run_dir + "/metrics";
      !is_recently_touched(file, lane.wall())) {
    std::ofstream(file + ".new") << server.metrics();
    std::rename((file + ".new").c_str(), file.c_str());
  }
  if (server.is_ready()) {
    touch(given.run_dir + "/listening", lane.wall());
    if (given.ip == "0.0.0.0" || given.ip == "::") {
      const std::ofstream heartbeat(given.run_dir + "/heartbeat");
    }
  }
  lane.after(Duration::millis(300), scope.wrap([&] { keep_beating(lane, scope, server, given); }));
}

// nullptr: this ingress has no use for keys.
std::unique_ptr<ingress::CertificateCache> cache_certificates(const names::NodePorts& ports,
                                                              const ports::Tls& tls,
                                                              names::Node& node,
                                                              ingress::Server& server,
                                                              const IngressFlags& given) {
  if (given.work_dir.empty() || (given.tls_port == 0 && !given.adds_https)) {
    return nullptr;
  }
  const ingress::Endpoint https = https_endpoint(given, 443);
  return std::make_unique<ingress::CertificateCache>(ports, tls, node.directory(),
                                                     https.tls.by_host_path,
                                                     [&, https](std::set<std::string> hosts) {
                                                       if (given.adds_https && !hosts.empty()) {
                                                         server.listen_also(https);
                                                       }
                                                       server.set_https_hosts(std::move(hosts));
                                                     });
}

void stop_ingress(Session& session, ingress::Server& server, const IngressFlags& given) {
  machine::Machine& machine = session.machine();
  server.announce_stop();
  if (given.shutdown_delay > Duration()) {
    ports::Scope delay;
    session.lane().after(given.shutdown_delay, delay.wrap([&machine] { machine.stop(); }));
    session.turn();
  }
  server.drain([&machine] { machine.stop(); });
  session.turn();
}

int serve(Session& session, const zkclient::ConnectString& connect, const IngressFlags& given,
          ingress::ServerOptions options) {
  machine::Machine& machine = session.machine();
  std::vector<ports::Address> addresses{
      {"127.0.0.1", static_cast<std::uint16_t>(given.metrics_port)}};
  for (const ingress::Endpoint& endpoint : options.endpoints) {
    addresses.push_back(endpoint.at);
  }
  const machine::ServerPorts announced("ingress", addresses);
  const auto datagrams = machine::make_datagram_network();
  names::NodeOptions follows;
  // An ingress that is new here, or was stopped for long, knows less than the machine's agent.
  const std::string known =
      with_kept_coordinators(zkclient::whole_text(connect), installed_work_dirs());
  follows.connect = connect;
  follows.connect.servers = zkclient::parse_connect_string(known).value_or(connect).servers;
  follows.tls = session.tls();
  follows.file = given.work_dir.empty() ? "" : given.work_dir + "/names";
  ports::Lane& files_lane = machine.start_lane("files");
  if (!given.work_dir.empty()) {
    if (const Status made = machine.disk().make_directories(given.work_dir); !made) {
      machine.log().warning("ingress", "--work_dir: {}", made.error().message);
    }
  }
  follows.connect.roster = keep_coordinators(files_lane, given.work_dir, connect);
  ingress::CertificateCache* keys = nullptr;
  follows.on_schedulers = [&keys](const auto& all) {
    keys == nullptr ? void() : keys->follow(all);
  };
  const names::NodePorts ports{session.lane(), files_lane, machine.network(), *datagrams,
                               machine.disk()};
  names::Node node(ports, follows);
  const StaleMark mark(session.lane(), given.work_dir, [&node] { return node.is_current(); });
  options.reports = &node.counts();
  options.reaches_quorum = [&node] { return node.reaches_quorum(); };
  std::optional<ingress::AccessLog> access_log;
  if (!given.access_log.empty()) {
    if (const Status opened = append_to_access_log(given.access_log, ""); !opened) {
      return fail("ingress", opened.error());
    }
    options.access_log = &access_log.emplace(session.lane(), files_lane,
                                             [path = given.access_log](const std::string& lines) {
                                               return append_to_access_log(path, lines);
                                             });
  }
  ingress::Server server(session.lane(), machine.network(), node.directory(), std::move(options));
  const auto certificates = cache_certificates(ports, follows.tls, node, server, given);
  keys = certificates.get();
  Status status = server.start();
  const auto metrics = status ? serve_metrics(session, server, given.metrics_port, &status)
                              : std::unique_ptr<http::Server>();
  if (!status) {
    return fail("ingress", status.error());
  }
  ports::Scope beats;
  if (!given.run_dir.empty()) {
    keep_beating(session.lane(), beats, server, given);
  }
  session.turn();
  stop_ingress(session, server, given);
  access_log.reset();
  machine.call(files_lane, [] {});  // its last lines are written
  return exit_success;
}

}  // namespace

int ingress_main(const std::vector<std::string>& arguments) {
  TargetOptions target_options;
  IngressFlags given;
  Flags flags("ingress");
  add_ingress_flags(flags, &given);
  flags.text("dir=DIR", &target_options.directory,
             "the cluster's directory (SYNOD_DIR, or ./.synod)");
  flags.text("zk=URL", &target_options.zk, "or its coordinators: zk://host:port,.../mesos");
  flags.text("tls=FILE", &target_options.tls,
             "this node's certificate, if the cluster requires one");
  flags.footer(
      "An app's label `ingress` sets its route: shop.example.com, or shop.example.com/api.");
  flags.environment_prefix("SYNOD_INGRESS_");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  given.adds_https = given.port == 80 && !flags.given().contains("tls_port");
  auto options = ingress_options_of(given);
  if (!options) {
    return fail("ingress", options.error(), "synod help ingress");
  }
  Session session(LogLevel::info);
  const auto target = find_target(session, target_options);
  if (!target) {
    return fail("ingress", target.error());
  }
  // Commands use the user certificate of `synod up --secure`; the ingress is a server.
  if (const std::string node = target->directory + "/tls/server.pem";
      target_options.tls.empty() && !target->tls.empty() && !target->directory.empty() &&
      ::access(node.c_str(), R_OK) == 0) {
    session.reach_members_by(node);
  }
  const auto connect = zkclient::parse_connect_string(target->zk);
  if (!connect || connect->path.empty()) {
    return fail("ingress", Error{ErrorCode::invalid_argument,
                                 "the coordinators are unknown: pass them with --zk"});
  }
  return serve(session, *connect, given, std::move(*options));
}

}  // namespace synod::cli
