// A volume's copy in two passes. The first is a tar archive, made while the volume is in use. The
// second says how to turn that into an archive of the volume once nothing writes to it.
//
// Invariant  Changes refer to the first archive in ascending order, so both are read as streams.
// Source     docs/formats/backup-repository.md.
// Memory     One block, and one bit for each file.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/data/tar_stream.h"

namespace synod::cli {

inline constexpr std::string_view changes_magic = "SYNOD-CHANGES 1\n";

// Of the file with this name, something that differs once it has changed; empty if nothing tells.
using StampOf = std::function<std::string(const TarEntry&)>;

// Reads the archive, which is sorted by name, and writes an index of its entries and blocks.
Status index_archive(PieceSource archive, const StampOf& stamp_of, const PieceSink& index);
// For each entry of the index, what `is_unchanged` says of its name and stamp.
Result<std::vector<bool>> find_unchanged(
    PieceSource index,
    const std::function<bool(const std::string&, const std::string&)>& is_unchanged);
// `archive` may leave out the unchanged files.
Status write_changes(PieceSource archive, PieceSource index, const std::vector<bool>& unchanged,
                     const PieceSink& changes);
// The archive of the second pass. `changes` may be one itself; `first` is not read then.
PieceSource apply_changes(PieceSource first, PieceSource changes);

}  // namespace synod::cli
