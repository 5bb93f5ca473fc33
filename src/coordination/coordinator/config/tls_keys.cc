#include "coordination/coordinator/config/tls_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>

#include "coordination/coordinator/config/keys.h"
#include "coordination/coordinator/config/workloads.h"
#include "coordination/coordinator/config/zoo_config.h"
#include "platform/base/text/strings.h"

namespace synod::coordinator {
namespace {

using Certificates = TlsKeys::Certificates;

// What a file is, is told by its content: Java, too, calls files of PKCS12 JKS.
Status set_type(const Property& p, TlsKeys&) {
  const std::string type = text::to_lower(p.value);
  return type == "pem" || type == "pkcs12" || type == "jks" || type.empty()
             ? Status()
             : Status(mistake(p, "files are PEM, PKCS12 or JKS"));
}

Status set_versions(const Property& p, TlsKeys& keys) {
  keys.versions_named = true;
  keys.files.version_1_2 = keys.files.version_1_3 = false;
  for (const std::string& version : text::to_strings(text::split_trimmed(p.value, ','))) {
    keys.files.version_1_2 |= version == "TLSv1.2";
    keys.files.version_1_3 |= version == "TLSv1.3";
    if (version != "TLSv1.2" && version != "TLSv1.3") {
      return unexpected(p, "TLSv1.2, TLSv1.3 or both; older versions are not supported");
    }
  }
  return {};
}

// The newest version; enabledProtocols says more.
Status set_newest(const Property& p, TlsKeys& keys) {
  if (p.value != "TLS" && p.value != "TLSv1.2" && p.value != "TLSv1.3") {
    return unexpected(p, "TLSv1.2 or TLSv1.3; older versions are not supported");
  }
  if (!keys.versions_named) {
    keys.files.version_1_3 = p.value != "TLSv1.2";
  }
  return {};
}

Status set_client_auth(const Property& p, TlsKeys& keys) {
  const std::string value = text::to_lower(p.value);
  if (value != "none" && value != "want" && value != "need") {
    return unexpected(p, "none, want or need");
  }
  keys.client_auth = value == "none"   ? Certificates::none
                     : value == "want" ? Certificates::want
                                       : Certificates::need;
  return {};
}

Status set_provider(const Property& p, TlsKeys&) {
  return p.value == "x509" ? Status() : Status(mistake(p, "only x509 is supported"));
}

struct TlsKey {
  std::string_view name;  // behind ssl. or ssl.quorum.
  Status (*set)(const Property& p, TlsKeys& keys);
};

// Those that are a path or a word.
struct TlsText {
  std::string_view name;
  std::string& (*field)(TlsKeys& keys);
};

constexpr TlsText tls_texts[] = {
    {"keyStore.location", [](TlsKeys& k) -> std::string& { return k.files.certificate_path; }},
    {"keyStore.password",
     [](TlsKeys& k) -> std::string& { return k.files.certificate_password.text; }},
    {"keyStore.passwordPath",
     [](TlsKeys& k) -> std::string& { return k.files.certificate_password.path; }},
    {"trustStore.location", [](TlsKeys& k) -> std::string& { return k.files.authority_path; }},
    {"trustStore.password",
     [](TlsKeys& k) -> std::string& { return k.files.authority_password.text; }},
    {"trustStore.passwordPath",
     [](TlsKeys& k) -> std::string& { return k.files.authority_password.path; }},
};

constexpr TlsKey tls_keys[] = {
    {"keyStore.type", set_type},
    {"trustStore.type", set_type},
    {"protocol", set_newest},
    {"enabledProtocols", set_versions},
    {"ciphersuites",
     [](const Property& p, TlsKeys& keys) -> Status {
       keys.files.ciphers = text::to_strings(text::split_trimmed(p.value, ','));
       return {};
     }},
    {"clientAuth", set_client_auth},
    {"hostnameVerification",
     [](const Property& p, TlsKeys& keys) -> Status {
       SYNOD_TRY_ASSIGN(keys.checks_hosts, boolean_of(p));
       return {};
     }},
    {"clientHostnameVerification",
     [](const Property& p, TlsKeys& keys) -> Status {
       SYNOD_TRY_ASSIGN(keys.checks_client_hosts, boolean_of(p));
       return {};
     }},
    {"authProvider", set_provider},
};

Error missing(std::string message) { return {ErrorCode::invalid_argument, std::move(message)}; }

Status check_client_tls(ZooConfig& config) {
  const TlsKeys& keys = config.client_tls;
  const bool wanted = config.secure_client_port.has_value() || config.client_port_takes_tls;
  if (!wanted) {
    if (keys.named) {
      config.warn(
          "clients are served in plaintext: ssl.* has no effect without secureClientPort or "
          "client.portUnification");
    }
    return {};
  }
  if (config.client_port_takes_tls && !config.client_port.has_value()) {
    return missing("client.portUnification requires clientPort");
  }
  if (keys.files.certificate_path.empty()) {
    return missing(
        "ssl.keyStore.location is missing: a PEM, PKCS12 or JKS file with this server's key and "
        "certificate, for TLS clients");
  }
  if (keys.client_auth != Certificates::none && keys.files.authority_path.empty()) {
    return missing(
        "ssl.trustStore.location is missing: a PEM, PKCS12 or JKS file with the CA of the client "
        "certificates; with ssl.clientAuth=none clients need none");
  }
  return {};
}

Status check_peer_tls(const ZooConfig& config) {
  const TlsKeys& keys = config.peer_tls;
  if (!config.peers_speak_tls && !config.peer_port_takes_both) {
    return {};
  }
  if (keys.files.certificate_path.empty() || keys.files.authority_path.empty()) {
    return missing(
        "ssl.quorum.keyStore.location and ssl.quorum.trustStore.location are required: files with "
        "this server's key and certificate, and with the CA of the other servers");
  }
  if (keys.client_auth != Certificates::need) {
    return missing("ssl.quorum.clientAuth: servers always use mutual TLS; remove this line");
  }
  return {};
}

Status check_admin_tls(const ZooConfig& config) {
  const ports::Tls& files = config.peer_tls.files;
  const bool wanted = config.admin_speaks_tls || config.admin_port_takes_both;
  if (wanted && files.certificate_path.empty()) {
    return missing(
        "ssl.quorum.keyStore.location is missing: the admin server's key and "
        "certificate, for HTTPS");
  }
  if (config.admin_needs_certificates &&
      (!config.admin_speaks_tls || files.authority_path.empty())) {
    return missing(
        "admin.needClientAuth requires admin.forceHttps=true and ssl.quorum.trustStore.location");
  }
  return {};
}

}  // namespace

Result<bool> take_tls_key(const Property& p, ZooConfig& config) {
  constexpr std::string_view clients = "ssl.";
  constexpr std::string_view peers = "ssl.quorum.";
  if (!p.key.starts_with(clients)) {
    return false;
  }
  const bool of_peers = p.key.starts_with(peers);
  const std::string_view name =
      std::string_view(p.key).substr(of_peers ? peers.size() : clients.size());
  TlsKeys& keys = of_peers ? config.peer_tls : config.client_tls;
  keys.named = true;
  const auto is_it = [&](const auto& one) { return one.name == name; };
  const auto* text = std::find_if(std::begin(tls_texts), std::end(tls_texts), is_it);
  if (text != std::end(tls_texts)) {
    text->field(keys) = p.value;
    return true;
  }
  const auto* key = std::find_if(std::begin(tls_keys), std::end(tls_keys), is_it);
  if (key == std::end(tls_keys)) {
    const std::optional<std::string> meant = key_meant(p.key);
    return mistake(p, "not supported" + (meant.has_value() ? " (" + *meant + "?)" : ""));
  }
  SYNOD_TRY(key->set(p, keys));
  return true;
}

Status check_tls(ZooConfig& config) {
  SYNOD_TRY(check_client_tls(config));
  SYNOD_TRY(check_peer_tls(config));
  return check_admin_tls(config);
}

ports::Tls client_tls_of(const ZooConfig& config) {
  const TlsKeys& keys = config.client_tls;
  ports::Tls tls = keys.files;
  tls.require_peer_certificate =
      keys.client_auth == Certificates::need && !admits_workloads(config.auth);
  if (keys.client_auth == Certificates::none) {
    tls.authority_path.clear();
  }
  if (keys.checks_client_hosts.value_or(false)) {
    tls.peer_hosts = [] { return std::vector<std::string>(); };  // its own address alone
  }
  return tls;
}

peer::PeerTls peer_tls_of(const ZooConfig& config) {
  const TlsKeys& keys = config.peer_tls;
  peer::PeerTls tls;
  if (config.peers_speak_tls || config.peer_port_takes_both) {
    tls.listen = keys.files;
    tls.listen.require_peer_certificate = true;
    tls.listen.takes_plain = config.peer_port_takes_both;
  }
  if (config.peers_speak_tls) {
    tls.dial = keys.files;
  }
  tls.checks_dialled = keys.checks_hosts;
  tls.checks_diallers = keys.checks_client_hosts.value_or(keys.checks_hosts);
  return tls;
}

ports::Tls admin_tls_of(const ZooConfig& config) {
  if (!config.admin_speaks_tls && !config.admin_port_takes_both) {
    return {};
  }
  ports::Tls tls = config.peer_tls.files;
  tls.takes_plain = !config.admin_speaks_tls;
  tls.require_peer_certificate = config.admin_needs_certificates;
  if (!config.admin_needs_certificates) {
    tls.authority_path.clear();
  }
  return tls;
}

}  // namespace synod::coordinator
