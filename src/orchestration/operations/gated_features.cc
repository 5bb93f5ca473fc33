#include "orchestration/operations/gated_features.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <vector>

#include "orchestration/operations/core/release.h"
#include "platform/base/text/strings.h"

namespace synod::operations {
namespace {

bool uses(const json::Value& value, const GatedFeature& gated) {
  const json::Value* here = value.at_path(gated.field);
  return (here != nullptr && gated.is_used(*here)) ||
         std::ranges::any_of(value.items(), [&](const auto& one) { return uses(one, gated); }) ||
         std::ranges::any_of(value.members(), [&](const auto& one) {
           constexpr std::string_view of_users[] = {"env", "environment", "labels", "secrets"};
           return !std::ranges::contains(of_users, one.first) && uses(one.second, gated);
         });
}

std::array<unsigned, 3> release_numbers(std::string_view release) {
  std::array<unsigned, 3> numbers{};
  const auto parts = text::split(release, '.');
  for (std::size_t i = 0; i < std::min(parts.size(), numbers.size()); ++i) {
    std::from_chars(parts[i].data(), parts[i].data() + parts[i].size(), numbers.at(i));
  }
  return numbers;
}

}  // namespace

bool has_value(const json::Value& value) {
  return value.as_bool() || value.as_int() != 0 || !value.as_string().empty() ||
         !value.members().empty();
}

// A field, parameter or route that this release adds needs a row, unless the previous one can
// ignore it: {{"its name for users", gated_release}, PATH, FIELD}.
std::span<const GatedFeature> gated_features() {
  static const std::vector<GatedFeature> rows = {
      {{"a restore", gated_release}, "/synod/v1/volume-operations", "restore"},
      {{"a restore", gated_release}, "/synod/v1/backups/jobs", "keep_replaced_s"},
      {{"a backup's id", gated_release}, "/synod/v1/backups/jobs", "backup"}};
  return rows;
}

bool is_earlier_release(std::string_view one, std::string_view other) {
  return release_numbers(one) < release_numbers(other);
}

std::optional<UsedFeature> feature_missing_in(std::string_view release,
                                              const http::Request& request,
                                              std::span<const GatedFeature> features) {
  // A stored apply is accepted, and waits at the step that needs it.
  const bool defines =
      !request.path.starts_with("/synod/") || request.path.starts_with("/synod/v1/apply/");
  std::optional<json::Value> body;
  for (const GatedFeature& gated : features) {
    const std::string_view key = gated.field.substr(gated.field.rfind('.') + 1);
    if (request.body.empty() || !(gated.path.empty() ? defines : request.path == gated.path) ||
        !is_earlier_release(release, gated.feature.release) || !request.body.contains(key)) {
      continue;
    }
    if (!body) {
      body = json::parse(request.body).value_or({});
    }
    if (key.empty() || uses(*body, gated)) {
      return gated.feature;
    }
  }
  return std::nullopt;
}

}  // namespace synod::operations
