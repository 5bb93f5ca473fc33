#include "platform/machine/crypto/certificate_facts.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <memory>

#include "platform/base/bytes.h"
#include "platform/machine/crypto/key_store.h"
#include "platform/machine/crypto/result_cache.h"

namespace synod::machine {
namespace {

using MemoryBio = std::unique_ptr<BIO, decltype(&BIO_free)>;
using FactsCache = ResultCache<std::vector<CertificateFacts>>;
using DigestContext = std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)>;

MemoryBio reader_of(const std::string& text) {
  return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), &BIO_free};
}

std::string text_in(const MemoryBio& bio) {
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &bytes);
  return {bytes, static_cast<std::size_t>(size)};
}

// Without it OpenSSL would ask the terminal.
int no_password(char* /*target*/, int /*size*/, int /*writes*/, void* /*data*/) { return -1; }

std::vector<Certificate> parse_certificates(const std::string& pem) {
  std::vector<Certificate> all;
  const MemoryBio bio = reader_of(pem);
  while (X509* one = PEM_read_bio_X509(bio.get(), nullptr, no_password, nullptr)) {
    all.emplace_back(one);
  }
  ERR_clear_error();
  return all;
}

Key parse_key(const std::string& pem) {
  Key key(PEM_read_bio_PrivateKey(reader_of(pem).get(), nullptr, no_password, nullptr));
  ERR_clear_error();
  return key;
}

const unsigned char* octets_of(const std::string& text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string string_of(const ASN1_STRING* text) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
          static_cast<std::size_t>(ASN1_STRING_length(text))};
}

std::string common_name(const X509_NAME* name) {
  const int index = X509_NAME_get_index_by_NID(name, NID_commonName, -1);
  return index < 0 ? "" : string_of(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, index)));
}

WallTime wall_time_of(const ASN1_TIME* time) {
  std::tm parts = {};
  return WallTime{ASN1_TIME_to_tm(time, &parts) == 1 ? std::int64_t{::timegm(&parts)} * 1000 : 0};
}

// Returns whether one of them is an IP address.
bool add_hosts(X509* certificate, std::vector<std::string>* hosts) {
  auto* names = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  bool has_address = false;
  for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
    int type = 0;
    const void* value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names, i), &type);
    if (type != GEN_DNS && type != GEN_IPADD) {
      continue;
    }
    const std::string bytes = string_of(static_cast<const ASN1_STRING*>(value));
    std::array<char, INET6_ADDRSTRLEN> address{};
    if (type == GEN_DNS) {
      hosts->push_back(bytes);
    } else if (bytes.size() == sizeof(in_addr) || bytes.size() == sizeof(in6_addr)) {
      ::inet_ntop(bytes.size() == sizeof(in_addr) ? AF_INET : AF_INET6, bytes.data(),
                  address.data(), address.size());
      hosts->emplace_back(address.data());
      has_address = true;
    }
  }
  GENERAL_NAMES_free(names);
  return has_address;
}

}  // namespace

CertificateFacts facts_of(x509_st* certificate) {
  CertificateFacts facts;
  const MemoryBio pem(BIO_new(BIO_s_mem()), &BIO_free);
  PEM_write_bio_X509(pem.get(), certificate);
  facts.pem = text_in(pem);
  facts.name = common_name(X509_get_subject_name(certificate));
  facts.issuer = common_name(X509_get_issuer_name(certificate));
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  X509_pubkey_digest(certificate, EVP_sha256(), digest.data(), &size);
  facts.key_id = to_hex(ByteView(reinterpret_cast<const char*>(digest.data()), size));
  facts.issued = WallTime{wall_time_of(X509_get0_notBefore(certificate)).millis +
                          certificate_backdating_s * 1000};
  facts.expires = wall_time_of(X509_get0_notAfter(certificate));
  facts.is_authority = X509_check_ca(certificate) != 0;
  facts.is_root = facts.is_authority && X509_self_signed(certificate, 0) == 1;
  facts.is_node = add_hosts(certificate, &facts.hosts) &&
                  X509_check_purpose(certificate, X509_PURPOSE_SSL_SERVER, 0) == 1;
  return facts;
}

std::vector<CertificateFacts> certificates_in(const std::string& pem) {
  static auto* const cache = new FactsCache(8 << 20);  // a master sees the chain of each node
  return *cache->get(pem, [&pem] {
    std::vector<CertificateFacts> all;
    for (const Certificate& one : parse_certificates(pem)) {
      all.push_back(facts_of(one.get()));
    }
    return all;
  });
}

