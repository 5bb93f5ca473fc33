#include "platform/access/token.h"

#include <fmt/format.h>

#include "platform/access/digest.h"
#include "platform/base/checksum.h"

namespace synod::access {
namespace {

constexpr std::string_view start = "synod_";
constexpr std::size_t secret_size = 43;
constexpr std::size_t check_size = 6;
constexpr std::size_t token_size = start.size() + secret_size + 1 + check_size;

std::string check_of(std::string_view secret) {
  constexpr std::string_view digits =
      "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  std::uint32_t left = crc32c(0, secret);
  std::string check;
  for (std::size_t i = 0; i < check_size; ++i) {
    check += digits[left % digits.size()];
    left /= static_cast<std::uint32_t>(digits.size());
  }
  return check;
}

}  // namespace

std::string token_of(const std::array<std::uint64_t, 4>& chance) {
  ByteWriter bytes;
  for (const std::uint64_t word : chance) {
    bytes.u64(word);
  }
  const std::string secret = to_base64url(bytes.bytes());
  return std::string(start) + secret + "_" + check_of(secret);
}

bool looks_like_token(std::string_view text) { return text.starts_with(start); }

bool is_whole_token(std::string_view text) {
  return text.size() == token_size && looks_like_token(text) &&
         text[start.size() + secret_size] == '_' &&
         text.substr(token_size - check_size) == check_of(text.substr(start.size(), secret_size));
}

std::string hash_of_token(std::string_view text) { return to_hex(sha256(text)); }

std::string short_name_of_token(std::string_view hash) { return std::string(hash.substr(0, 6)); }

}  // namespace synod::access
