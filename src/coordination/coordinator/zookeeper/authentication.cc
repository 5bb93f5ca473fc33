#include "coordination/coordinator/zookeeper/authentication.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>

#include "coordination/coordinator/config/workloads.h"
#include "coordination/coordinator/messages/task_peer.h"
#include "coordination/coordinator/zookeeper/task_limits.h"
#include "platform/base/text/base64.h"

namespace synod::coordinator {
namespace {

// Empty where the library may not use the algorithm.
std::string hash_by(std::string_view bytes, const std::string& algorithm) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  const EVP_MD* const by = EVP_get_digestbyname(algorithm.c_str());
  if (by == nullptr ||
      EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, by, nullptr) != 1) {
    return "";
  }
  return {reinterpret_cast<const char*>(digest.data()), size};
}

}  // namespace

std::string digest_identity(std::string_view user_and_password, const std::string& algorithm) {
  const std::string hashed = hash_by(user_and_password, algorithm);
  return hashed.empty() ? ""
                        : std::string(user_and_password.substr(0, user_and_password.find(':'))) +
                              ":" + text::to_base64(hashed);
}

zkwire::Id address_identity(std::string_view host) {
  constexpr std::string_view mapped = "::ffff:";
  if (host.substr(0, mapped.size()) == mapped && host.contains('.')) {
    host.remove_prefix(mapped.size());
  }
  return {"ip", std::string(host)};
}

std::vector<zkwire::Id> first_identities(const ports::Peer& peer, const ClientAuth& auth) {
  std::vector<zkwire::Id> ids{address_identity(peer.address.host)};
  if (!peer.certificate_subject.empty() && task_of(peer).empty()) {
    if (peer.certificate_subject == auth.x509_super) {
      ids.push_back({"super", ""});
    }
    ids.push_back({"x509", peer.certificate_subject});
  }
  return ids;
}

std::optional<std::string> kerberos_user(std::string_view principal, std::string_view realm,
                                         const ClientAuth& auth) {
  const std::size_t at = principal.find('@');
  const std::size_t slash = std::min(principal.find('/'), at);
  // Names that hold one of these themselves, as the library writes them: no ACL could tell them.
  const bool plain = at != std::string_view::npos && at != 0 &&
                     principal.find_first_of("/@\\", at + 1) == std::string_view::npos &&
                     !principal.substr(0, at).contains('\\') &&
                     principal.substr(0, at).find('/', slash + 1) == std::string_view::npos;
  if (!plain || realm.empty() || principal.substr(at + 1) != realm) {
    return std::nullopt;
  }
  std::string user(principal.substr(0, auth.removes_host ? slash : at));
  return auth.removes_realm ? user : user + "@" + std::string(realm);
}

std::vector<zkwire::Id> login_identities(const std::string& user, const ClientAuth& auth) {
  std::vector<zkwire::Id> ids;
  if (auth.sasl_supers.contains(user)) {
    ids.push_back({"super", ""});
  }
  ids.push_back({"sasl", user});
  return ids;
}

bool is_proved(const std::vector<zkwire::Id>& identities, const ClientAuth& auth) {
  return auth.required.empty() ||
         std::any_of(identities.begin(), identities.end(),
                     [&](const zkwire::Id& id) { return auth.required.contains(id.scheme); }) ||
         (admits_workloads(auth) && is_task(identities));
}

std::optional<std::vector<zkwire::Id>> authenticate(const zkwire::AuthRequest& request,
                                                    std::string_view host,
                                                    const AuthenticationOptions& options) {
  if (request.scheme == "ip") {
    return std::vector<zkwire::Id>{address_identity(host)};
  }
  // Without a name and a password, which is not the same as with empty ones, nobody is proved.
  if (request.scheme != "digest" || !options.digest_enabled || !request.auth.has_value()) {
    return std::nullopt;
  }
  std::vector<zkwire::Id> ids;
  std::string id = digest_identity(*request.auth, options.algorithm);
  if (id.empty()) {
    return std::nullopt;
  }
  if (!options.super_digest.empty() && id == options.super_digest) {
    ids.push_back({"super", ""});
  }
  ids.push_back({"digest", std::move(id)});
  return ids;
}

std::string user_of(const zkwire::Id& identity) {
  return identity.scheme == "digest" ? identity.id.substr(0, identity.id.find(':')) : identity.id;
}

}  // namespace synod::coordinator
