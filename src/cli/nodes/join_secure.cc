// `synod join --first ADDRESS`: the first node starts with a certificate of a new CA. Then
// the master is told, through its own socket, what it is to manage. Every step may be repeated, and
// the node file, which is written last, says that all are done.
#include <fmt/format.h>

#include <optional>

#include "cli/nodes/join.h"
#include "cli/nodes/node_checks.h"
#include "coordination/coordinator/journal/offline.h"
#include "coordination/coordinator/zookeeper/authentication.h"
#include "orchestration/controllers/nodes/join_token.h"
#include "orchestration/controllers/nodes/stored_nodes.h"
#include "orchestration/rights/keeper.h"
#include "server/calls/ensemble.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/expiry.h"
#include "server/config/secret_file.h"
#include "server/config/typed.h"
#include "server/node/ca_record.h"
#include "server/node/host_names.h"
#include "server/node/issuer.h"
#include "server/processes/join_plan.h"
#include "server/roles/node_role.h"
#include "server/roles/root_ca.h"
#include "server/roles/secure_setup.h"
#include "server/roles/stored_ca.h"

namespace synod::cli {
namespace {

bool has_restored_data(ports::Disk& disk, const NodePaths& paths) {
  return disk.exists(paths.data + "/log").value_or(false) &&
         !disk.exists(paths.zoo_config).value_or(false);
}

// That of the secure cluster whose data is here; empty if it has none.
std::optional<std::string> stored_overlay(ports::Disk& disk, const NodePaths& paths,
                                          const std::string& path) {
  if (!disk.exists(paths.data + "/log").value_or(false)) {
    return std::nullopt;
  }
  const auto found =
      coordinator::replay(disk, {paths.data + "/log", paths.data + "/snapshots"}, {});
  const znode::Node* node =
      found ? found->state.tree().find(path + rights::records_path + "/" + nodes::nodes_node)
            : nullptr;
  const nodes::StoredNodes stored =
      nodes::decode_nodes(node == nullptr ? "" : std::string(node->data())).value_or({});
  return stored.records.is_managed ? std::optional(stored.overlay) : std::nullopt;
}

class SecureCluster {
 public:
  SecureCluster(Session& session, JoinFlags flags, const NodePaths& paths)
      : session_(session),
        disk_(session.machine().disk()),
        flags_(std::move(flags)),
        paths_(paths) {}

  Status run() {
    SYNOD_TRY_ASSIGN(const ports::HostPort named,
                     ports::parse_host_port(flags_.hosts.front(), 2181));
    SYNOD_TRY_ASSIGN(const ports::Address own, resolve_host(session_, named));
    host_ = own.host;
    SYNOD_TRY(check_own_address(session_, host_));
    SYNOD_TRY_ASSIGN(const auto lock, lock_node(session_, paths_));
    if (const auto earlier = read_node_file(disk_, paths_.node_file); earlier) {
      return resume(*earlier);
    }
    SYNOD_TRY(check_not_joined(disk_, paths_));
    SYNOD_TRY(settle_overlay());
    SYNOD_TRY(write_certificate());
    flags_.hosts = {host_};
    session_.show({});
    session_.reach_members_by(paths_.certificate);
    SYNOD_TRY(start_first_node(session_, flags_, paths_));
    SYNOD_TRY_ASSIGN(const std::uint32_t number, let_masters_reconfigure());
    session_.reach_members_by("");
    SecureSetup setup(session_, paths_, host_);
    SYNOD_TRY(setup.install_intermediate());
    SYNOD_TRY_ASSIGN(const std::string administrator, setup.enable_access_control());
    SYNOD_TRY(begin_managing(setup));
    SYNOD_TRY(setup.tell("created  a cluster with TLS, access control, hourly backups and " +
                             (flags_.overlay.empty() ? "no overlay network"
                                                     : "the overlay network " + flags_.overlay),
                         administrator));
    return write_node_file(disk_, paths_.node_file, {host_, number});
  }

