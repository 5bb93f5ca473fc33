// Certificates and keys from files: PEM, PKCS12 or JKS, told by content, whatever the names say.
//
// Errors  name the file and what is wrong.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "platform/base/result.h"
#include "platform/ports/tls.h"

struct evp_pkey_st;
struct x509_st;

namespace synod::machine {

struct FreeKey {
  void operator()(evp_pkey_st* key) const;
};
struct FreeCertificate {
  void operator()(x509_st* certificate) const;
};
using Key = std::unique_ptr<evp_pkey_st, FreeKey>;
using Certificate = std::unique_ptr<x509_st, FreeCertificate>;

struct KeyStore {
  Key key;  // nullptr: there is none
  std::vector<Certificate> certificates;
};

Result<KeyStore> read_key_store(const std::string& path, const ports::Password& password);

// The key's own certificate first, then its issuer, and so on; what does not belong to it is
// dropped. invalid_argument if the key has none.
Status order_chain(KeyStore& store);

// Whether it names the host: an address as such, or a name.
bool is_for(x509_st* certificate, const std::string& host);

// What tells a file from the one that replaces it; empty if there is none.
std::string stamp_of(const std::string& path);

}  // namespace synod::machine
