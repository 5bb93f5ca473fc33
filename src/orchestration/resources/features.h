// What some agents cannot run. Such an agent has an attribute whose value is the reason.
#pragma once

#include <string_view>

namespace synod::resources {

inline constexpr char missing_feature_prefix[] = "cannot_run_";
inline constexpr char missing_images[] = "cannot_run_images";
inline constexpr char missing_bridge[] = "cannot_run_bridge";

inline bool is_missing_feature(std::string_view attribute) {
  return attribute == missing_images || attribute == missing_bridge;
}

// Precondition: is_missing_feature(attribute).
inline const char* missing_feature_text(std::string_view attribute) {
  return attribute == missing_images ? "cannot run images" : "cannot run bridged containers";
}

// The master adds this attribute to the offers of a cordoned agent.
inline constexpr char cordoned_attribute[] = "synod.cordoned";

}  // namespace synod::resources
