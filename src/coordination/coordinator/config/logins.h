// Who may log in, from a JAAS file, where ZooKeeper's servers have it: users and passwords, or the
// server's own key of Kerberos.
//
//   Server {
//     org.apache.zookeeper.server.auth.DigestLoginModule required
//     user_alice="her password"
//     user_bob="his";
//   };
//   OrServer {
//     com.sun.security.auth.module.Krb5LoginModule required
//     useKeyTab=true keyTab="/etc/zk.keytab" principal="zookeeper/host@REALM";
//   };
//
// Source  javax.security.auth.login.Configuration; ZooKeeper's DigestLoginModule, Java's
//         Krb5LoginModule.
// Errors  invalid_argument, naming the line.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "platform/base/result.h"

namespace synod::coordinator {

using Logins = std::map<std::string, std::string>;  // password by user

struct KerberosKey {
  std::string keytab;     // a file; empty: no Kerberos
  std::string principal;  // "*": any in it

  friend bool operator==(const KerberosKey&, const KerberosKey&) = default;
};

struct LoginSection {
  Logins users;
  KerberosKey kerberos;  // as in ZooKeeper it counts more
};

Result<LoginSection> parse_logins(std::string_view text, std::string_view section);

}  // namespace synod::coordinator
