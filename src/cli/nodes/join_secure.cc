// `synod join --first ADDRESS --secure`: the first node starts with a certificate of a new CA. Then
// the master is told, through its own socket, what it is to manage. Every step may be repeated, and
// the node file, which is written last, says that all are done.
#include <fmt/format.h>

#include <cstdio>
#include <cstdlib>

#include "cli/client/rights_client.h"
#include "cli/cluster/ensemble.h"
#include "cli/cluster/join_plan.h"
#include "cli/nodes/join.h"
#include "cli/nodes/node_checks.h"
#include "cli/nodes/node_role.h"
#include "cli/nodes/stored_ca.h"
#include "coordination/coordinator/zookeeper/authentication.h"
#include "orchestration/controllers/nodes/join_token.h"
#include "server/config/certificates.h"
#include "server/config/content.h"
#include "server/config/expiry.h"
#include "server/config/secret_file.h"
#include "server/config/typed.h"
#include "server/node/ca_record.h"
#include "server/node/host_names.h"
#include "server/node/issuer.h"

namespace synod::cli {
namespace {

constexpr int root_ca_days = 3650;
constexpr int first_certificate_days = 60;  // `status` warns of 30
constexpr int namespace_secrets_mib = 32;
constexpr char first_administrator[] = "admin";

class SecureCluster {
 public:
  SecureCluster(Session& session, JoinFlags flags, const NodePaths& paths)
      : session_(session),
        disk_(session.machine().disk()),
        flags_(std::move(flags)),
        paths_(paths),
        authority_(paths.authority, root_ca_days) {
    master_.masters = {paths.master_socket};
  }

  Status run() {
    SYNOD_TRY_ASSIGN(const ports::HostPort named,
                     ports::parse_host_port(flags_.hosts.front(), 2181));
    SYNOD_TRY_ASSIGN(const ports::Address own, resolve_host(session_, named));
    host_ = own.host;
    SYNOD_TRY(check_own_address(session_, host_));
    SYNOD_TRY_ASSIGN(const auto lock, lock_node(session_, paths_));
    if (const auto earlier = read_node_file(disk_, paths_.node_file); earlier.ok()) {
      return resume(*earlier);
    }
    SYNOD_TRY(check_not_joined(disk_, paths_));
    SYNOD_TRY_ASSIGN(flags_.overlay, choose_overlay(session_, flags_.overlay, host_));
    SYNOD_TRY(write_certificate());
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread reads the environment
    ::setenv("SYNOD_TLS", paths_.certificate.c_str(), 1);
    flags_.hosts = {host_};
    session_.show({});
    session_.reach_members_by(paths_.certificate);
    SYNOD_TRY(join_by_address(session_, flags_));
    SYNOD_TRY_ASSIGN(const std::uint32_t number, let_masters_reconfigure());
    session_.reach_members_by("");
    SYNOD_TRY(install_intermediate());
    SYNOD_TRY_ASSIGN(const std::string administrator, enable_access_control());
    SYNOD_TRY(begin_managing());
    SYNOD_TRY(tell(administrator));
    return write_node_file(disk_, paths_.node_file, {host_, number});
  }

 private:
  Status resume(const NodeFile& earlier) {
    if (earlier.host != host_) {
      return Error{ErrorCode::already_exists,
                   "this machine already belongs to a cluster, as " + earlier.host};
    }
    SYNOD_TRY(resume_node(session_, paths_));
    std::puts(
        as_typed(" this machine already belongs to its cluster. To add others: synod node token")
            .c_str());
    return {};
  }

  // Restored data has the masters' CA, so the root's key is not needed.
  Result<std::optional<CaRecord>> stored_ca() {
    if (!disk_.exists(paths_.data + "/log").value_or(false) ||
        disk_.exists(paths_.zoo_config).value_or(false)) {
      return std::optional<CaRecord>();
    }
    return read_stored_ca(disk_, paths_, flags_.path);
  }

  Status write_certificate() {
    const std::string name = nodes::node_certificate_name(true, host_);
    const auto there = machine::read_certificates(paths_.certificate).value_or({});
    if (!there.empty() && there.front().name == name) {
      return {};
    }
    SYNOD_TRY_ASSIGN(const std::optional<CaRecord> stored, stored_ca());
    if (stored) {
      SYNOD_TRY_ASSIGN(const machine::KeyPair pair, machine::make_key());
      const Issuer issuer{*stored, registry_login(read_secret(paths_.super)),
                          session_.lane().wall()};
      SYNOD_TRY_ASSIGN(const std::string issued, issuer.for_node(name, host_, pair.public_key));
      return write_secret(paths_.certificate, pair.key + issued, paths_.user());
    }
    SYNOD_TRY(authority_.open(true));
    CertifiedNames names;
    names.claim(host_, own_host_names(session_.machine().host(), host_));
    SYNOD_TRY_ASSIGN(
        const machine::Identity made,
        machine::make_certificate(
            authority_.authority(),
            {.name = name, .hosts = names.hosts(name, host_), .days = first_certificate_days}));
    return write_secret(paths_.certificate,
                        made.key + made.certificate + authority_.authority().certificate,
                        paths_.user());
  }

