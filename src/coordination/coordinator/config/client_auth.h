// Keys of zoo.cfg about who clients are: schemes of identities, super users, SASL's logins, and
// whether a client must prove who it is at all.
//
// Source  Apache ZooKeeper 3.10.0: ProviderRegistry, AuthenticationHelper, ZooKeeperSaslServer,
//         SaslServerCallbackHandler, X509AuthenticationProvider.
// Errors  invalid_argument, naming line and key.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "coordination/coordinator/config/logins.h"
#include "coordination/coordinator/config/properties.h"
#include "platform/base/result.h"

namespace synod::coordinator {

struct ZooConfig;

struct ClientAuth {
  // A client needs an identity of one of them before it may ask for anything; empty: it does not.
  std::set<std::string> required;
  // Schemes that ACLs may name although nobody can have them from this server.
  std::set<std::string> named;
  std::string digest_algorithm = "SHA1";  // as OpenSSL names it; of the scheme digest
  std::string x509_super;                 // a subject
  std::set<std::string> sasl_supers;      // users
  Logins logins;                          // of SASL DIGEST-MD5; empty: there is none
  KerberosKey kerberos;                   // of SASL GSSAPI
  bool removes_host = false;              // "zk/h1@REALM" is zk@REALM to ACLs
  bool removes_realm = false;             // "ann@REALM" is ann to them
  std::string rights;                     // of the scheme synod: their path; empty: there is none
  bool keeps_failed_sasl = false;         // a client whose SASL login failed stays connected

  // Where logins are to be read from; the reader calls take_logins().
  std::string login_file;
  std::string login_section = "Server";
  std::string super_password;  // of SASL's user "super"
  bool enforced = false;
  bool requires_sasl = false;
  bool fips = false;  // asked for: no MD5

  // Whether clients can log in by SASL.
  bool takes_logins() const { return !logins.empty() || !kerberos.keytab.empty(); }
};

// False: another key.
Result<bool> take_auth_key(const Property& p, ZooConfig& config);
// The content of `login_file`.
Status take_logins(ZooConfig& config, std::string_view text);
// Once all is known, the logins too.
Status check_auth(ZooConfig& config);

}  // namespace synod::coordinator
