// Who a client is, as far as its connection can tell: identities are computed here, at the edge,
// and travel with each of its writes.
//
// Source  Apache ZooKeeper 3.9.5: IPAuthenticationProvider, DigestAuthenticationProvider,
//         X509AuthenticationProvider, SASLAuthenticationProvider, KerberosName.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "coordination/coordinator/config/client_auth.h"
#include "coordination/zkwire/records.h"
#include "platform/ports/stream.h"

namespace synod::coordinator {

struct AuthenticationOptions {
  bool digest_enabled = true;
  std::string super_digest;        // "super:base64"; empty: nobody
  std::string algorithm = "SHA1";  // one that ClientAuth::digest_algorithm may be
};

// user:base64(SHA1("user:password")) of "user:password", or by another algorithm; empty if the
// library may not use it.
std::string digest_identity(std::string_view user_and_password,
                            const std::string& algorithm = "SHA1");

// Every connection has the identity of its address. IPv4 inside IPv6 counts as IPv4.
zkwire::Id address_identity(std::string_view host);

// What every connection has before it says anything: that, and what its certificate proves.
std::vector<zkwire::Id> first_identities(const ports::Peer& peer, const ClientAuth& auth);

// Who a principal of Kerberos is to ACLs: "ann@REALM", less what the configuration removes. Of
// auth_to_local's rules there is DEFAULT: nullopt for one of another realm.
std::optional<std::string> kerberos_user(std::string_view principal, std::string_view realm,
                                         const ClientAuth& auth);

// What a SASL login adds.
std::vector<zkwire::Id> login_identities(const std::string& user, const ClientAuth& auth);

// True if no scheme is required, or the client has an identity of one that is.
bool is_proved(const std::vector<zkwire::Id>& identities, const ClientAuth& auth);

// What an auth request adds; nullopt if it fails. Nothing is added twice.
std::optional<std::vector<zkwire::Id>> authenticate(const zkwire::AuthRequest& request,
                                                    std::string_view host,
                                                    const AuthenticationOptions& options);

// The user of an identity, as whoAmI shows it.
std::string user_of(const zkwire::Id& identity);

}  // namespace synod::coordinator
