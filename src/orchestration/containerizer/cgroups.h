// Control groups, as data: which directories and what to write into their files.
//
// Source      Linux: Documentation/admin-guide/cgroup-v1, cgroup-v2.rst. Mesos 1.11: values of
//             cpu.shares, CFS quota and memory limits (isolators/cgroups).
// Invariants  C1 every path of a container ends in its container id, so that no two share one.
// Where
//                a `container_id` is asked for, that of its group may stand before it: "GROUP/ID".
// Threads     detect_cgroups asks the Disk: a journal Lane's business.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "platform/base/bytes.h"
#include "platform/ports/disk.h"

namespace synod::containerizer {

// The least memory of a container, whatever its task asks for: its executor must fit.
#ifdef __SANITIZE_ADDRESS__
constexpr std::uint64_t memory_bytes_min = 512ULL << 20;
#else
constexpr std::uint64_t memory_bytes_min = 32ULL << 20;
#endif

struct FileWrite {
  std::string path;
  Bytes content;
};

enum class CgroupVersion { none, v1, v2 };

// What can be used on this machine.
struct Cgroups {
  CgroupVersion version = CgroupVersion::none;
  std::string hierarchy;  // /sys/fs/cgroup
  std::string root;       // "mesos"
  bool cpu = false;
  bool memory = false;
  bool freezer = false;  // v1; v2 has it always
  bool swap = false;     // the kernel accounts for it
};

struct CgroupWishes {
  std::string hierarchy = "/sys/fs/cgroup";
  std::string root = "mesos";
  bool cpu = false;
  bool memory = false;
};

// Finds out by making our root below each controller wished for. What is not possible is left out.
// `unique` names the trial: the agents of one machine start at the same moment.
Cgroups detect_cgroups(ports::Disk& disk, const CgroupWishes& wishes, std::uint64_t unique);

// "cgroups v1", "cgroups v2 without the memory controller", or "no cgroups: " and why.
std::string in_words(const Cgroups& cgroups, const CgroupWishes& wishes);

struct CgroupLimits {
  std::int64_t cpus_milli = 0;
  std::int64_t cpus_milli_max = 0;     // CFS quota; 0: none
  std::uint64_t memory_bytes = 0;      // what it is not pressed below
  std::uint64_t memory_bytes_max = 0;  // above which it ends; 0: none
  bool gives_way = false;              // its cpus weigh a hundredth of others'
};

// Below a container's group: what an OCI runtime makes for it.
inline constexpr char runtime_group[] = "/task";
// After a container's id, below the root: the group of its debug containers, which is outside its
// limits and ends with it.
inline constexpr char tools_group_suffix[] = ".tools";

struct CgroupPlan {
  std::vector<std::string> directories;  // make each, then
  std::vector<FileWrite> writes;         // write each; the process enters all directories
};

CgroupPlan plan_cgroups(const Cgroups& cgroups, const std::string& container_id,
                        const CgroupLimits& limits);

// The same for what holds all containers of a group together: to be made before theirs.
CgroupPlan plan_group_cgroups(const Cgroups& cgroups, const std::string& group_id,
                              const CgroupLimits& limits);

// The file that limits its swap: in v1 together with its memory. Empty if there is none.
std::string swap_limit_file(const Cgroups& cgroups, const std::string& container_id);

// Where the usage of a container is measured; empty without cgroups.
std::string usage_directory(const Cgroups& cgroups, const std::string& container_id);

// How everything in a container is ended: freeze so that nothing forks away, kill what
// `process_lists` name, thaw, again until the lists are empty, remove the directories.
struct Destruction {
  std::vector<FileWrite> freeze;
  std::vector<FileWrite> kill;             // v2: one write ends all
  std::vector<std::string> process_lists;  // cgroup.procs files
  std::vector<FileWrite> thaw;
  std::vector<std::string> directories;
};

Destruction plan_destruction(const Cgroups& cgroups, const std::string& container_id);

// The pids in the text of a cgroup.procs file; lines that are no pid are skipped.
std::vector<std::int64_t> parse_process_list(ByteView text);

// Where the kernel tells of a group's memory.
struct MemoryFiles {
  std::string kills;  // for want of memory: parse_oom_kills
  std::string limit;
  std::string peak;
  std::string usage;  // where there is no peak
};
// Of the container, and of what an OCI runtime made for it below; none without such cgroups.
std::vector<MemoryFiles> memory_files(const Cgroups& cgroups, const std::string& container_id);
// Where it tells how often a process of an OCI runtime's group could not be made, its number of
// them being what it may be: "max 3". Empty without cgroups.
std::string processes_file(const Cgroups& cgroups, const std::string& container_id);
// How often the kernel killed there: of v1's memory.oom_control or v2's memory.events.
std::uint64_t parse_oom_kills(ByteView text);

}  // namespace synod::containerizer