Result<std::vector<CertificateFacts>> read_certificates(const std::string& path,
                                                        const ports::Password& password) {
  static auto* const cache = new FactsCache(16 << 10);
  const std::string input =
      fmt::format("{}\n{}\n{}\n{}", path, stamp_of(path), stamp_of(password.path), password.text);
  return cache->get(input, [&]() -> Result<std::vector<CertificateFacts>> {
    SYNOD_TRY_ASSIGN(const KeyStore store, read_key_store(path, password));
    std::vector<CertificateFacts> all;
    for (const Certificate& one : store.certificates) {
      const bool is_own =
          store.key != nullptr && X509_check_private_key(one.get(), store.key.get()) == 1;
      all.insert(is_own ? all.begin() : all.end(), facts_of(one.get()));
    }
    ERR_clear_error();
    return all;
  });
}

std::string private_key_in(const std::string& pem) {
  const Key key = parse_key(pem);
  if (key == nullptr) {
    return "";
  }
  const MemoryBio out(BIO_new(BIO_s_mem()), &BIO_free);
  PEM_write_bio_PrivateKey(out.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  return text_in(out);
}

namespace {

Status verify_uncached(const std::string& chain, const std::string& roots, Expiry expiry) {
  const std::vector<Certificate> shown = parse_certificates(chain);
  if (shown.empty()) {
    return Error{ErrorCode::permission_denied, "there is no certificate"};
  }
  const std::unique_ptr<X509_STORE, decltype(&X509_STORE_free)> store(X509_STORE_new(),
                                                                      &X509_STORE_free);
  for (const Certificate& root : parse_certificates(roots)) {
    X509_STORE_add_cert(store.get(), root.get());
  }
  if (expiry == Expiry::ignored) {
    X509_STORE_set_flags(store.get(), X509_V_FLAG_NO_CHECK_TIME);
  }
  STACK_OF(X509)* others = sk_X509_new_null();
  for (const Certificate& one : shown) {
    sk_X509_push(others, one.get());
  }
  X509_STORE_CTX* context = X509_STORE_CTX_new();
  const bool valid = X509_STORE_CTX_init(context, store.get(), shown.front().get(), others) == 1 &&
                     X509_verify_cert(context) == 1;
  const std::string why = X509_verify_cert_error_string(X509_STORE_CTX_get_error(context));
  X509_STORE_CTX_free(context);
  sk_X509_free(others);
  ERR_clear_error();
  return valid ? Status() : Status(Error{ErrorCode::permission_denied, why});
}

}  // namespace

// The verdict changes with time only when one of the certificates begins or expires.
Status verify_chain(const std::string& chain, const std::string& roots, Expiry expiry) {
  static auto* const cache = new ResultCache<bool>(1 << 20);
  std::string input = fmt::format("{} {} {} {}{}", expiry == Expiry::checked, chain.size(),
                                  roots.size(), chain, roots);
  const std::int64_t now_ms = std::int64_t{std::time(nullptr)} * 1000;
  for (const std::string* pem : {&chain, &roots}) {
    for (const CertificateFacts& one : certificates_in(*pem)) {
      const std::int64_t begins_ms = one.issued.millis - certificate_backdating_s * 1000;
      input += begins_ms <= now_ms && now_ms < one.expires.millis ? '+' : '-';
    }
  }
  const auto verify = [&]() -> Result<bool> {
    SYNOD_TRY(verify_uncached(chain, roots, expiry));
    return true;
  };
  SYNOD_TRY(cache->get(input, verify));
  return {};
}

Result<std::string> sign_text(const std::string& key, const std::string& text) {
  const Key signer = parse_key(key);
  const DigestContext context(EVP_MD_CTX_new(), &EVP_MD_CTX_free);
  std::string signature(
      signer == nullptr ? 0 : static_cast<std::size_t>(EVP_PKEY_get_size(signer.get())), '\0');
  std::size_t size = signature.size();
  if (signer == nullptr ||
      EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, signer.get()) != 1 ||
      EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                     octets_of(text), text.size()) != 1) {
    ERR_clear_error();
    return Error{ErrorCode::invalid_argument, "the private key is missing or cannot sign"};
  }
  signature.resize(size);
  return signature;
}

bool is_signed_by(const std::string& certificate, const std::string& text,
                  const std::string& signature) {
  const std::vector<Certificate> all = parse_certificates(certificate);
  EVP_PKEY* key = all.empty() ? nullptr : X509_get0_pubkey(all.front().get());
  const DigestContext context(EVP_MD_CTX_new(), &EVP_MD_CTX_free);
  const bool valid = key != nullptr &&
                     EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key) == 1 &&
                     EVP_DigestVerify(context.get(), octets_of(signature), signature.size(),
                                      octets_of(text), text.size()) == 1;
  ERR_clear_error();
  return valid;
}

}  // namespace synod::machine
