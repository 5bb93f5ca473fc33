// A directory as a pax archive: all that a task sees there, sorted by name, with hard links, holes,
// extended attributes and ACLs. Its tasks may change it meanwhile, so no symbolic link is followed.
//
// Invariant  An entry has the size and the holes that its header states, whatever happens to its
//            file. So a file that changes can damage only itself.
// Memory     The names in the open directories, and those of files with further hard links.
#pragma once

#include <cstdint>

#include "cli/duties/volume_changes.h"

namespace synod::cli {

struct ArchiveOptions {
  bool is_live = false;                // else a file that changes or vanishes is an error
  bool names_changed_files = false;    // at its end: see noting_changed_files()
  std::int64_t settled_s = INT64_MAX;  // only a file whose ctime is earlier gets a stamp
};

// Of the current directory.
Archiver directory_archiver(const ArchiveOptions& options);

}  // namespace synod::cli
