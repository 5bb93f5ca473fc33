// What TLS needs to know: whose key is shown, whose certificates are believed.
//
// Files hold PEM or PKCS12, told by their content.
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace synod::ports {

// Of a file that is encrypted: the word itself, or the file whose first line it is.
struct Password {
  std::string text = {};
  std::string path = {};
};

// A Stream dialled or accepted with them has finished its handshake when it is handed out. Without
// any path: plain TCP.
struct Tls {
  // Our own certificate, those between it and its authority, and the key.
  std::string certificate_path = {};
  std::string key_path = {};  // empty: the key lies with the certificate
  // Whoever signed the other side's certificate. A client without one believes the system's
  // authorities; one that names "*" talks to anybody.
  std::string authority_path = {};
  // A server: refuse clients without a certificate. With an authority, certificates are asked for
  // and checked in any case.
  bool require_peer_certificate = false;

  Password certificate_password = {};
  Password authority_password = {};
  // A client without any of these files: still TLS, and the system's authorities.
  bool by_system = false;
  // A client: the host that the server's certificate must be for; empty: any.
  std::string peer_host = {};
  // A server: hosts for one of which the client's certificate must be, or for the address that the
  // client comes from. Asked at each handshake; no function: any.
  std::function<std::vector<std::string>()> peer_hosts = {};
  // A server: also takes clients that speak clear text, told by their first byte.
  bool takes_plain = false;
  // A server: the application protocols that it speaks, preferred first, for ALPN (RFC 7301).
  std::vector<std::string> protocols = {};
  bool version_1_2 = true;
  bool version_1_3 = true;
  std::vector<std::string> ciphers = {};  // by their names in the standards; empty: the usual ones
  // A server takes up files that changed, without a restart.
  bool reload = true;
  // A server: a directory with a file for each host, named as the host or "*.DOMAIN". They count
  // where `certificate_path`, which may then be empty, has no valid one for the host.
  std::string by_host_path = {};

  bool enabled() const {
    return by_system || !certificate_path.empty() || !authority_path.empty() ||
           !by_host_path.empty();
  }
};

}  // namespace synod::ports
