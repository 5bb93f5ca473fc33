// Keys of the curve P-256 as DER, which has a fixed layout. OpenSSL 3.0 needs about a millisecond
// to encode or decode a key, and each start of a task would need four of these.
//
// Source  RFC 5480 (public keys), RFC 5208 and RFC 5915 (private keys).
#pragma once

#include <openssl/types.h>

#include <string>

namespace synod::machine {

// Both are empty if the key is of another kind.
struct EncodedKey {
  std::string private_key;
  std::string public_key;
};
EncodedKey encode_p256_key(const EVP_PKEY* key);

// False if `der` is no uncompressed point of the curve.
bool set_p256_public_key(X509* certificate, const std::string& der);

}  // namespace synod::machine
