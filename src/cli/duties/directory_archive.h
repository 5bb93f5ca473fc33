// A directory as a pax archive: all that a task sees there, sorted by name, with hard links, holes,
// extended attributes and ACLs. Its tasks may change it meanwhile, so no symbolic link is followed.
//
// Invariant  An entry has the size and the holes that its header states, whatever happens to its
//            file. So a file that changes can damage only itself.
// Memory     The names in the open directories, and those of files with further hard links.
#pragma once

#include <functional>
#include <string>

#include "cli/data/volume_file.h"

namespace synod::cli {

struct ArchiveOptions {
  bool is_live = false;              // else a file that changes or vanishes is an error
  bool names_changed_files = false;  // at its end: see noting_changed_files()
  // `name`: "./data/rows", of a regular file.
  std::function<bool(const std::string& name)> leaves_out = {};
};

// Nothing is read before the first piece is asked for.
PieceSource archive_of_directory(const std::string& path, ArchiveOptions options);

}  // namespace synod::cli
