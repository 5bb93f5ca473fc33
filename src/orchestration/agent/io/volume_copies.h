// The scripts that stage, swap and drop a copy beside a volume (volume_copies.sh).
//
// Source  docs/formats/volumes.md.
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/agent/io/volume_drivers.h"

namespace synod::agent {

// The `id` of each is that of the copy. `upload`: the id of a complete transfer; without one, the
// script only checks that the copy exists.
VolumeScript staging_of(const VolumeCopy& copy, const std::string& upload);
VolumeScript swap_of(const VolumeCopy& copy);
VolumeScript removal_of_copy(const VolumeCopy& copy);

}  // namespace synod::agent
