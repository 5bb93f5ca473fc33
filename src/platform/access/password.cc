#include "platform/access/password.h"

#include <openssl/evp.h>

#include <array>
#include <charconv>
#include <optional>
#include <vector>

#include "platform/access/digest.h"
#include "platform/base/check.h"
#include "platform/base/text/strings.h"

namespace synod::access {
namespace {

constexpr std::size_t hash_size = 32;

// What a try costs: 2^log2_n rounds over r blocks of memory, p times.
struct Cost {
  unsigned log2_n = 17;
  unsigned r = 8;
  unsigned p = 1;
};
constexpr unsigned log2_n_max = 20;
constexpr unsigned factor_max = 16;

struct Record {
  Cost cost;
  Bytes salt;
  Bytes hash;
};

Bytes scrypt(ByteView password, ByteView salt, const Cost& cost) {
  Bytes hash(hash_size, '\0');
  constexpr std::uint64_t more = 1 << 20;
  const std::uint64_t memory = ((128ULL * cost.r) << cost.log2_n) + more * cost.p;
  SYNOD_CHECK(EVP_PBE_scrypt(password.data(), password.size(),
                             reinterpret_cast<const unsigned char*>(salt.data()), salt.size(),
                             1ULL << cost.log2_n, cost.r, cost.p, memory,
                             reinterpret_cast<unsigned char*>(hash.data()), hash.size()) == 1);
  return hash;
}

std::optional<Record> record_from(std::string_view text) {
  const std::vector<std::string_view> parts = text::split(text, ':');
  if (parts.size() != 6 || parts[0] != "scrypt") {
    return std::nullopt;
  }
  Record record;
  const std::array<unsigned*, 3> numbers{&record.cost.log2_n, &record.cost.r, &record.cost.p};
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    const std::string_view part = parts[i + 1];
    const auto read = std::from_chars(part.data(), part.data() + part.size(), *numbers[i]);
    if (read.ec != std::errc() || read.ptr != part.data() + part.size() || *numbers[i] == 0) {
      return std::nullopt;
    }
  }
  const auto salt = from_base64url(parts[4]);
  const auto hash = from_base64url(parts[5]);
  if (record.cost.log2_n > log2_n_max || record.cost.r > factor_max || record.cost.p > factor_max ||
      !salt || !hash || hash->size() != hash_size) {
    return std::nullopt;
  }
  record.salt = *salt;
  record.hash = *hash;
  return record;
}

}  // namespace

std::string password_record(ByteView password, ByteView salt) {
  const Cost cost;
  return "scrypt:" + std::to_string(cost.log2_n) + ":" + std::to_string(cost.r) + ":" +
         std::to_string(cost.p) + ":" + to_base64url(salt) + ":" +
         to_base64url(scrypt(password, salt, cost));
}

bool is_outdated(std::string_view text) {
  const auto record = record_from(text);
  return record && record->cost.log2_n < Cost().log2_n;
}

Bytes salt_of(std::string_view text) {
  const auto record = record_from(text);
  return record ? record->salt : Bytes();
}

bool is_password(ByteView password, std::string_view text) {
  const auto record = record_from(text);
  const Bytes hash = record ? scrypt(password, record->salt, record->cost)
                            : scrypt(password, "nobody's salt", Cost());
  return record && is_same_secret(hash, record->hash);
}

}  // namespace synod::access
