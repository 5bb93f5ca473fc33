// Extracts a volume's archive, of libarchive or of GNU tar, with numeric owners, modes, times, hard
// links, holes, extended attributes and ACLs.
//
// Invariant  Nothing outside the directory is changed, whatever names and links the archive has.
// Memory     One block, and the metadata of the directories, which is set last.
#pragma once

#include <cstdint>

#include "platform/base/result.h"

namespace synod::cli {

enum class Extraction : std::uint8_t {
  trusted,
  untrusted,  // without devices, set-user-ID bits, and attributes other than user.*
  trial,      // likewise, and the files stay ours and take no space: their content is only read
};

// From that descriptor into the current directory, which nobody else may be able to enter.
Status extract_archive(int descriptor, Extraction how);

}  // namespace synod::cli
