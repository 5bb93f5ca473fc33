// What calls between two apps came to.
//
// Threads  plain values.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "platform/base/instant.h"

namespace synod::names::calls {

enum class Kind : std::uint8_t {
  requests,     // failed: the status was 5xx, or there was no answer
  connections,  // of any other protocol than HTTP/1; failed: no instance took it
  // Requests that have waited for `overdue_after`, and may yet be answered: for trials alone.
  overdue,
};
inline constexpr Duration overdue_after = Duration::seconds(10);
const char* to_string(Kind kind);

// Who calls by `synod ingress`. No app has such a name.
inline constexpr char outside[] = "@outside";

struct Pair {
  std::string from;  // "shop/cart", `outside`, or "": no app, as far as anybody can tell
  std::string to;
  Kind kind = Kind::requests;

  friend auto operator<=>(const Pair&, const Pair&) = default;
};

struct Key {
  Pair pair;
  std::uint64_t trial = 0;  // as of the instance that was called (network/names/core/types.h)
  bool is_said = false;     // by the caller's own word
  bool is_proven = false;   // that this caller is `from`
  bool is_late = false;     // these requests were told as overdue before they ended

  friend auto operator<=>(const Key&, const Key&) = default;
};

// Upper ends of the classes of times; one more class has all that took longer.
inline constexpr std::array<std::int64_t, 13> time_bounds_us{
    1'000,   2'500,   5'000,     10'000,    25'000,    50'000,    100'000,
    250'000, 500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000};

// No machine carries more between two reports: so that sums cannot run over.
inline constexpr std::uint64_t reported_max = 1'000'000'000;

struct Numbers {
  std::uint64_t count = 0;
  std::uint64_t failed = 0;
  // Of those whose time is known.
  std::uint64_t micros = 0;
  std::array<std::uint64_t, time_bounds_us.size() + 1> by_time{};

  // `status` 0: there was no answer.
  static Numbers of_request(int status, Duration took);

  Numbers& operator+=(const Numbers& other);
  std::uint64_t timed() const;
  // The end of the class in which that many of a hundred are answered; nullopt: no time is known,
  // or it lies behind the last end.
  std::optional<std::int64_t> within_us(std::uint64_t percent) const;

  friend bool operator==(const Numbers&, const Numbers&) = default;
};

using Tally = std::map<Key, Numbers>;

class Sink {
 public:
  virtual ~Sink() = default;
  virtual void add(const Key& key, const Numbers& numbers) = 0;
};

}  // namespace synod::names::calls
