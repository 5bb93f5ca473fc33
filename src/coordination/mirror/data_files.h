// The files of an Apache ZooKeeper: `version-2` of its dataDir and dataLogDir.
//
// Errors  not_found: no snapshot is whole, and the logs are not whole without one; corrupt,
// malformed: a log behind it is damaged. Memory  One file and the tree.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "coordination/zkdata/data_tree.h"
#include "platform/base/result.h"
#include "platform/ports/disk.h"

namespace synod::mirror {

struct NamedFile {
  std::string path;
  std::int64_t zxid = 0;
};

inline constexpr char snapshots[] = "snapshot.";
inline constexpr char logs[] = "log.";
inline constexpr std::size_t file_size_bytes_max = std::size_t{16} << 30;

// "snapshot.10000000a", "snapshot.10000000a.gz": the oldest first.
Result<std::vector<NamedFile>> files_named(ports::Disk& disk, const std::string& directory,
                                           const std::string& begin);

// The directory itself, or its version-2.
Result<std::string> versioned(ports::Disk& disk, const std::string& directory);

// What becomes of files that do not hold everything that was written.
enum class Lacking { refused, passed_over };

// The newest snapshot that is whole, with all that the logs have behind it; or the logs alone, if
// they begin with the first write of all. `note` hears of what is passed over.
Result<zkdata::DataTree> read_data(ports::Disk& disk, const std::string& snapshot_directory,
                                   const std::string& log_directory,
                                   const std::function<void(const std::string&)>& note,
                                   Lacking lacking = Lacking::refused);

}  // namespace synod::mirror
