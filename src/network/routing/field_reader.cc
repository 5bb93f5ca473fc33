#include "network/routing/field_reader.h"

#include <algorithm>
#include <charconv>

#include "platform/base/nearest.h"

namespace synod::routing {

void FieldReader::check(bool holds, const std::string& otherwise) const {
  constexpr std::size_t problems_max = 20;
  if (!holds && problems_->size() < problems_max &&
      !std::ranges::contains(*problems_, path_, &Problem::path)) {
    problems_->push_back({path_, otherwise});
  }
}

FieldReader FieldReader::required() const {
  check(is_set(), "is required");
  return *this;
}

void FieldReader::only(Names names) const {
  check(!is_set() || value_->is_object(), "must be an object");
  for (const auto& [name, value] : value_->members()) {
    if (!std::ranges::contains(names, name)) {
      const auto meant = nearest(name, std::vector<std::string>(names.begin(), names.end()));
      return (*this)[name].check(
          false, "is not supported" + (meant ? "; did you mean \"" + *meant + "\"?" : ""));
    }
  }
}

std::vector<FieldReader> FieldReader::items(std::size_t count_max) const {
  const json::Value::Array& all = value_->items();
  check(!is_set() || value_->is_array(), "must be a list");
  check(all.size() <= count_max, "may have at most " + std::to_string(count_max) + " items");
  std::vector<FieldReader> readers;
  for (std::size_t i = 0; i < std::min(all.size(), count_max); ++i) {
    readers.emplace_back(all[i], problems_, path_ + "(" + std::to_string(i) + ")").required();
  }
  return readers;
}

std::string FieldReader::text(std::size_t size_max, const std::string& otherwise) const {
  const std::string_view all = value_->as_string();
  check(!is_set() || value_->is_string(), "must be a string");
  check(all.size() <= size_max, "may have at most " + std::to_string(size_max) + " bytes");
  check(std::ranges::none_of(all, [](unsigned char c) { return c < ' ' || c == 0x7f; }),
        "must not have control characters");
  return value_->is_string() ? std::string(all.substr(0, size_max)) : otherwise;
}

std::string FieldReader::name(const std::string& otherwise) const {
  std::string all = text(253, otherwise);
  check(!is_set() ||
            (!all.empty() && all.front() != '.' &&
             all.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") == std::string::npos),
        "must consist of lower case letters, digits, dots and hyphens");
  return all;
}

std::string FieldReader::one_of(Names names, const std::string& otherwise) const {
  std::string given = text(253, otherwise);
  if (!is_set() || std::ranges::contains(names, given)) {
    return given;
  }
  std::string allowed;
  for (const std::string_view one : names) {
    allowed.append(allowed.empty() ? "" : ", ").append(one.empty() ? "\"\"" : one);
  }
  check(false, "is \"" + given + "\", which is not supported; use " + allowed);
  return otherwise;
}

std::uint32_t FieldReader::number(std::uint32_t min, std::uint32_t max,
                                  std::uint32_t otherwise) const {
  const std::int64_t given = value_->as_int(-1);
  const bool fits =
      given >= min && given <= max && json::to_string(*value_) == std::to_string(given);
  check(fits || !is_set(),
        "must be a whole number from " + std::to_string(min) + " to " + std::to_string(max));
  return fits ? static_cast<std::uint32_t>(given) : otherwise;
}

Duration FieldReader::duration(Duration otherwise) const {
  constexpr std::pair<std::string_view, std::int64_t> units[] = {
      {"ms", 1}, {"s", 1000}, {"m", 60'000}, {"h", 3'600'000}};
  const std::string all = text(28);
  std::string_view rest = all;
  std::int64_t millis = 0;
  bool is_valid = !rest.empty();
  while (is_valid && !rest.empty()) {
    std::uint32_t count = 0;
    const auto read = std::from_chars(rest.data(), rest.data() + rest.size(), count);
    rest.remove_prefix(static_cast<std::size_t>(read.ptr - rest.data()));
    const auto* unit = std::ranges::find_if(
        units, [rest](const auto& one) { return rest.starts_with(one.first); });
    is_valid = read.ec == std::errc() && count <= 99'999 && unit != std::end(units);
    millis += is_valid ? count * unit->second : 0;
    rest.remove_prefix(is_valid ? unit->first.size() : 0);
  }
  check(is_valid || !is_set(), "must be a duration such as 500ms, 10s or 1m30s");
  return is_valid ? Duration::millis(millis) : otherwise;
}

}  // namespace synod::routing
