#include "platform/machine/crypto/authority.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <arpa/inet.h>

#include <array>
#include <memory>

#include "platform/machine/crypto/certificate_facts.h"
#include "platform/machine/crypto/key_store.h"
#include "platform/machine/crypto/p256_key.h"
#include "platform/machine/crypto/result_cache.h"

namespace synod::machine {
namespace {

constexpr long day_s = 24 * 3600;

Error signing_error(const std::string& what) {
  const char* reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return {ErrorCode::internal, what + ": " + (reason == nullptr ? "failed" : reason)};
}

template <typename Write>
std::string written_by(const Write& write) {
  BIO* bio = BIO_new(BIO_s_mem());
  write(bio);
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(bio, &bytes);
  std::string text(bytes, static_cast<std::size_t>(size));
  BIO_free(bio);
  return text;
}

bool add_name(X509_NAME* name, const char* field, const std::string& value) {
  return value.empty() ||
         X509_NAME_add_entry_by_txt(name, field, MBSTRING_UTF8,
                                    reinterpret_cast<const unsigned char*>(value.data()),
                                    static_cast<int>(value.size()), -1, 0) == 1;
}

bool add_extension(X509* certificate, X509* issuer, int kind, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str());
  const bool added = extension != nullptr && X509_add_ext(certificate, extension, -1) == 1;
  X509_EXTENSION_free(extension);
  return added;
}

bool is_address(const std::string& host) {
  unsigned char bytes[sizeof(in6_addr)];
  return ::inet_pton(AF_INET, host.c_str(), bytes) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), bytes) == 1;
}

// OpenSSL reads a list here: a comma would begin another item.
Result<std::string> host_list(const std::vector<std::string>& hosts) {
  std::string list;
  for (const std::string& host : hosts) {
    if (host.empty() || host.find_first_of(", \t\r\n") != std::string::npos) {
      return Error{ErrorCode::invalid_argument, "\"" + host + "\" is not a valid host"};
    }
    list += (list.empty() ? "" : ",") + std::string(is_address(host) ? "IP:" : "DNS:") + host;
  }
  return list;
}

// Everything but key, issuer and signature.
Result<Certificate> begin_without_key(const CertificateWish& wish) {
  Certificate certificate(X509_new());
  X509* one = certificate.get();
  constexpr int serial_bits = 127;  // positive, and no two alike
  BIGNUM* serial = BN_new();
  const bool numbered = BN_rand(serial, serial_bits, BN_RAND_TOP_ANY, BN_RAND_BOTTOM_ANY) == 1 &&
                        BN_to_ASN1_INTEGER(serial, X509_get_serialNumber(one)) != nullptr;
  BN_free(serial);
  X509_NAME* name = X509_get_subject_name(one);
  if (!numbered || X509_set_version(one, X509_VERSION_3) != 1 ||
      X509_gmtime_adj(X509_getm_notBefore(one), -certificate_backdating_s) == nullptr ||
      X509_gmtime_adj(X509_getm_notAfter(one), wish.days * day_s) == nullptr ||
      !add_name(name, "O", wish.organization) || !add_name(name, "CN", wish.name)) {
    return signing_error("certificate of " + wish.name);
  }
  return certificate;
}

Result<Certificate> begin_certificate(const CertificateWish& wish, EVP_PKEY* key) {
  SYNOD_TRY_ASSIGN(Certificate certificate, begin_without_key(wish));
  if (X509_set_pubkey(certificate.get(), key) != 1) {
    return signing_error("certificate of " + wish.name);
  }
  return certificate;
}

std::string pem_of(const char* label, const std::string& der) {
  return written_by([&](BIO* bio) {
    PEM_write_bio(bio, label, "", reinterpret_cast<const unsigned char*>(der.data()),
                  static_cast<long>(der.size()));
  });
}

// Empty if there is no such block.
std::string der_of(const char* label, const std::string& pem) {
  BIO* bio = BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()));
  unsigned char* bytes = nullptr;
  long size = 0;
  const auto no_password = [](char*, int, int, void*) { return -1; };
  PEM_bytes_read_bio(&bytes, &size, nullptr, label, bio, no_password, nullptr);
  std::string der(bytes, bytes + size);
  OPENSSL_free(bytes);
  BIO_free(bio);
  return der;
}

Identity identity_of(X509* certificate, EVP_PKEY* key) {
  return {written_by([&](BIO* bio) { PEM_write_bio_X509(bio, certificate); }),
          written_by([&](BIO* bio) {
            PEM_write_bio_PrivateKey(bio, key, nullptr, nullptr, 0, nullptr, nullptr);
          })};
}

template <typename T, typename Read>
T read_back(const std::string& pem, const Read& read) {
  BIO* bio = BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()));
  T read_one(read(bio, nullptr, nullptr, nullptr));
  BIO_free(bio);
  return read_one;
}

