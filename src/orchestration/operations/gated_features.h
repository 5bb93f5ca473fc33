// The features that need every node, and how a request shows that it uses one.
//
// Purity  Functions of their arguments.
#pragma once

#include <optional>
#include <string_view>

#include "platform/http/message.h"

namespace synod::operations {

struct UsedFeature {
  std::string_view name;
  std::string_view release;  // that brought it
};

// By their numbers: "0.9.0" is before "0.10.0".
bool is_earlier_release(std::string_view one, std::string_view other);

// One that the request uses, and a node of that release lacks.
std::optional<UsedFeature> feature_missing_in(std::string_view release,
                                              const http::Request& request);

}  // namespace synod::operations
