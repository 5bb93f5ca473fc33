// The lines of a container's preparation that mount its network volumes.
//
// Purity  Same container, same text.
#pragma once

#include <string>

#include "orchestration/containerizer/container.h"

namespace synod::containerizer {

// `program`: this binary.
std::string mounted_shares(const Container& container, const std::string& program);
// Where the runtime finds it.
std::string share_source(const std::string& bundle, std::size_t share);

}  // namespace synod::containerizer
