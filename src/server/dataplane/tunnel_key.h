// This node's WireGuard key. The private half never leaves WORK_DIR/dataplane.
//
// Format  docs/formats/dataplane.md.
#pragma once

#include <string>

#include "platform/base/result.h"

namespace synod::cli {

inline constexpr char tunnel_key_file[] = "tunnel.key";

// The public key in base64url. Makes the private one if the directory has none that is whole.
Result<std::string> own_tunnel_key(const std::string& directory);

}  // namespace synod::cli
