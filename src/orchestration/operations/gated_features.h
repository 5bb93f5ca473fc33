// The features that need every node, and how a request shows that it uses one.
//
// Purity  Functions of their arguments.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "platform/http/message.h"
#include "platform/json/value.h"

namespace synod::operations {

struct UsedFeature {
  std::string_view name;
  std::string_view release;  // that brought it
};

// Neither false, zero nor empty.
bool has_value(const json::Value& value);

struct GatedFeature {
  UsedFeature feature;
  std::string_view path;   // empty: wherever apps and jobs are defined
  std::string_view field;  // at any depth; empty: the route as a whole
  bool (*is_used)(const json::Value&) = has_value;
};

std::span<const GatedFeature> gated_features();

// By their numbers: "0.9.0" is before "0.10.0".
bool is_earlier_release(std::string_view one, std::string_view other);

// One that the request uses, and a node of that release lacks.
std::optional<UsedFeature> feature_missing_in(
    std::string_view release, const http::Request& request,
    std::span<const GatedFeature> features = gated_features());

}  // namespace synod::operations