template <typename T, void (*release)(T*)>
struct Release {
  void operator()(T* one) const { release(one); }
};
template <typename T, void (*release)(T*)>
using Owned = std::unique_ptr<T, Release<T, release>>;

// The key whose private half is that number.
Key key_of(const EC_GROUP* group, const BIGNUM* secret) {
  const Owned<EC_POINT, EC_POINT_free> point(EC_POINT_new(group));
  const Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free> parts(OSSL_PARAM_BLD_new());
  std::array<unsigned char, 65> seen{};  // uncompressed
  if (EC_POINT_mul(group, point.get(), secret, nullptr, nullptr, nullptr) != 1 ||
      EC_POINT_point2oct(group, point.get(), POINT_CONVERSION_UNCOMPRESSED, seen.data(),
                         seen.size(), nullptr) != seen.size() ||
      OSSL_PARAM_BLD_push_utf8_string(parts.get(), OSSL_PKEY_PARAM_GROUP_NAME, "P-256", 0) != 1 ||
      OSSL_PARAM_BLD_push_BN(parts.get(), OSSL_PKEY_PARAM_PRIV_KEY, secret) != 1 ||
      OSSL_PARAM_BLD_push_octet_string(parts.get(), OSSL_PKEY_PARAM_PUB_KEY, seen.data(),
                                       seen.size()) != 1) {
    return nullptr;
  }
  const Owned<OSSL_PARAM, OSSL_PARAM_free> list(OSSL_PARAM_BLD_to_param(parts.get()));
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(
      EVP_PKEY_CTX_new_from_name(nullptr, "EC", nullptr));
  EVP_PKEY* key = nullptr;
  if (EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_KEYPAIR, list.get()) != 1) {
    return nullptr;
  }
  return Key(key);
}

// By a digest that is twice as long as a key: no key is likelier than another.
Key key_from(const std::string& secret) {
  const std::string text = "the authority of apps\n" + secret;
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  const Owned<EC_GROUP, EC_GROUP_free> group(EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1));
  const Owned<BN_CTX, BN_CTX_free> context(BN_CTX_new());
  const Owned<BIGNUM, BN_clear_free> number(BN_new());
  const Owned<BIGNUM, BN_free> most(BN_dup(EC_GROUP_get0_order(group.get())));
  if (EVP_Digest(text.data(), text.size(), digest.data(), &size, EVP_sha512(), nullptr) != 1 ||
      BN_bin2bn(digest.data(), static_cast<int>(size), number.get()) == nullptr ||
      BN_sub_word(most.get(), 1) != 1 ||
      BN_nnmod(number.get(), number.get(), most.get(), context.get()) != 1 ||
      BN_add_word(number.get(), 1) != 1) {
    return nullptr;
  }
  return key_of(group.get(), number.get());
}

// Signs what begin_certificate has begun, for whoever serves and dials.
bool end_certificate(X509* one, X509* issuer, EVP_PKEY* issuer_key, const char* purposes,
                     const std::string& names) {
  return X509_set_issuer_name(one, X509_get_subject_name(issuer)) == 1 &&
         add_extension(one, issuer, NID_basic_constraints, "critical,CA:FALSE") &&
         add_extension(one, issuer, NID_key_usage, "critical,digitalSignature") &&
         add_extension(one, issuer, NID_ext_key_usage, purposes) &&
         add_extension(one, issuer, NID_authority_key_identifier, "keyid") &&
         (names.empty() || add_extension(one, issuer, NID_subject_alt_name, names)) &&
         X509_sign(one, issuer_key, EVP_sha256()) != 0;
}

// Parsed once, because it signs for each task that starts.
Result<std::shared_ptr<const KeyStore>> parsed_authority(const Identity& authority) {
  using Parsed = std::shared_ptr<const KeyStore>;
  static auto* const cache = new ResultCache<Parsed>(8 << 10);
  return cache->get(authority.certificate + authority.key, [&]() -> Result<Parsed> {
    const auto store = std::make_shared<KeyStore>();
    store->certificates.push_back(read_back<Certificate>(authority.certificate, PEM_read_bio_X509));
    store->key = read_back<Key>(authority.key, PEM_read_bio_PrivateKey);
    if (store->certificates.front() == nullptr || store->key == nullptr) {
      return signing_error("the CA's certificate and key");
    }
    return Parsed(store);
  });
}

Result<Identity> authority_by(const Key& key, Certificate certificate, const std::string& name) {
  X509* one = certificate.get();
  if (X509_set_issuer_name(one, X509_get_subject_name(one)) != 1 ||
      !add_extension(one, one, NID_basic_constraints, "critical,CA:TRUE") ||
      !add_extension(one, one, NID_key_usage, "critical,keyCertSign,cRLSign") ||
      !add_extension(one, one, NID_subject_key_identifier, "hash") ||
      X509_sign(one, key.get(), EVP_sha256()) == 0) {
    return signing_error("certificate of " + name);
  }
  return identity_of(one, key.get());
}

}  // namespace

