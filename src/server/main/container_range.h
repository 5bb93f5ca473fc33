// The containers' local network of an agent without --container_network.
#pragma once

#include <string>

#include "platform/ports/disk.h"

namespace synod::cli {

// Its prefix, such as "10.87". A new agent takes `usual` unless the machine needs that range, and
// keeps another choice in WORK_DIR/meta/container_network. `overlay` may be empty.
Result<std::string> choose_container_prefix(ports::Disk& disk, const std::string& work_dir,
                                            const std::string& usual, const std::string& overlay);

}  // namespace synod::cli
