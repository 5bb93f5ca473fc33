// Which member of a backup is restored into which volume.
//
// Source  docs/formats/volumes.md.
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/controllers/volumes/target.h"

namespace synod::services::volume_ops {

// The manifest's item for that volume of the set; nullptr if it has none.
const json::Value* saved_volume(const Situation& situation, std::uint32_t number,
                                const VolumeSet& set, const AppVolume& volume);
// An agent that was lost may never have reported the anonymous volumes that the backup has.
void add_saved_anonymous(const Situation& situation, std::uint32_t number, VolumeSet* set);

}  // namespace synod::services::volume_ops
