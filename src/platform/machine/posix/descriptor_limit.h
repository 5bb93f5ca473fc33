// The soft limit on open descriptors. The usual 1,024 is too few for a server, but children get it
// back: programs that use select() fail above it, and others loop over all possible descriptors.
#pragma once

#include <cstdint>
#include <optional>

namespace synod::machine {

// To the hard limit, once for the process.
void raise_descriptor_limit();
// The soft limit from before that; nullopt if it has not been raised. Safe between fork and exec.
std::optional<std::uint64_t> descriptor_limit_for_children();

}  // namespace synod::machine
