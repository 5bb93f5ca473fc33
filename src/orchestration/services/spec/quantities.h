// Amounts with a unit, as Kubernetes and Docker users write them: "128Mi", "2GB", "500m".
#pragma once

#include <string_view>

#include "platform/json/value.h"

namespace synod::services {

// The value of `field` as a plain number: MiB for mem, disk and size (every unit is a power of
// 1,024), cores for cpus. Any other value is returned unchanged, for its reader to judge.
json::Value plain_quantity(std::string_view field, const json::Value& value);

}  // namespace synod::services
