// /proc/drbd, as DRBD 8.4 writes it.
#pragma once

#include <string_view>

#include "orchestration/replication/core/resource.h"

namespace synod::replication {

// By minor number. A state that it does not know is never taken for a good one.
std::map<std::int64_t, Device> parse_drbd_status(std::string_view status);

}  // namespace synod::replication
