#include "platform/machine/crypto/java_key_store.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <openssl/x509.h>

#include <cstdint>

#include "platform/base/bytes.h"

namespace synod::machine {
namespace {

constexpr std::string_view jks_magic("\xfe\xed\xfe\xed", 4);
constexpr std::string_view whitener = "Mighty Aphrodite";
constexpr std::size_t digest_size = SHA_DIGEST_LENGTH;

Error bad_jks(std::string message) { return {ErrorCode::invalid_argument, std::move(message)}; }

std::string sha1_of(std::string_view first, std::string_view second) {
  const std::string all = std::string(first) + std::string(second);
  std::string digest(digest_size, '\0');
  SHA1(reinterpret_cast<const unsigned char*>(all.data()), all.size(),
       reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

// UTF-8 as Java's characters, each two bytes, the high one first.
std::string wide(std::string_view text) {
  std::string out;
  const auto put = [&out](std::uint32_t unit) {
    out += static_cast<char>(unit >> 8);
    out += static_cast<char>(unit & 0xff);
  };
  for (std::size_t i = 0; i < text.size();) {
    const auto first = static_cast<unsigned char>(text[i++]);
    const int more = first >= 0xf0 ? 3 : first >= 0xe0 ? 2 : first >= 0xc0 ? 1 : 0;
    std::uint32_t point = more == 0 ? first : first & (0x3fU >> more);
    for (int left = more; left > 0 && i < text.size(); --left) {
      point = point << 6 | (static_cast<unsigned char>(text[i++]) & 0x3fU);
    }
    if (point >= 0x10000) {
      put(0xd800 + ((point - 0x10000) >> 10));
      put(0xdc00 + (point & 0x3ff));
    } else {
      put(point);
    }
  }
  return out;
}

// Java's numbers have their high byte first.
std::uint32_t java_number(ByteReader& in, std::size_t size) {
  std::uint32_t value = 0;
  for (const char byte : in.raw(size)) {
    value = value << 8 | static_cast<unsigned char>(byte);
  }
  return value;
}

ByteView java_bytes(ByteReader& in, std::size_t size_of_length) {
  return in.raw(java_number(in, size_of_length));
}

// Salt, the hidden bytes, a digest of the password and the bytes. The stream that hides them is
// made of digests of the password and what came last, the salt at first.
Result<Key> reveal(ByteView kept, const std::string& password) {
  const auto* der = reinterpret_cast<const unsigned char*>(kept.data());
  X509_SIG* const raw = d2i_X509_SIG(nullptr, &der, static_cast<long>(kept.size()));
  const std::unique_ptr<X509_SIG, decltype(&X509_SIG_free)> wrapped(raw, &X509_SIG_free);
  const ASN1_OCTET_STRING* hidden = nullptr;
  if (wrapped != nullptr) {
    X509_SIG_get0(wrapped.get(), nullptr, &hidden);
  }
  if (hidden == nullptr || static_cast<std::size_t>(ASN1_STRING_length(hidden)) < 2 * digest_size) {
    return bad_jks("the key in it is damaged");
  }
  const ByteView bytes(reinterpret_cast<const char*>(ASN1_STRING_get0_data(hidden)),
                       static_cast<std::size_t>(ASN1_STRING_length(hidden)));
  std::string plain(bytes.substr(digest_size, bytes.size() - 2 * digest_size));
  std::string stream(bytes.substr(0, digest_size));
  for (std::size_t i = 0; i < plain.size(); ++i) {
    if (i % digest_size == 0) {
      stream = sha1_of(password, stream);
    }
    plain[i] = static_cast<char>(plain[i] ^ stream[i % digest_size]);
  }
  if (sha1_of(password, plain) != bytes.substr(bytes.size() - digest_size)) {
    return bad_jks("the key's password differs from the store's");
  }
  const auto* info = reinterpret_cast<const unsigned char*>(plain.data());
  Key key(d2i_AutoPrivateKey(nullptr, &info, static_cast<long>(plain.size())));
  return key == nullptr ? Result<Key>(bad_jks("the key in it is of an unknown type"))
                        : Result<Key>(std::move(key));
}

bool take_certificate(ByteReader& in, std::uint32_t version, KeyStore& store) {
  if (version == 2) {
    java_bytes(in, 2);  // "X.509"
  }
  const ByteView der = java_bytes(in, 4);
  const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
  Certificate one(d2i_X509(nullptr, &bytes, static_cast<long>(der.size())));
  const bool taken = in.ok() && one != nullptr;
  if (taken) {
    store.certificates.push_back(std::move(one));
  }
  return taken;
}

Status take_entries(ByteReader& in, const std::string& password, KeyStore& store) {
  const std::uint32_t version = java_number(in, 4);
  if (version != 1 && version != 2) {
    return bad_jks("a JKS store of an unknown version");
  }
  for (std::uint32_t left = java_number(in, 4); left > 0; --left) {
    const std::uint32_t kind = java_number(in, 4);
    java_bytes(in, 2);  // its alias
    in.raw(8);          // when it was made
    std::uint32_t certificates = 1;
    if (kind == 1) {
      const ByteView kept = java_bytes(in, 4);
      if (store.key == nullptr && in.ok()) {
        SYNOD_TRY_ASSIGN(store.key, reveal(kept, password));
      }
      certificates = java_number(in, 4);
    }
    for (; certificates > 0; --certificates) {
      if ((kind != 1 && kind != 2) || !take_certificate(in, version, store)) {
        return bad_jks("a damaged JKS store");
      }
    }
  }
  return in.done() ? Status() : Status(bad_jks("a damaged JKS store"));
}

}  // namespace

bool is_java_key_store(std::string_view bytes) { return bytes.starts_with(jks_magic); }

Result<KeyStore> read_java_key_store(std::string_view bytes, std::string_view password) {
  if (!is_java_key_store(bytes) || bytes.size() < jks_magic.size() + digest_size) {
    return bad_jks("a damaged JKS store");
  }
  const std::string_view whole = bytes.substr(0, bytes.size() - digest_size);
  const std::string word = wide(password);
  const std::string check = sha1_of(word + std::string(whitener), whole);
  if (!password.empty() && check != bytes.substr(whole.size())) {
    return bad_jks("wrong password, or the store is damaged");
  }
  ERR_clear_error();
  KeyStore store;
  ByteReader in(whole.substr(jks_magic.size()));
  const Status taken = take_entries(in, word, store);
  ERR_clear_error();
  return taken ? Result<KeyStore>(std::move(store)) : Result<KeyStore>(taken.error());
}

}  // namespace synod::machine
