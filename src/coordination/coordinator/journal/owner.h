// Whose data a dataDir holds and where its log lies: the file `snapshots/owner`.
//
// A log may lie on a disk of its own (dataLogDir). When that disk is replaced, not mounted or named
// anew in zoo.cfg, the snapshots are still there, and this file says what is missing: so nobody
// takes a server that has forgotten its promises for a new one, nor an old copy of a log for the
// log.
//
//   text    = use_data_where_it_lies(disk, config)    // before the coordinator is built
//   owner   = read_owner(disk, snapshot_directory)
//
// Format  docs/formats/owner.md
#pragma once

#include <optional>
#include <string>

#include "coordination/coordinator/config/zoo_config.h"
#include "platform/base/ids.h"
#include "platform/base/result.h"
#include "platform/ports/disk.h"

namespace synod::coordinator {

struct DataOwner {
  NodeId node;
  ClusterId cluster;
  std::string log_directory;

  friend bool operator==(const DataOwner&, const DataOwner&) = default;
};

// Nothing if there is no such file, as before this release.
// Errors: corrupt, if nothing can be made of it; io.
Result<std::optional<DataOwner>> read_owner(ports::Disk& disk,
                                            const std::string& snapshot_directory);
Status write_owner(ports::Disk& disk, const std::string& snapshot_directory,
                   const DataOwner& owner);

// Whether segments of a log lie there.
bool holds_log(ports::Disk& disk, const std::string& log_directory);

// If zoo.cfg names directories that the data do not lie in (dataLogDir was added, changed or taken
// away, or the two were exchanged), the configuration is changed to where they lie. Returns the
// sentence that says so; empty if all is as it is written.
Result<std::string> use_data_where_it_lies(ports::Disk& disk, ZooConfig& config);

}  // namespace synod::coordinator
