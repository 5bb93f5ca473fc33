#include "platform/machine/crypto/p256_key.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include <array>

namespace synod::machine {
namespace {

using namespace std::string_literals;

constexpr int p256_secret_size = 32;
constexpr std::size_t p256_point_size = 65;

std::string p256_algorithm() {
  return "\x30\x13\x06\x07\x2a\x86\x48\xce\x3d\x02\x01\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07"s;
}

std::string p256_public_prefix() { return "\x30\x59"s + p256_algorithm() + "\x03\x42\x00"s; }

bool is_p256_point(const unsigned char* octets) {
  static const EC_GROUP* const group = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
  EC_POINT* point = EC_POINT_new(group);
  const bool is_valid = octets[0] == POINT_CONVERSION_UNCOMPRESSED && point != nullptr &&
                        EC_POINT_oct2point(group, point, octets, p256_point_size, nullptr) == 1;
  EC_POINT_free(point);
  return is_valid;
}

}  // namespace

EncodedKey encode_p256_key(const EVP_PKEY* key) {
  std::array<unsigned char, p256_point_size> point{};
  std::array<unsigned char, p256_secret_size> secret{};
  std::size_t size = 0;
  BIGNUM* number = nullptr;
  const bool is_whole = EVP_PKEY_get_octet_string_param(key, OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                                        point.size(), &size) == 1 &&
                        size == point.size() && is_p256_point(point.data()) &&
                        EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_PRIV_KEY, &number) == 1 &&
                        BN_bn2binpad(number, secret.data(), p256_secret_size) == p256_secret_size;
  BN_clear_free(number);
  if (!is_whole) {
    return {};
  }
  const std::string seen(point.begin(), point.end());
  return {"\x30\x81\x87\x02\x01\x00"s + p256_algorithm() + "\x04\x6d\x30\x6b\x02\x01\x01\x04\x20"s +
              std::string(secret.begin(), secret.end()) + "\xa1\x44\x03\x42\x00"s + seen,
          p256_public_prefix() + seen};
}

bool set_p256_public_key(X509* certificate, const std::string& der) {
  const std::string prefix = p256_public_prefix();
  if (der.size() != prefix.size() + p256_point_size || !der.starts_with(prefix)) {
    return false;
  }
  auto* point = static_cast<unsigned char*>(OPENSSL_memdup(&der[prefix.size()], p256_point_size));
  if (point == nullptr || !is_p256_point(point) ||
      X509_PUBKEY_set0_param(X509_get_X509_PUBKEY(certificate),
                             OBJ_nid2obj(NID_X9_62_id_ecPublicKey), V_ASN1_OBJECT,
                             OBJ_nid2obj(NID_X9_62_prime256v1), point, p256_point_size) != 1) {
    OPENSSL_free(point);
    return false;
  }
  return true;
}

}  // namespace synod::machine