 private:
  Status resume(const NodeFile& earlier) {
    if (earlier.host != host_) {
      return Error{ErrorCode::already_exists,
                   "this machine already belongs to a cluster, as " + earlier.host +
                       ". If it is the only control plane node: synod cluster recover --ip " +
                       host_};
    }
    SYNOD_TRY(resume_node(session_, paths_));
    stdio::println(
        "{}",
        as_typed(" this machine already belongs to its cluster. To add others: synod node token"));
    return {};
  }

  Status settle_overlay() {
    if (flags_.overlay.empty()) {
      const auto stored = stored_overlay(disk_, paths_, flags_.path);
      flags_.overlay = stored ? *stored : usual_overlay(session_, host_);
    }
    return check_overlay(session_, flags_.overlay, host_);
  }

  // Restored data has the masters' CA, so the root's key is not needed.
  Result<std::optional<CaRecord>> stored_ca() {
    if (!has_restored_data(disk_, paths_)) {
      return std::optional<CaRecord>();
    }
    return read_stored_ca(disk_, paths_, flags_.path);
  }

  Status write_certificate() {
    const std::string name = nodes::node_certificate_name(true, host_);
    const auto there = machine::read_certificates(paths_.certificate).value_or({});
    SYNOD_TRY_ASSIGN(const bool has_data, disk_.exists(paths_.data + "/log"));
    // It is that of an interrupted attempt, unless a cluster has had the CA and its data is gone.
    const bool is_stale = !has_data && is_root_ca_marked(disk_, paths_);
    if (!there.empty() && there.front().name == name && !is_stale) {
      return {};
    }
    SYNOD_TRY_ASSIGN(const std::optional<CaRecord> stored, stored_ca());
    if (stored) {
      SYNOD_TRY_ASSIGN(const machine::KeyPair pair, machine::make_key());
      SYNOD_TRY_ASSIGN(const std::string given, super_of(flags_.auth));
      const std::string login = registry_login(given.empty() ? read_secret(paths_.super) : given);
      if (!issuer_of(*stored, login)) {
        return Error{ErrorCode::permission_denied,
                     paths_.data +
                         " holds a secure cluster: pass --auth digest:super:PASSWORD with the "
                         "password that was in its joined.super"};
      }
      const Issuer issuer{*stored, login, session_.lane().wall()};
      SYNOD_TRY_ASSIGN(const std::string issued, issuer.for_node(name, host_, pair.public_key));
      return write_secret(paths_.certificate, pair.key + issued, paths_.user());
    }
    const bool is_new = !has_data || has_restored_data(disk_, paths_);
    SYNOD_TRY_ASSIGN(const machine::Identity root,
                     is_new ? root_ca_for_new_cluster(disk_, paths_) : open_root_ca(paths_));
    CertifiedNames names;
    names.claim(host_, own_host_names(session_.machine().host(), host_));
    SYNOD_TRY_ASSIGN(const machine::Identity made,
                     machine::make_certificate(root, {.name = name,
                                                      .hosts = names.hosts(name, host_),
                                                      .days = first_certificate_days}));
    return write_secret(paths_.certificate, made.key + made.certificate + root.certificate,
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

  Status begin_managing(SecureSetup& setup) {
    json::Value body = json::Value::object(
        {{"first", json::Value::object({{"host", host_},
                                        {"super_digest", coordinator::digest_identity(super_)},
                                        {"overlay", flags_.overlay}})}});
    if (flags_.replace_after != Duration()) {
      body.set("replace_after_s", flags_.replace_after.millis() / 1000);
    }
    SYNOD_TRY(setup.ask(nodes::nodes_route, body));
    return {};
  }

  Session& session_;
  ports::Disk& disk_;
  JoinFlags flags_;
  const NodePaths& paths_;
  std::string host_;
  std::string super_;
};

}  // namespace

Status create_secure_cluster(Session& session, const JoinFlags& flags, const NodePaths& paths) {
  return SecureCluster(session, flags, paths).run();
}

}  // namespace synod::cli
