#include "platform/base/text/duration.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

namespace synod::text {
namespace {

__extension__ using Wide = __int128;

constexpr std::int64_t second_ns = 1'000'000'000;

struct Unit {
  std::string_view name;
  std::string_view mesos_name;
  std::int64_t nanos;
};

constexpr Unit units[] = {
    {"ns", "ns", 1},
    {"us", "us", 1'000},
    {"ms", "ms", 1'000'000},
    {"s", "secs", second_ns},
    {"m", "mins", 60 * second_ns},
    {"h", "hrs", 3'600 * second_ns},
    {"d", "days", 86'400 * second_ns},
    {"w", "weeks", 604'800 * second_ns},
};

// digits * 10^exponent
struct Decimal {
  Wide digits = 0;
  std::int64_t exponent = 0;
};

std::string_view take_while(std::string_view& text, std::string_view characters) {
  const std::string_view taken = text.substr(0, text.find_first_not_of(characters));
  text.remove_prefix(taken.size());
  return taken;
}

bool take_prefix(std::string_view& text, std::string_view characters) {
  const bool found = !text.empty() && characters.contains(text.front());
  text.remove_prefix(found ? 1 : 0);
  return found;
}

std::optional<Decimal> take_decimal(std::string_view& text) {
  constexpr std::string_view digits = "0123456789";
  const std::string_view whole = take_while(text, digits);
  const std::string_view fraction = take_prefix(text, ".") ? take_while(text, digits) : "";
  if (whole.empty() && fraction.empty()) {
    return std::nullopt;
  }
  Decimal number{0, -static_cast<std::int64_t>(fraction.size())};
  for (const std::string_view part : {whole, fraction}) {
    for (const char c : part) {
      if (number.digits <= INT64_MAX) {
        number.digits = number.digits * 10 + (c - '0');
      } else {
        ++number.exponent;  // more digits than a Duration has
      }
    }
  }
  if (take_prefix(text, "eE")) {
    const bool is_negative = text.starts_with('-');
    take_prefix(text, "+-");
    const std::string_view power = take_while(text, digits);
    std::uint8_t value = 0;
    if (std::from_chars(power.data(), power.data() + power.size(), value).ec != std::errc()) {
      return std::nullopt;
    }
    number.exponent += is_negative ? -value : value;
  }
  return number;
}

// Above INT64_MAX, but not exact, if it does not fit.
Wide nanos_of(Decimal number, std::int64_t unit_ns) {
  Wide nanos = number.digits * unit_ns;
  for (; number.exponent > 0 && nanos <= INT64_MAX; --number.exponent) {
    nanos *= 10;
  }
  for (; number.exponent < 0; ++number.exponent) {
    nanos = (nanos + (number.exponent == -1 ? 5 : 0)) / 10;
  }
  return nanos;
}

}  // namespace

std::optional<Duration> parse_duration(std::string_view text,
                                       std::optional<Duration> default_unit) {
  Wide total = 0;
  do {
    const std::optional<Decimal> number = take_decimal(text);
    if (!number) {
      return std::nullopt;
    }
    const std::string_view name = take_while(text, "abcdefghijklmnopqrstuvwxyz");
    const auto* unit = std::find_if(std::begin(units), std::end(units), [name](const Unit& one) {
      return name == one.name || name == one.mesos_name;
    });
    if (unit != std::end(units)) {
      total += nanos_of(*number, unit->nanos);
    } else if (default_unit && name.empty() && text.empty()) {
      total += nanos_of(*number, default_unit->nanos());
    } else {
      return std::nullopt;
    }
    if (total > INT64_MAX) {
      return std::nullopt;
    }
    default_unit.reset();  // "1h30" is ambiguous
  } while (!text.empty());
  return Duration::nanos(static_cast<std::int64_t>(total));
}

}  // namespace synod::text