Result<Identity> make_authority(const CertificateWish& wish) {
  const Key key(EVP_EC_gen("P-256"));
  SYNOD_TRY_ASSIGN(Certificate certificate, begin_certificate(wish, key.get()));
  return authority_by(key, std::move(certificate), wish.name);
}

Result<Identity> make_certificate(const Identity& authority, const CertificateWish& wish) {
  const auto issuer = read_back<Certificate>(authority.certificate, PEM_read_bio_X509);
  const auto issuer_key = read_back<Key>(authority.key, PEM_read_bio_PrivateKey);
  if (issuer == nullptr || issuer_key == nullptr) {
    return signing_error("the CA's certificate and key");
  }
  SYNOD_TRY_ASSIGN(const std::string hosts, host_list(wish.hosts));
  const Key key(EVP_EC_gen("P-256"));
  SYNOD_TRY_ASSIGN(const Certificate certificate, begin_certificate(wish, key.get()));
  X509* one = certificate.get();
  const char* purposes = hosts.empty() ? "clientAuth" : "serverAuth,clientAuth";
  if (!end_certificate(one, issuer.get(), issuer_key.get(), purposes, hosts)) {
    return signing_error("certificate of " + wish.name);
  }
  return identity_of(one, key.get());
}

Result<Identity> make_intermediate(const Identity& root, const std::string& name) {
  const auto issuer = read_back<Certificate>(root.certificate, PEM_read_bio_X509);
  const auto issuer_key = read_back<Key>(root.key, PEM_read_bio_PrivateKey);
  if (issuer == nullptr || issuer_key == nullptr) {
    return signing_error("the CA's certificate and key");
  }
  const Key key(EVP_EC_gen("P-256"));
  SYNOD_TRY_ASSIGN(const Certificate certificate, begin_certificate({.name = name}, key.get()));
  X509* one = certificate.get();
  if (X509_set1_notAfter(one, X509_get0_notAfter(issuer.get())) != 1 ||
      X509_set_issuer_name(one, X509_get_subject_name(issuer.get())) != 1 ||
      !add_extension(one, issuer.get(), NID_basic_constraints, "critical,CA:TRUE,pathlen:0") ||
      !add_extension(one, issuer.get(), NID_key_usage, "critical,keyCertSign") ||
      !add_extension(one, issuer.get(), NID_subject_key_identifier, "hash") ||
      !add_extension(one, issuer.get(), NID_authority_key_identifier, "keyid") ||
      X509_sign(one, issuer_key.get(), EVP_sha256()) == 0) {
    return signing_error("certificate of " + name);
  }
  return identity_of(one, key.get());
}

Result<std::string> renew_certificate(const Identity& authority, const std::string& certificate,
                                      const std::string& public_key, long seconds,
                                      WallTime issued) {
  const auto issuer = read_back<Certificate>(authority.certificate, PEM_read_bio_X509);
  const auto issuer_key = read_back<Key>(authority.key, PEM_read_bio_PrivateKey);
  const auto former = read_back<Certificate>(certificate, PEM_read_bio_X509);
  const auto key = read_back<Key>(public_key, PEM_read_bio_PUBKEY);
  if (issuer == nullptr || issuer_key == nullptr || former == nullptr || key == nullptr) {
    return signing_error("the certificate to renew");
  }
  SYNOD_TRY_ASSIGN(const Certificate renewed, begin_certificate({}, key.get()));
  X509* one = renewed.get();
  X509_EXTENSION* hosts =
      X509_get_ext(former.get(), X509_get_ext_by_NID(former.get(), NID_subject_alt_name, -1));
  const char* purposes = hosts == nullptr ? "clientAuth" : "serverAuth,clientAuth";
  if ((hosts != nullptr && X509_add_ext(one, hosts, -1) != 1) ||
      ASN1_TIME_set(X509_getm_notBefore(one), issued.millis / 1000 - certificate_backdating_s) ==
          nullptr ||
      X509_set_subject_name(one, X509_get_subject_name(former.get())) != 1 ||
      X509_gmtime_adj(X509_getm_notAfter(one), seconds) == nullptr ||
      !end_certificate(one, issuer.get(), issuer_key.get(), purposes, "")) {
    return signing_error("the renewed certificate");
  }
  return written_by([&](BIO* bio) { PEM_write_bio_X509(bio, one); });
}

