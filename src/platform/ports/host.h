// What the machine is and how much of it is used. Measurements only; nothing here changes anything.
//
// Threads: any Lane.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "platform/base/instant.h"
#include "platform/base/result.h"
#include "platform/ports/disk.h"
#include "platform/ports/processes.h"

namespace synod::ports {

struct Usage {
  Duration cpu_user;
  Duration cpu_system;
  std::uint64_t memory_bytes = 0;  // resident
  std::uint64_t processes = 0;
};

struct MachineUsage {
  Duration cpu_busy;  // since boot, summed over cpus
  Duration cpu_idle;
  std::uint64_t memory_available_bytes = 0;
  double load_one_minute = 0;
  double load_five_minutes = 0;
  double load_fifteen_minutes = 0;
};

// What a directory says of a file in it.
struct FileFacts {
  std::string name;
  std::uint32_t mode = 0;  // as stat(2) gives it, the kind of file included
  std::uint32_t links = 1;
  std::uint64_t size_bytes = 0;
  WallTime modified;
  std::string owner;  // names, or numbers without one
  std::string group;

  bool is_directory() const { return (mode & 0170000U) == 0040000U; }
};

class Host {
 public:
  virtual ~Host() = default;

  virtual std::string name() const = 0;
  // Cpus this process may use, in thousandths (affinity and cgroup quota respected).
  virtual std::int64_t cpus_milli() const = 0;
  virtual std::uint64_t memory_bytes() const = 0;
  virtual Result<Space> disk_space(const std::string& path) const = 0;
  virtual Result<MachineUsage> usage() const = 0;
  // Changes with every boot.
  virtual std::string boot_id() const = 0;
  // The process and its descendants in the same session.
  virtual Result<Usage> usage_of(ProcessId id) const = 0;
  virtual Result<Usage> usage_of_cgroup(const std::string& path) const = 0;
  // What lies in a directory below that one, sorted by name; of a file, that file alone, without a
  // name. As Disk::open_beneath: a link that leads outside is refused. unsupported where files have
  // no such facts.
  virtual Result<std::vector<FileFacts>> list_beneath(const std::string& directory,
                                                      const std::string& relative) const {
    return Error{ErrorCode::unsupported, "facts of " + directory + "/" + relative};
  }
};

}  // namespace synod::ports
