#include "platform/access/digest.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <cstdint>

#include "platform/base/check.h"

namespace synod::access {
namespace {

const unsigned char* as_unsigned(ByteView bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

}  // namespace

Bytes sha256(ByteView bytes) {
  Bytes out(32, '\0');
  SYNOD_CHECK(EVP_Digest(bytes.data(), bytes.size(), reinterpret_cast<unsigned char*>(out.data()),
                         nullptr, EVP_sha256(), nullptr) == 1);
  return out;
}

Bytes hmac_sha256(ByteView key, ByteView bytes) {
  Bytes out(32, '\0');
  unsigned int size = 0;
  SYNOD_CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), as_unsigned(bytes),
                   bytes.size(), reinterpret_cast<unsigned char*>(out.data()), &size) != nullptr);
  return out;
}

bool is_same_secret(ByteView a, ByteView b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::string to_hex(ByteView bytes) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string out;
  for (const char byte : bytes) {
    const auto value = static_cast<std::uint8_t>(byte);
    out += digits[value >> 4];
    out += digits[value & 15];
  }
  return out;
}

}  // namespace synod::access
