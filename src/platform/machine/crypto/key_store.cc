#include "platform/machine/crypto/key_store.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <fstream>
#include <string_view>

#include "platform/base/saved_text.h"
#include "platform/machine/crypto/java_key_store.h"
#include "platform/machine/posix/descriptor.h"

namespace synod::machine {

void FreeKey::operator()(evp_pkey_st* key) const { EVP_PKEY_free(key); }
void FreeCertificate::operator()(x509_st* certificate) const { X509_free(certificate); }

namespace {

constexpr std::size_t store_size_bytes_max = 16 << 20;

struct FreeBio {
  void operator()(BIO* bio) const { BIO_free(bio); }
};
using Bio = std::unique_ptr<BIO, FreeBio>;

Bio bio_of(std::string_view bytes) {
  return Bio(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
}

Result<std::string> read_whole(const std::string& path) {
  errno = 0;
  std::ifstream file(path, std::ios::binary);
  std::string bytes;
  std::array<char, 16 << 10> piece;
  while (file.read(piece.data(), piece.size()) || file.gcount() > 0) {
    bytes.append(piece.data(), static_cast<std::size_t>(file.gcount()));
    if (bytes.size() > store_size_bytes_max) {
      return Error{ErrorCode::too_large, path + ": larger than any key store"};
    }
  }
  if (!file.eof()) {
    return error_of(errno == 0 ? EIO : errno, path);
  }
  return bytes;
}

Result<std::string> word_of(const ports::Password& password) {
  if (password.path.empty()) {
    return password.text;
  }
  SYNOD_TRY_ASSIGN(const std::string saved, read_whole(password.path));
  const std::string text = to_utf8(saved);
  return text.substr(0, text.find_first_of("\r\n"));
}

Error broken(const std::string& what) {
  const unsigned long number = ERR_peek_last_error();
  const char* reason = ERR_reason_error_string(number);
  ERR_clear_error();
  return {ErrorCode::invalid_argument,
          what + (reason == nullptr ? "" : fmt::format(": {}", reason))};
}

// What OpenSSL asks for the word of an encrypted key; without this it would ask the terminal.
int give_word(char* target, int size, int /*writes*/, void* word) {
  const auto& text = *static_cast<const std::string*>(word);
  const std::size_t count = std::min(text.size(), static_cast<std::size_t>(size));
  std::copy_n(text.data(), count, target);
  return static_cast<int>(count);
}

// The blocks of a PEM file stand in any order.
Result<KeyStore> read_pem(const std::string& text, std::string word) {
  KeyStore store;
  ERR_clear_error();
  const Bio certificates = bio_of(text);
  while (X509* one = PEM_read_bio_X509_AUX(certificates.get(), nullptr, give_word, &word)) {
    store.certificates.emplace_back(one);
  }
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) {
    return broken(fmt::format("certificate {} in it", store.certificates.size() + 1));
  }
  ERR_clear_error();
  if (text.contains("PRIVATE KEY-----")) {
    store.key.reset(PEM_read_bio_PrivateKey(bio_of(text).get(), nullptr, give_word, &word));
    if (store.key == nullptr) {
      return broken(word.empty() ? "the key in it cannot be read without its password"
                                 : "the key in it cannot be read with this password");
    }
  }
  return store;
}

Result<KeyStore> read_pkcs12(const std::string& bytes, const std::string& word) {
  ERR_clear_error();
  PKCS12* raw = d2i_PKCS12_bio(bio_of(bytes).get(), nullptr);
  const std::unique_ptr<PKCS12, decltype(&PKCS12_free)> file(raw, &PKCS12_free);
  if (file == nullptr) {
    return broken("neither PEM nor PKCS12 nor JKS");
  }
  EVP_PKEY* key = nullptr;
  X509* own = nullptr;
  STACK_OF(X509)* others = nullptr;
  const bool parsed = PKCS12_parse(file.get(), word.c_str(), &key, &own, &others) == 1;
  KeyStore store;
  store.key.reset(key);
  if (own != nullptr) {
    store.certificates.emplace_back(own);
  }
  while (others != nullptr && sk_X509_num(others) > 0) {
    store.certificates.emplace_back(sk_X509_shift(others));
  }
  sk_X509_free(others);
  if (parsed) {
    return store;
  }
  const unsigned long number = ERR_peek_last_error();
  if (ERR_GET_REASON(number) == PKCS12_R_MAC_VERIFY_FAILURE) {
    ERR_clear_error();
    return Error{ErrorCode::invalid_argument, "wrong password"};
  }
  return broken(
      "PKCS12 that cannot be read; if an old program wrote it, import it into a new one: keytool "
      "-importkeystore -srckeystore OLD -destkeystore NEW -deststoretype PKCS12");
}

bool begins_with(std::string_view bytes, std::initializer_list<unsigned char> with) {
  return bytes.size() >= with.size() &&
         std::equal(with.begin(), with.end(), bytes.begin(),
                    [](unsigned char a, char b) { return a == static_cast<unsigned char>(b); });
}

Result<KeyStore> read_any(const std::string& path, const std::string& bytes, std::string word) {
  if (is_java_key_store(bytes)) {
    return read_java_key_store(bytes, word);
  }
  if (begins_with(bytes, {0xce, 0xce, 0xce, 0xce})) {
    return Error{ErrorCode::unsupported,
                 fmt::format("a key store of the kind JCEKS, which only Java reads; convert "
                             "it: keytool -importkeystore -srckeystore {} -destkeystore {}.p12 "
                             "-deststoretype PKCS12",
                             path, path)};
  }
  if (begins_with(bytes, {0x30})) {
    return read_pkcs12(bytes, word);
  }
  const std::string text = to_utf8(bytes);
  if (!text.contains("-----BEGIN ")) {
    return Error{ErrorCode::invalid_argument,
                 bytes.empty() ? "it is empty" : "neither PEM nor PKCS12 nor JKS"};
  }
  return read_pem(text, std::move(word));
}

}  // namespace

Result<KeyStore> read_key_store(const std::string& path, const ports::Password& password) {
  SYNOD_TRY_ASSIGN(const std::string bytes, read_whole(path));
  SYNOD_TRY_ASSIGN(std::string word, word_of(password));
  Result<KeyStore> store = read_any(path, bytes, std::move(word));
  return store ? std::move(store) : with_context(path, std::move(store).error());
}

std::string stamp_of(const std::string& path) {
  struct stat facts {};
  return path.empty() || ::stat(path.c_str(), &facts) != 0
             ? ""
             : fmt::format("{}:{}:{}.{}", facts.st_ino, facts.st_size, facts.st_mtim.tv_sec,
                           facts.st_mtim.tv_nsec);
}

Status order_chain(KeyStore& store) {
  std::vector<Certificate> chain;
  const auto take = [&](const auto& fits) {
    const auto found = std::find_if(store.certificates.begin(), store.certificates.end(), fits);
    if (found == store.certificates.end()) {
      return false;
    }
    chain.push_back(std::move(*found));
    store.certificates.erase(found);
    return true;
  };
  const bool owned = take([&](const Certificate& one) {
    return X509_check_private_key(one.get(), store.key.get()) == 1;
  });
  ERR_clear_error();  // of those that did not fit
  if (!owned) {
    return Error{ErrorCode::invalid_argument, "no certificate matches the key"};
  }
  while (take([&](const Certificate& one) {
    return X509_check_issued(one.get(), chain.back().get()) == X509_V_OK;
  })) {
  }
  store.certificates = std::move(chain);
  return {};
}

bool is_for(x509_st* certificate, const std::string& host) {
  return X509_check_ip_asc(certificate, host.c_str(), 0) == 1 ||
         X509_check_host(certificate, host.data(), host.size(), 0, nullptr) == 1;
}

}  // namespace synod::machine
