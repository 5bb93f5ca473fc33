// What certificates say, and whether they fit together.
//
// Threads  plain functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "platform/base/instant.h"
#include "platform/base/result.h"
#include "platform/ports/tls.h"

struct x509_st;

namespace synod::machine {

// Our certificates are valid from this long before they are issued, for clocks that are behind.
inline constexpr std::int64_t certificate_backdating_s = 3600;

struct CertificateFacts {
  std::string pem;
  std::string name;    // CN
  std::string issuer;  // its CN
  std::string key_id;  // SHA-256 of the public key, in hexadecimal
  std::vector<std::string> hosts;
  WallTime issued;  // assuming our backdating
  WallTime expires;
  bool is_authority = false;
  bool is_root = false;
  bool is_node = false;  // valid for servers, and names an IP address
};

CertificateFacts facts_of(x509_st* certificate);
// Those that can be read, in the order of the text.
std::vector<CertificateFacts> certificates_in(const std::string& pem);
// Of a PEM, PKCS12 or JKS file. The certificate of its key, if it has one, comes first.
Result<std::vector<CertificateFacts>> read_certificates(const std::string& path,
                                                        const ports::Password& password = {});
// The first private key of the text as PEM; empty if there is none, or it is encrypted.
std::string private_key_in(const std::string& pem);

enum class Expiry : std::uint8_t { checked, ignored };

// Whether the first certificate of `chain` is valid now and leads, through the others, to one of
// `roots`. permission_denied says why not.
Status verify_chain(const std::string& chain, const std::string& roots,
                    Expiry expiry = Expiry::checked);

// Proof that the signer has the private key of a certificate. All arguments but `text` are PEM.
Result<std::string> sign_text(const std::string& key, const std::string& text);
bool is_signed_by(const std::string& certificate, const std::string& text,
                  const std::string& signature);

}  // namespace synod::machine
