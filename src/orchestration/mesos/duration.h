// Durations as Mesos writes them into environments and flags: "15mins", "2.5secs".
#pragma once

#include <string>

#include "platform/base/instant.h"
#include "platform/base/result.h"

namespace synod::mesos {

// invalid_argument for anything else.
Result<Duration> parse_duration(const std::string& text);

}  // namespace synod::mesos
