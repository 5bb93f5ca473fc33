// `synod ingress`: the way in from outside, by host names and paths.
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <memory>

#include "cli/apps/ingress_hosts.h"
#include "cli/client/session.h"
#include "cli/config/commands.h"
#include "cli/config/flags.h"
#include "network/ingress/door.h"
#include "network/names/node.h"
#include "platform/http/server.h"
#include "platform/machine/datagrams.h"
#include "platform/machine/server_ports.h"

namespace synod::cli {
namespace {

struct IngressFlags {
  std::string ip = "0.0.0.0";
  std::int64_t port = 8000;
  std::int64_t tls_port = 0;
  std::string certificates;
  std::int64_t metrics_port = 0;
  std::string zone;
  std::vector<std::string> groups;
  std::string work_dir;
  bool is_behind_proxy = false;
  Duration timeout = Duration::seconds(60);
};

void add_ingress_flags(Flags& flags, IngressFlags* out) {
  flags.number("port", &out->port, "port for plaintext HTTP; 0 disables it");
  flags.text("ip=IP", &out->ip, "address to listen on; 0.0.0.0 is all");
  flags.number("tls_port", &out->tls_port, "port for HTTPS; 0 disables it");
  flags.path(
      "certificates", &out->certificates,
      "for HTTPS: a file with a certificate and key, or a directory of such files; chosen by SNI");
  flags.number("metrics_port", &out->metrics_port,
               "port on 127.0.0.1 for Prometheus metrics at /metrics; 0 disables it");
  flags.text("zone=ZONE", &out->zone, "this machine's zone; instances in it are preferred");
  flags.list("group", &out->groups,
             "serve apps with this HAPROXY_GROUP; may be repeated; '*': all; default: external");
  flags.text("work_dir=DIR", &out->work_dir,
             "where routes are cached across restarts; empty disables the cache");
  flags.toggle("behind_proxy", &out->is_behind_proxy,
               "trust X-Forwarded-For and similar headers; use only behind another proxy");
  flags.duration("timeout", &out->timeout,
                 "how long to wait for the next data of an app's response");
}

Result<ingress::DoorOptions> door_of(const IngressFlags& given) {
  const auto is_port = [](std::int64_t port) { return port >= 0 && port <= 65535; };
  if (!is_port(given.port) || !is_port(given.tls_port) || !is_port(given.metrics_port)) {
    return Error{ErrorCode::invalid_argument, "ports must be 0 to 65535"};
  }
  if (given.port == 0 && given.tls_port == 0) {
    return Error{ErrorCode::invalid_argument, "either --port or --tls_port is required"};
  }
  if ((given.tls_port != 0) != !given.certificates.empty()) {
    return Error{ErrorCode::invalid_argument,
                 "--tls_port and --certificates must be given together"};
  }
  ingress::DoorOptions door;
  if (given.port != 0) {
    door.places.push_back({{given.ip, static_cast<std::uint16_t>(given.port)}});
  }
  if (given.tls_port != 0) {
    ports::Tls tls;
    tls.certificate_path = given.certificates;
    door.places.push_back({{given.ip, static_cast<std::uint16_t>(given.tls_port)}, tls});
  }
  door.zone = given.zone;
  if (!given.groups.empty()) {
    door.groups = given.groups;
  }
  door.limits.is_behind_proxy = given.is_behind_proxy;
  door.limits.silence_max = given.timeout;
  return door;
}

// nullptr: nobody wants to know.
std::unique_ptr<http::Server> serve_metrics(Session& session, const ingress::Door& door,
                                            std::int64_t port, Status* status) {
  if (port == 0) {
    return nullptr;
  }
  auto server = std::make_unique<http::Server>(
      session.lane(), session.machine().network(), http::ServerOptions(),
      [&door](const http::Request& request, http::Responder responder) {
        responder.respond(request.path == "/metrics"
                              ? http::Response{200,
                                               {{"Content-Type", "text/plain; version=0.0.4"}},
                                               door.metrics()}
                              : http::text_response(404, "Not found. Metrics are at /metrics.\n"));
      });
  *status = server->listen({"127.0.0.1", static_cast<std::uint16_t>(port)});
  return server;
}

int serve(Session& session, const zkclient::ConnectString& connect, const IngressFlags& given,
          ingress::DoorOptions options) {
  machine::Machine& machine = session.machine();
  std::vector<ports::Address> addresses{
      {"127.0.0.1", static_cast<std::uint16_t>(given.metrics_port)}};
  for (const ingress::DoorPlace& place : options.places) {
    addresses.push_back(place.at);
  }
  const machine::ServerPorts announced("ingress", addresses);
  const auto datagrams = machine::make_datagram_network();
  names::NodeOptions follows;
  follows.connect = connect;
  follows.tls = session.tls();
  follows.file = given.work_dir.empty() ? "" : given.work_dir + "/names";
  ports::Lane& files_lane = machine.start_lane("files");
  names::Node node({session.lane(), files_lane, machine.network(), *datagrams, machine.disk()},
                   follows);
  options.reports = &node.counts();
  ingress::Door door(session.lane(), machine.network(), node.directory(), std::move(options));
  Status status = door.start();
  const auto metrics = status.ok() ? serve_metrics(session, door, given.metrics_port, &status)
                                   : std::unique_ptr<http::Server>();
  if (!status.ok()) {
    return fail("ingress", status.error());
  }
  session.turn();
  door.drain([&machine] { machine.stop(); });
  session.turn();
  return exit_success;
}

}  // namespace

int ingress_main(const std::vector<std::string>& arguments) {
  if (const auto exit = ingress_hosts_main(arguments)) {
    return *exit;
  }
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
  auto door = door_of(given);
  if (!door.ok()) {
    return fail("ingress", door.error(), "synod help ingress");
  }
  Session session(LogLevel::info);
  const auto target = find_target(session, target_options);
  if (!target.ok()) {
    return fail("ingress", target.error());
  }
  // Commands use the user certificate of `synod up --secure`; the ingress is a server.
  if (const std::string node = target->directory + "/tls/server.pem";
      target_options.tls.empty() && !target->tls.empty() && !target->directory.empty() &&
      ::access(node.c_str(), R_OK) == 0) {
    session.reach_members_by(node);
  }
  const auto connect = zkclient::parse_connect_string(target->zk);
  if (!connect.ok() || connect->path.empty()) {
    return fail("ingress", Error{ErrorCode::invalid_argument,
                                 "the coordinators are unknown: pass them with --zk"});
  }
  return serve(session, *connect, given, std::move(*door));
}

}  // namespace synod::cli
