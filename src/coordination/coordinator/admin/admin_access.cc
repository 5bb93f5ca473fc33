#include "coordination/coordinator/admin/admin_access.h"

#include <algorithm>

#include "coordination/coordinator/zookeeper/authentication.h"
#include "coordination/znode/walk.h"

namespace synod::coordinator {
namespace {

constexpr int unauthorized = 401;
constexpr int forbidden = 403;

// Every master writes this node, beside its election path, before it leads.
constexpr std::string_view epoch_suffix = ".synod/epoch";
constexpr std::string_view default_epoch_path = "/mesos.synod/epoch";

std::optional<std::vector<zkwire::Id>> identities_of(const Edge& edge, const http::Request& request,
                                                     std::string_view field) {
  const std::size_t end = std::min(field.find(' '), field.size());
  const std::string scheme(field.substr(0, end));
  const std::string_view data = field.substr(std::min(end + 1, field.size()));
  const EdgeOptions& options = edge.options();
  if (scheme == "x509") {
    std::vector<zkwire::Id> ids = first_identities(request.peer, options.auth);
    std::erase_if(ids, [](const zkwire::Id& id) { return id.scheme == "ip"; });
    return ids.empty() ? std::nullopt : std::optional(std::move(ids));
  }
  return authenticate(
      {0, scheme, Bytes(data)}, address_identity(request.peer.address.host).id,
      {options.digest_enabled, options.super_digest, options.auth.digest_algorithm});
}

}  // namespace

std::optional<AdminRefusal> refuse_admin(Edge& edge, const http::Request& request) {
  const std::string_view field = request.headers.get("authorization");
  if (field.empty()) {
    return AdminRefusal{unauthorized, "the header Authorization: SCHEME DATA is missing"};
  }
  const auto ids = identities_of(edge, request, field);
  if (!ids.has_value()) {
    ++edge.stats().auth_failed;
    return AdminRefusal{unauthorized, "the credentials in Authorization are invalid"};
  }
  bool may = true;
  bool has_cluster_state = false;
  edge.with_state([&](const znode::State& state) {
    has_cluster_state = state.tree().find(default_epoch_path) != nullptr;
    const znode::AclRef& acl = state.tree().acl_of(state.tree().root());
    for (std::int32_t one = 1; one <= zkwire::perm::admin; one *= 2) {
      may = may && znode::permits(*acl, one, *ids, edge.switches());
    }
  });
  if (has_cluster_state) {
    return refuse_unless_super(edge, request);
  }
  return may ? std::nullopt
             : std::optional(
                   AdminRefusal{forbidden, "this requires all permissions on the root znode"});
}

std::optional<AdminRefusal> refuse_unless_super(Edge& edge, const http::Request& request) {
  const auto ids = identities_of(edge, request, request.headers.get("authorization"));
  if (ids && std::ranges::contains(*ids, "super", &zkwire::Id::scheme)) {
    return std::nullopt;
  }
  return AdminRefusal{forbidden,
                      "this ensemble holds the state of a Synod cluster, so only the super user "
                      "may do this: send `Authorization: digest super:PASSWORD` "
                      "(DigestAuthenticationProvider.superDigest in zoo.cfg)"};
}

bool holds_cluster_state(const znode::Tree& tree) {
  for (znode::TreeWalk walk(tree); walk.next() != nullptr;) {
    if (walk.path().ends_with(epoch_suffix)) {
      return true;
    }
  }
  return false;
}

}  // namespace synod::coordinator
