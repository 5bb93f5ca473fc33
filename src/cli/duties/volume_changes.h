// A volume's copy in two passes. The first is a tar archive, made while the volume is in use. The
// second says how to turn that into an archive of the volume once nothing writes to it.
//
// Invariant  Changes refer to the first archive in ascending order, so both are read as streams.
// Source     docs/formats/backup-repository.md.
// Memory     One block.
#pragma once

#include <functional>
#include <string>

#include "cli/data/tar_stream.h"

namespace synod::cli {

inline constexpr std::string_view changes_magic = "SYNOD-CHANGES 1\n";

// The last entry, whose block ends the archive. The other names begin with a dot.
inline constexpr char archive_end_name[] = "end";

// Takes an archive entry by entry, in the order of is_archived_before().
struct EntrySink {
  // Returns whether it wants the entry. `stamp` differs once the file has changed; it is empty if
  // nothing tells.
  std::function<Result<bool>(const std::string& name, const std::string& stamp)> begin;
  PieceSink block;  // the entry's header, and then its content in the parts that are compared
};
using Archiver = std::function<Status(const EntrySink&)>;

// Writes the archive, and an index of its entries and blocks.
Status index_archive(const Archiver& archiver, const PieceSink& archive, const PieceSink& index);
Status write_changes(const Archiver& archiver, PieceSource index, const PieceSink& changes);
// The archive of the second pass. `changes` may be one itself; `first` is not read then.
PieceSource apply_changes(PieceSource first, PieceSource changes);

}  // namespace synod::cli
