// Tells systemd that a service of Type=notify has started.
//
// Source  sd_notify(3).
#pragma once

#include <string>

#include "platform/base/result.h"

namespace synod::machine {

// `socket` is the value of NOTIFY_SOCKET: a path, or an abstract name behind '@'. Never blocks.
Status notify_ready(const std::string& socket);

}  // namespace synod::machine
