#include "platform/access/cipher.h"

#include <openssl/evp.h>

#include <memory>

#include "platform/base/check.h"

namespace synod::access {
namespace {

constexpr std::size_t tag_size_bytes = 16;

using Context = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

const unsigned char* read_from(ByteView bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
unsigned char* write_to(Bytes& bytes, std::size_t at = 0) {
  return reinterpret_cast<unsigned char*>(bytes.data() + at);
}

Context context_for(ByteView key) {
  SYNOD_CHECK(key.size() == cipher_key_size_bytes);
  Context context(EVP_CIPHER_CTX_new(), &EVP_CIPHER_CTX_free);
  SYNOD_CHECK(context != nullptr);
  return context;
}

}  // namespace

Bytes encrypted(ByteView key, const Nonce& nonce, ByteView bound, ByteView plain) {
  const Context context = context_for(key);
  const ByteView salt(nonce.data(), nonce.size());
  Bytes out(salt);
  out.resize(salt.size() + plain.size() + tag_size_bytes);
  int size = 0;
  SYNOD_CHECK(EVP_EncryptInit_ex(context.get(), EVP_aes_256_gcm(), nullptr, read_from(key),
                                 read_from(salt)) == 1);
  SYNOD_CHECK(EVP_EncryptUpdate(context.get(), nullptr, &size, read_from(bound),
                                static_cast<int>(bound.size())) == 1);
  SYNOD_CHECK(EVP_EncryptUpdate(context.get(), write_to(out, salt.size()), &size, read_from(plain),
                                static_cast<int>(plain.size())) == 1);
  const std::size_t end = salt.size() + plain.size();
  SYNOD_CHECK(EVP_EncryptFinal_ex(context.get(), write_to(out, end), &size) == 1);
  SYNOD_CHECK(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_GET_TAG, tag_size_bytes,
                                  write_to(out, end)) == 1);
  return out;
}

std::optional<Bytes> decrypted(ByteView key, ByteView bound, ByteView hidden) {
  if (hidden.size() < cipher_nonce_size_bytes + tag_size_bytes) {
    return std::nullopt;
  }
  const Context context = context_for(key);
  const ByteView inner = hidden.substr(cipher_nonce_size_bytes,
                                       hidden.size() - cipher_nonce_size_bytes - tag_size_bytes);
  Bytes tag(hidden.substr(hidden.size() - tag_size_bytes));
  Bytes out(inner.size(), '\0');
  int size = 0;
  const bool opens = EVP_DecryptInit_ex(context.get(), EVP_aes_256_gcm(), nullptr, read_from(key),
                                        read_from(hidden)) == 1 &&
                     EVP_DecryptUpdate(context.get(), nullptr, &size, read_from(bound),
                                       static_cast<int>(bound.size())) == 1 &&
                     EVP_DecryptUpdate(context.get(), write_to(out), &size, read_from(inner),
                                       static_cast<int>(inner.size())) == 1 &&
                     EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_SET_TAG, tag_size_bytes,
                                         write_to(tag)) == 1 &&
                     EVP_DecryptFinal_ex(context.get(), write_to(out, inner.size()), &size) == 1;
  return opens ? std::optional(std::move(out)) : std::nullopt;
}

Bytes key_of_password(ByteView password, ByteView use) {
  constexpr std::uint64_t cost = 1 << 15;
  constexpr std::uint64_t memory_max = 64 << 20;
  Bytes key(cipher_key_size_bytes, '\0');
  SYNOD_CHECK(EVP_PBE_scrypt(password.data(), password.size(), read_from(use), use.size(), cost, 8,
                             1, memory_max, write_to(key), key.size()) == 1);
  return key;
}

}  // namespace synod::access