Result<Identity> extend_authority(const Identity& root, int days) {
  const auto former = read_back<Certificate>(root.certificate, PEM_read_bio_X509);
  const auto key = read_back<Key>(root.key, PEM_read_bio_PrivateKey);
  if (former == nullptr || key == nullptr) {
    return signing_error("the CA's certificate and key");
  }
  SYNOD_TRY_ASSIGN(Certificate certificate,
                   begin_certificate({.name = "", .days = days}, key.get()));
  if (X509_set_subject_name(certificate.get(), X509_get_subject_name(former.get())) != 1) {
    return signing_error("the CA's certificate");
  }
  return authority_by(key, std::move(certificate), "the CA");
}

Result<Identity> app_authority(const std::string& secret) {
  const Key key = key_from(secret);
  if (key == nullptr) {
    return signing_error("the workload CA");
  }
  CertificateWish wish;
  wish.name = "apps";
  wish.organization = "synod";
  SYNOD_TRY_ASSIGN(Certificate certificate, begin_certificate(wish, key.get()));
  // The same on all masters, and however often it is made: programs may keep it.
  if (ASN1_TIME_set_string(X509_getm_notBefore(certificate.get()), "20200101000000Z") != 1 ||
      ASN1_TIME_set_string(X509_getm_notAfter(certificate.get()), "99991231235959Z") != 1) {
    return signing_error("the workload CA");
  }
  return authority_by(key, std::move(certificate), wish.name);
}

Result<KeyPair> make_key() {
  const Key key(EVP_EC_gen("P-256"));
  const EncodedKey encoded = key == nullptr ? EncodedKey() : encode_p256_key(key.get());
  if (encoded.private_key.empty()) {
    return signing_error("a key");
  }
  return KeyPair{pem_of(PEM_STRING_PKCS8INF, encoded.private_key),
                 pem_of(PEM_STRING_PUBLIC, encoded.public_key)};
}

Result<std::string> sign_app(const Identity& authority, const std::string& public_key,
                             const std::string& uri, int days) {
  SYNOD_TRY_ASSIGN(const auto issuer, parsed_authority(authority));
  if (uri.find_first_of(", \t\r\n") != std::string::npos) {  // OpenSSL reads a list here
    return Error{ErrorCode::invalid_argument, "\"" + uri + "\" is not valid in a certificate"};
  }
  CertificateWish wish;
  wish.days = days;
  SYNOD_TRY_ASSIGN(const Certificate certificate, begin_without_key(wish));
  if (!set_p256_public_key(certificate.get(), der_of(PEM_STRING_PUBLIC, public_key))) {
    const auto key = read_back<Key>(public_key, PEM_read_bio_PUBKEY);
    if (key == nullptr || X509_set_pubkey(certificate.get(), key.get()) != 1) {
      return signing_error("the public key of " + uri);
    }
  }
  if (!end_certificate(certificate.get(), issuer->certificates.front().get(), issuer->key.get(),
                       "serverAuth,clientAuth", "critical,URI:" + uri)) {
    return signing_error("certificate of " + uri);
  }
  return written_by([&](BIO* bio) { PEM_write_bio_X509(bio, certificate.get()); });
}

Result<std::string> pkcs12_of(const Identity& identity, const std::string& authority,
                              const std::string& name, const std::string& password) {
  const auto own = read_back<Certificate>(identity.certificate, PEM_read_bio_X509);
  const auto issuer = read_back<Certificate>(authority, PEM_read_bio_X509);
  const auto key = read_back<Key>(identity.key, PEM_read_bio_PrivateKey);
  if (own == nullptr || issuer == nullptr || key == nullptr) {
    return signing_error("the certificates and the key of " + name);
  }
  STACK_OF(X509)* others = sk_X509_new_null();
  sk_X509_push(others, issuer.get());
  PKCS12* file =
      PKCS12_create(password.c_str(), name.c_str(), key.get(), own.get(), others, 0, 0, 0, 0, 0);
  sk_X509_free(others);
  if (file == nullptr) {
    return signing_error("PKCS12 of " + name);
  }
  std::string bytes = written_by([file](BIO* bio) { i2d_PKCS12_bio(bio, file); });
  PKCS12_free(file);
  return bytes;
}

Result<std::string> make_password() {
  constexpr std::string_view letters = "abcdefghijkmnpqrstuvwxyz23456789";
  std::array<unsigned char, 24> bytes{};
  if (RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) != 1) {
    return signing_error("a password");
  }
  std::string password;
  for (const unsigned char byte : bytes) {
    password += letters[byte % letters.size()];
  }
  return password;
}

bool is_client_only(const std::string& pem) {
  const auto certificate = read_back<Certificate>(pem, PEM_read_bio_X509);
  return certificate != nullptr &&
         X509_check_purpose(certificate.get(), X509_PURPOSE_SSL_SERVER, 0) != 1;
}

}  // namespace synod::machine
