#include "orchestration/services/spec/quantities.h"

#include <charconv>
#include <cmath>
#include <optional>

namespace synod::services {
namespace {

std::optional<double> mebibytes_per(std::string_view unit) {
  constexpr std::string_view prefixes = "KMGT";
  const std::size_t power = unit.empty() ? prefixes.npos : prefixes.find(unit.front());
  if (power == prefixes.npos) {
    return std::nullopt;
  }
  unit.remove_prefix(1);
  if (!unit.empty() && unit != "i" && unit != "B" && unit != "iB") {
    return std::nullopt;
  }
  return std::ldexp(1.0, 10 * (static_cast<int>(power) - 1));
}

}  // namespace

json::Value plain_quantity(std::string_view field, const json::Value& value) {
  const std::string_view text = value.as_string();
  if (text.empty() || text.front() < '0' || text.front() > '9') {
    return value;
  }
  double number = 0;
  const auto [end, error] =
      std::from_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed);
  if (error != std::errc() || number > 1e15) {
    return value;
  }
  const std::string_view unit = text.substr(static_cast<std::size_t>(end - text.data()));
  if (field == "cpus") {
    return unit == "m" ? json::Value(number / 1000) : value;
  }
  const bool is_size = field == "mem" || field == "disk" || field == "size";
  const auto factor = is_size ? mebibytes_per(unit) : std::nullopt;
  return factor ? json::Value(number * *factor) : value;
}

}  // namespace synod::services
