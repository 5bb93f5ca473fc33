// A folder of certificates: a server shows each caller the one for the host that it asks for.
//
//   NAME.pem                            certificate and key
//   NAME.crt, NAME.key                  apart
//   NAME/fullchain.pem, NAME/privkey.pem   as certbot has them below /etc/letsencrypt/live
#pragma once

#include <string>
#include <vector>

namespace synod::machine {

struct CertificateFiles {
  std::string certificate;
  std::string key;  // empty: it lies with the certificate
};

// In the order of their names. {path} itself if it is no folder.
std::vector<CertificateFiles> certificates_at(const std::string& path, const std::string& key_path);

// The paths in a ports::Tls::by_host_path that count for the name of a handshake, the better one
// first. None if it is no host name.
std::vector<std::string> paths_for_host(const std::string& directory, const std::string& name);

}  // namespace synod::machine
