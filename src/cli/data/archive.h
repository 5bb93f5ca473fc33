// A backup's directory: what `synod backup` gathers from a coordinator's disk and `synod restore`
// replays. Bytes: docs/formats/backup.md.
//
// Invariants  A1 copying only reads the coordinator's files, and a running one may change them
//                meanwhile: segments only grow, snapshots never change, and what vanishes while it
//                is copied was covered by something newer (the copy is begun again).
//                A file whose name is still there behind the copy was whole throughout.
//             A2 what the archive holds is never removed by us; the manifest is written last.
// Threads     Confined.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "coordination/coordinator/journal/offline.h"
#include "platform/base/ids.h"
#include "platform/base/instant.h"
#include "platform/base/result.h"
#include "platform/ports/disk.h"

namespace synod::cli {

struct ArchiveManifest {
  ClusterId cluster;
  NodeId node;
  Slot slot;  // everything through here was chosen, and can be replayed
  Zxid zxid;
  WallTime time;  // of the last write
  std::uint64_t digest = 0;
  std::vector<std::string> open;  // segments that may still grow: copied again next time
  std::vector<Slot> gaps;         // behind each of these slots some of the log is missing
};

Result<std::optional<ArchiveManifest>> read_manifest(ports::Disk& disk, const std::string& archive);
Status write_manifest(ports::Disk& disk, const std::string& archive,
                      const ArchiveManifest& manifest);

struct Copied {
  std::vector<std::string> open;  // of the manifest
  // The server kept less of its log than was written since the last time: a gap is left.
  bool gap = false;
};

// Copies what is new. `before`: the manifest of the last time.
// Errors: not_found if something vanished meanwhile: to be done again.
Result<Copied> copy_into_archive(ports::Disk& disk, const coordinator::DataPlace& from,
                                 const std::string& archive,
                                 const std::optional<ArchiveManifest>& before);

coordinator::DataPlace place_of_archive(const std::string& archive);

}  // namespace synod::cli
