#include "platform/machine/crypto/x25519.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <array>
#include <vector>

namespace synod::machine {
namespace {

constexpr std::size_t x25519_key_size = 32;

}  // namespace

Result<Bytes> new_x25519_private_key() {
  std::array<unsigned char, x25519_key_size> key{};
  if (RAND_priv_bytes(key.data(), key.size()) != 1) {
    return Error{ErrorCode::internal, "there are no random numbers for a key"};
  }
  return Bytes(key.begin(), key.end());
}

Result<Bytes> x25519_public_key(ByteView private_key) {
  const std::vector<unsigned char> secret(private_key.begin(), private_key.end());
  EVP_PKEY* pair =
      EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, secret.data(), secret.size());
  std::array<unsigned char, x25519_key_size> key{};
  std::size_t size = key.size();
  const bool is_derived =
      pair != nullptr && EVP_PKEY_get_raw_public_key(pair, key.data(), &size) == 1;
  EVP_PKEY_free(pair);
  if (!is_derived) {
    return Error{ErrorCode::invalid_argument, "this is no private key of Curve25519"};
  }
  return Bytes(key.begin(), key.end());
}

}  // namespace synod::machine
