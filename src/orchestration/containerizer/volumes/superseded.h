// An agent's note that a move or restore has superseded its copy of a volume. Unlike the catalog,
// it outlives the restore of a cluster.
//
// Source  docs/formats/volumes.md.
#pragma once

#include <string>

#include "platform/access/digest.h"

namespace synod::containerizer {

// Precedes a name in the label `synod.volumes.existing`: the task must not start on a superseded
// copy of it.
inline constexpr char current_copy_mark = '@';

// Below the work directory. `volume`: "volumes/NAME", or a directory's absolute path.
inline std::string superseded_note(const std::string& volume) {
  return "meta/superseded/" + access::to_hex(access::sha256(volume));
}

}  // namespace synod::containerizer
