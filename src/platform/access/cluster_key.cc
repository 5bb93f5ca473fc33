#include "platform/access/cluster_key.h"

#include <fmt/format.h>

#include <charconv>

namespace synod::access {
namespace {

constexpr std::size_t key_random_size = 32;
constexpr std::size_t key_grace_digits = 16;

}  // namespace

Bytes rotated_key(ByteView key, ByteView random, std::int64_t grace_until_ms) {
  return Bytes(random) + fmt::format("{:016}", grace_until_ms) + Bytes(key);
}

ByteView former_key(ByteView key, std::int64_t now_ms) {
  if (key.size() <= key_random_size + key_grace_digits) {
    return {};
  }
  const char* const digits = key.data() + key_random_size;
  std::int64_t until_ms = 0;
  std::from_chars(digits, digits + key_grace_digits, until_ms);
  return now_ms < until_ms ? key.substr(key_random_size + key_grace_digits) : ByteView();
}

}  // namespace synod::access
