#include "coordination/coordinator/config/client_auth.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "coordination/coordinator/config/workloads.h"
#include "coordination/coordinator/config/zoo_config.h"
#include "platform/base/text/strings.h"

namespace synod::coordinator {
namespace {

// ZooKeeper's own classes, all of which are built in.
constexpr std::pair<std::string_view, std::string_view> providers[] = {
    {"org.apache.zookeeper.server.auth.DigestAuthenticationProvider", "digest"},
    {"org.apache.zookeeper.server.auth.IPAuthenticationProvider", "ip"},
    {"org.apache.zookeeper.server.auth.SASLAuthenticationProvider", "sasl"},
    {"org.apache.zookeeper.server.auth.X509AuthenticationProvider", "x509"},
};

// authProvider.1=CLASS, or authProvider.NAME=CLASS.
Status take_provider(const Property& p, ClientAuth& auth) {
  const auto* known =
      std::find_if(std::begin(providers), std::end(providers),
                   [&](const auto& one) { return one.first == text::trim(p.value); });
  if (known == std::end(providers)) {
    return mistake(p,
                   "not supported: Java classes cannot be loaded, and the built-in schemes are "
                   "digest, ip, sasl and x509; remove this line");
  }
  auth.named.emplace(known->second);
  return {};
}

// Java's names, in any case.
Status take_digest_algorithm(const Property& p, ClientAuth& auth) {
  constexpr std::pair<std::string_view, std::string_view> algorithms[] = {
      {"SHA1", "SHA1"},
      {"SHA-1", "SHA1"},
      {"SHA", "SHA1"},
      {"SHA-224", "SHA224"},
      {"SHA-256", "SHA256"},
      {"SHA-384", "SHA384"},
      {"SHA-512", "SHA512"},
      {"SHA3-224", "SHA3-224"},
      {"SHA3-256", "SHA3-256"},
      {"SHA3-384", "SHA3-384"},
      {"SHA3-512", "SHA3-512"},
      {"MD5", "MD5"},
      {"SHA-512/224", "SHA512-224"},
      {"SHA-512/256", "SHA512-256"}};
  std::string name(text::trim(p.value));
  std::transform(name.begin(), name.end(), name.begin(),
                 [](char l) { return l >= 'a' && l <= 'z' ? static_cast<char>(l - 32) : l; });
  for (const auto& [java, ours] : algorithms) {
    if (java == name) {
      auth.digest_algorithm = ours;
      return {};
    }
  }
  return unexpected(p, "SHA1, SHA-224 to SHA-512, SHA3-224 to SHA3-512 or MD5");
}

// Where the masters keep who may do what: "/mesos.rights".
Status take_rights(const Property& p, ClientAuth& auth) {
  auth.rights = std::string(text::trim(p.value));
  const bool is_path = auth.rights.size() > 1 && auth.rights.starts_with('/') &&
                       !auth.rights.ends_with('/') && !auth.rights.contains("//");
  return is_path
             ? Status()
             : unexpected(p, "the path of the masters' access control data, such as /mesos.rights");
}

Status set_flag(const Property& p, bool& flag) {
  SYNOD_TRY_ASSIGN(flag, boolean_of(p));
  return {};
}

// What a client of this server can have.
bool can_be_proved(const std::string& scheme, const ZooConfig& config) {
  const bool tls = config.secure_client_port.has_value() || config.client_port_takes_tls;
  return scheme == "ip" || (scheme == "digest" && config.digest_enabled) ||
         (scheme == "sasl" && config.auth.takes_logins()) ||
         ((scheme == "synod" || scheme == workload_scheme) && !config.auth.rights.empty()) ||
         (scheme == "x509" && tls && config.client_tls.client_auth != TlsKeys::Certificates::none);
}

}  // namespace

Result<bool> take_auth_key(const Property& p, ZooConfig& config) {
  ClientAuth& auth = config.auth;
  const std::string_view key = p.key;
  Status taken;
  if (key.starts_with("authProvider.")) {
    taken = take_provider(p, auth);
  } else if (key == "enforce.auth.enabled") {
    taken = set_flag(p, auth.enforced);
  } else if (key == "enforce.auth.schemes") {
    for (std::string& scheme : text::to_strings(text::split_trimmed(p.value, ','))) {
      auth.required.insert(std::move(scheme));
    }
    auth.required.erase("");
  } else if (key == "sessionRequireClientSASLAuth") {
    taken = set_flag(p, auth.requires_sasl);
  } else if (key == "allowSaslFailedClients") {
    taken = set_flag(p, auth.keeps_failed_sasl);
  } else if (key == "fips-mode") {
    taken = set_flag(p, auth.fips);
  } else if (key == "DigestAuthenticationProvider.digestAlg") {
    taken = take_digest_algorithm(p, auth);
  } else if (key == "X509AuthenticationProvider.superUser") {
    auth.x509_super = p.value;
  } else if (key == "superUser" || key.starts_with("superUser.")) {
    auth.sasl_supers.insert(p.value);
  } else if (key == "SASLAuthenticationProvider.superPassword") {
    auth.super_password = p.value;
  } else if (key == "java.security.auth.login.config") {
    auth.login_file = p.value;
  } else if (key == "sasl.serverconfig") {
    auth.login_section = p.value;
  } else if (key == "synod.rights") {
    taken = take_rights(p, auth);
  } else if (key == "kerberos.removeHostFromPrincipal") {
    taken = set_flag(p, auth.removes_host);
  } else if (key == "kerberos.removeRealmFromPrincipal") {
    taken = set_flag(p, auth.removes_realm);
  } else if (key == "security.auth_to_local" && text::trim(p.value) != "DEFAULT") {
    taken =
        mistake(p, "not supported: only DEFAULT is, which admits principals of the local realm");
  } else if (key == "security.auth_to_local") {
    taken = {};
  } else {
    return false;
  }
  return taken ? Result<bool>(true) : Result<bool>(taken.error());
}

Status take_logins(ZooConfig& config, std::string_view text) {
  auto section = parse_logins(text, config.auth.login_section);
  if (!section) {
    return with_context(config.auth.login_file, std::move(section).error());
  }
  config.auth.kerberos = std::move(section->kerberos);
  if (config.auth.kerberos.keytab.empty()) {
    config.auth.logins = std::move(section->users);
  }
  return {};
}

Status check_auth(ZooConfig& config) {
  ClientAuth& auth = config.auth;
  const auto wrong = [](std::string message) {
    return Error{ErrorCode::invalid_argument, std::move(message)};
  };
  if (!auth.logins.empty()) {
    if (auth.fips) {
      return wrong(
          "fips-mode=true forbids MD5, which password login uses: remove "
          "java.security.auth.login.config, configure a Krb5LoginModule there, or set "
          "fips-mode=false");
    }
    auth.sasl_supers.insert("super");
    if (!auth.super_password.empty()) {
      auth.logins["super"] = auth.super_password;
    }
  }
  if (auth.enforced && auth.required.empty()) {
    return wrong("enforce.auth.schemes is missing: list the accepted schemes, such as x509,digest");
  }
  if (!auth.enforced) {
    auth.required.clear();
  }
  if (auth.requires_sasl) {
    auth.required.insert("sasl");
  }
  for (const std::string& scheme : auth.required) {
    if (!can_be_proved(scheme, config)) {
      return wrong(fmt::format(
          "clients must authenticate with {}, which is not available: {}", scheme,
          scheme == "sasl"   ? "set java.security.auth.login.config to a JAAS file with users"
          : scheme == "x509" ? "it requires secureClientPort with ssl.clientAuth=need"
          : scheme == workload_scheme ? "it requires synod.rights"
                                      : "the schemes are ip, digest, sasl and x509"));
    }
  }
  return {};
}

}  // namespace synod::coordinator