  // Returns the number of this machine's coordinator.
  Result<std::uint32_t> let_masters_reconfigure() {
    super_ = read_secret(paths_.super);
    Ensemble ensemble(session_, "zk://" + coordinator() + "/?tls=" + paths_.certificate,
                      "digest:" + super_);
    SYNOD_TRY(ensemble.connect());
    SYNOD_TRY(ensemble.allow_changes_by(coordinator::digest_identity(registry_login(super_))));
    SYNOD_TRY_ASSIGN(const std::string text, ensemble.read("/zookeeper/config"));
    ensemble.leave();
    SYNOD_TRY_ASSIGN(const coordinator::ZooConfig members, coordinator::parse_members(text));
    if (members.servers.size() != 1) {
      return Error{ErrorCode::already_exists, "this machine's coordinator is not alone"};
    }
    return coordinator::number_of(members.servers.front().id);
  }

  std::string coordinator() const { return ports::to_string(ports::HostPort{host_, 2181}); }

  Result<json::Value> ask(const std::string& path, const json::Value& body = {}) {
    return ask_rights(session_, master_, body.is_null() ? "GET" : "POST", path, body);
  }

  Status install_intermediate() {
    SYNOD_TRY_ASSIGN(const json::Value state, ask(ca_route));
    if (state["automatic"].as_bool()) {
      return {};
    }
    SYNOD_TRY(authority_.open(false));
    SYNOD_TRY_ASSIGN(const std::string unique, machine::make_password());
    SYNOD_TRY_ASSIGN(
        const machine::Identity made,
        machine::make_intermediate(authority_.authority(),
                                   std::string(cluster_ca_prefix) + unique.substr(0, 8)));
    SYNOD_TRY(
        ask(ca_route, json::Value::object(
                          {{"intermediate", made.certificate + authority_.authority().certificate},
                           {"key", made.key}})));
    return {};
  }

  bool has_authority() { return disk_.exists(authority_.path("authority.key")).value_or(false); }

  // Returns the administrator's token; a restored cluster has its own users.
  Result<std::string> enable_access_control() {
    SYNOD_TRY_ASSIGN(const json::Value rights, ask("/synod/v1/rights"));
    if (rights["state"].as_string() == "on" && !has_authority()) {
      return std::string();
    }
    SYNOD_TRY(ask("/synod/v1/rights/limits",
                  json::Value::object({{"place", "/"}, {"secrets_mib", namespace_secrets_mib}})));
    SYNOD_TRY_ASSIGN(const json::Value answer,
                     ask("/synod/v1/rights/state",
                         json::Value::object({{"state", "on"}, {"admin", first_administrator}})));
    const std::string token(answer["token"].as_string());
    if (const Status kept =
            keep_proof({coordinator(), ports::to_string(ports::HostPort{host_, 5050})}, token);
        !kept.ok()) {
      std::fprintf(stderr, " warning: you are not logged in: %s\n", kept.error().message.c_str());
    }
    return token;
  }

  Status begin_managing() {
    json::Value body = json::Value::object(
        {{"first", json::Value::object({{"host", host_},
                                        {"super_digest", coordinator::digest_identity(super_)},
                                        {"overlay", flags_.overlay}})}});
    if (flags_.replace_after != Duration()) {
      body.set("replace_after_s", flags_.replace_after.millis() / 1000);
    }
    SYNOD_TRY(ask(nodes::nodes_route, body));
    return {};
  }

  Result<std::string> command_with_token(bool is_control_plane) {
    SYNOD_TRY_ASSIGN(const json::Value answer,
                     ask(std::string(nodes::nodes_route) + "/tokens",
                         json::Value::object({{"control_plane", is_control_plane}})));
    return fmt::format("synod join {} --token {}", host_, answer["token"].as_string());
  }

  Status tell(const std::string& administrator) {
    SYNOD_TRY_ASSIGN(const std::string control_plane, command_with_token(true));
    SYNOD_TRY_ASSIGN(const std::string worker, command_with_token(false));
    std::string text = fmt::format(
        " created  a cluster with TLS, access control, hourly backups and {}\n"
        " console  https://{}\n"
        " others   on two or more machines that may hold the control plane:\n"
        "            {}\n"
        "          on each worker:\n"
        "            {}\n"
        "          These tokens last 24 hours.\n"
        " keep     in a safe place, apart from the backups:\n"
        "            {}, the password that opens them\n",
        flags_.overlay.empty() ? "no overlay network" : "the overlay network " + flags_.overlay,
        ports::to_string(ports::HostPort{host_, 5050}), control_plane, worker, paths_.super);
    if (has_authority()) {
      text += fmt::format("            {}, the root CA; then delete its authority.key here\n",
                          paths_.authority);
    }
    if (!administrator.empty()) {
      text += fmt::format(
          "            the token of the user {0}, which lasts 90 days and is shown only once:\n"
          "            {1}\n"
          " next     synod user password {0}\n",
          first_administrator, administrator);
    }
    std::fputs(text.c_str(), stdout);
    std::fflush(stdout);
    return {};
  }

  Session& session_;
  ports::Disk& disk_;
  JoinFlags flags_;
  const NodePaths& paths_;
  Certificates authority_;
  Target master_;
  std::string host_;
  std::string super_;
};

}  // namespace

Status create_secure_cluster(Session& session, const JoinFlags& flags, const NodePaths& paths) {
  return SecureCluster(session, flags, paths).run();
}

}  // namespace synod::cli
