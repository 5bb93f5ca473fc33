// Instance::probe of an instance that counts as healthy because its image has no HEALTHCHECK.
#pragma once

namespace synod::services {

inline constexpr char unchecked_probe[] = "its image has no health check";

}  // namespace synod::services
