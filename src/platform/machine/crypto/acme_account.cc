#include "platform/machine/crypto/acme_account.h"

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/sha.h>

#include <array>
#include <memory>

#include "platform/base/text/base64.h"
#include "platform/machine/crypto/certificate_facts.h"
#include "platform/machine/crypto/key_store.h"

namespace synod::machine {
namespace {

using Octets256 = std::array<unsigned char, 32>;

std::string base64url_of(const Octets256& octets) {
  return text::to_base64url(std::string(octets.begin(), octets.end()));
}

std::string coordinate_of(const Key& key, const char* name) {
  BIGNUM* number = nullptr;
  Octets256 octets{};
  const bool fits = EVP_PKEY_get_bn_param(key.get(), name, &number) == 1 &&
                    BN_bn2binpad(number, octets.data(), octets.size()) > 0;
  BN_free(number);
  return fits ? base64url_of(octets) : "";
}

}  // namespace

Result<AcmeAccount> acme_account_of(const std::string& key) {
  using OwnedBio = std::unique_ptr<BIO, decltype(&BIO_free)>;
  const std::string plain = private_key_in(key);  // never asks for a password
  const OwnedBio in(BIO_new_mem_buf(plain.data(), static_cast<int>(plain.size())), &BIO_free);
  const Key parsed(PEM_read_bio_PrivateKey(in.get(), nullptr, nullptr, nullptr));
  std::array<char, 32> curve{};
  const OwnedBio out(BIO_new(BIO_s_mem()), &BIO_free);
  if (parsed == nullptr ||
      EVP_PKEY_get_group_name(parsed.get(), curve.data(), curve.size(), nullptr) != 1 ||
      std::string_view(curve.data()) != SN_X9_62_prime256v1 ||
      PEM_write_bio_PrivateKey_traditional(out.get(), parsed.get(), nullptr, nullptr, 0, nullptr,
                                           nullptr) != 1) {
    ERR_clear_error();
    return Error{ErrorCode::invalid_argument, "an ACME account needs a P-256 key, as PEM"};
  }
  const std::string jwk = R"({"crv":"P-256","kty":"EC","x":")" +
                          coordinate_of(parsed, OSSL_PKEY_PARAM_EC_PUB_X) + R"(","y":")" +
                          coordinate_of(parsed, OSSL_PKEY_PARAM_EC_PUB_Y) + "\"}";
  Octets256 digest{};
  EVP_Digest(jwk.data(), jwk.size(), digest.data(), nullptr, EVP_sha256(), nullptr);
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(out.get(), &bytes);
  return AcmeAccount{{bytes, static_cast<std::size_t>(size)}, base64url_of(digest)};
}

}  // namespace synod::machine
