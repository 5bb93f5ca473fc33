// An authority of one's own, and the certificates that it signs: for clusters that have no other,
// and for tests.
//
// Keys are of the curve P-256, signatures of ECDSA with SHA-256: what OpenSSL, Java and Go know.
#pragma once

#include <string>
#include <vector>

#include "platform/base/instant.h"
#include "platform/base/result.h"

namespace synod::machine {

// As PEM.
struct Identity {
  std::string certificate;
  std::string key;
};

struct CertificateWish {
  std::string name;                     // CN
  std::string organization = {};        // O; empty: none
  std::vector<std::string> hosts = {};  // names and addresses that it is for
  int days = 3650;
};

Result<Identity> make_authority(const CertificateWish& wish);
// With hosts it serves and dials, without them it is a client's.
Result<Identity> make_certificate(const Identity& authority, const CertificateWish& wish);

// A CA below `root` that signs certificates and no further CAs. It expires with the root.
Result<Identity> make_intermediate(const Identity& root, const std::string& name);
// The same subject and hosts for another key, valid for `seconds` from now. Revocations count it
// as issued at `issued`.
Result<std::string> renew_certificate(const Identity& authority, const std::string& certificate,
                                      const std::string& public_key, long seconds, WallTime issued);
// The same root with a later expiry: what it has signed stays valid.
Result<Identity> extend_authority(const Identity& root, int days);

// --- apps

// The authority of a cluster's apps. It is made of a secret that all masters of the cluster have:
// each of them signs by the same key, and nobody stores it.
Result<Identity> app_authority(const std::string& secret);

struct KeyPair {
  std::string key;
  std::string public_key;  // both as PEM
};
Result<KeyPair> make_key();

// A certificate for whoever has the key to that public one, to serve and to dial. `uri` is its only
// name: "spiffe://synod/app/shop/web".
Result<std::string> sign_app(const Identity& authority, const std::string& public_key,
                             const std::string& uri, int days = 1);

// The identity and who signed it, as browsers import them: PKCS12 that `password` opens. `name` is
// what they show for it.
Result<std::string> pkcs12_of(const Identity& identity, const std::string& authority,
                              const std::string& name, const std::string& password);
// 120 random bits, as people can type them.
Result<std::string> make_password();

// Whether the first certificate of the PEM is for clients alone.
bool is_client_only(const std::string& pem);

}  // namespace synod::machine
