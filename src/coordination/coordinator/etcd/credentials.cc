#include "coordination/coordinator/etcd/credentials.h"

#include <crypt.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>
#include <charconv>
#include <memory>

#include "platform/base/check.h"
#include "platform/base/text/base64.h"

namespace synod::coordinator::etcd {
namespace {

constexpr unsigned long bcrypt_cost = 10;
constexpr std::size_t bcrypt_password_size_max = 72;
constexpr std::size_t signature_size = 32;

std::string run_crypt(const std::string& password, const char* setting) {
  const auto data = std::make_unique<crypt_data>();
  const char* const hash = crypt_rn(password.c_str(), setting, data.get(), sizeof(crypt_data));
  return hash == nullptr ? "" : hash;
}

Bytes signature_of(ByteView key, ByteView content) {
  Bytes signature(signature_size, '\0');
  SYNOD_CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                   reinterpret_cast<const unsigned char*>(content.data()), content.size(),
                   reinterpret_cast<unsigned char*>(signature.data()), nullptr) != nullptr);
  return signature;
}

bool equals_in_constant_time(ByteView a, ByteView b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace

bool is_usable_password(std::string_view password) {
  return password.size() <= bcrypt_password_size_max && !password.contains('\0');
}

std::string hash_password(const std::string& password, ByteView salt) {
  std::array<char, CRYPT_GENSALT_OUTPUT_SIZE> setting{};
  if (crypt_gensalt_rn("$2a$", bcrypt_cost, salt.data(), static_cast<int>(salt.size()),
                       setting.data(), static_cast<int>(setting.size())) == nullptr) {
    return "";
  }
  return run_crypt(password, setting.data());
}

bool password_matches(const std::string& password, const std::string& hash) {
  return hash.starts_with("$2") && is_usable_password(password) &&
         equals_in_constant_time(run_crypt(password, hash.c_str()), hash);
}

std::string issue_token(ByteView key, const keyspace::Caller& caller, WallTime expires) {
  ByteWriter content;
  content.i64(expires.millis);
  content.u64(caller.password_stamp);
  content.sized(caller.user);
  return text::to_base64url(signature_of(key, content.bytes()) + content.bytes());
}

std::optional<Token> read_token(ByteView key, std::string_view token) {
  const Bytes bytes = text::from_base64url(token).value_or("");
  if (key.empty() || bytes.size() < signature_size) {
    return std::nullopt;
  }
  const ByteView content = ByteView(bytes).substr(signature_size);
  ByteReader in(content);
  Token read;
  read.signature = bytes.substr(0, signature_size);
  read.expires = WallTime{in.i64()};
  read.caller.password_stamp = in.u64();
  read.caller.user = in.sized();
  const bool is_signed = equals_in_constant_time(read.signature, signature_of(key, content));
  return is_signed && in.done() ? std::optional(read) : std::nullopt;
}

std::string common_name_of(std::string_view subject) {
  std::string part;  // without its escapes
  for (std::size_t i = 0; i < subject.size(); ++i) {
    if (subject[i] == ',' || subject[i] == '+') {
      if (part.starts_with("CN=")) {
        break;
      }
      part.clear();
    } else if (subject[i] != '\\' || i + 1 == subject.size()) {
      part += subject[i];
    } else {
      const std::string_view digits = subject.substr(++i, 2);
      unsigned char byte = 0;
      const bool is_hex =
          std::from_chars(digits.data(), digits.data() + digits.size(), byte, 16).ptr -
              digits.data() ==
          2;
      part += is_hex ? static_cast<char>(byte) : digits.front();
      i += is_hex ? 1 : 0;
    }
  }
  return part.starts_with("CN=") ? part.substr(3) : "";
}

}  // namespace synod::coordinator::etcd
