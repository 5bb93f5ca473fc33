// Ends what a container leaves behind, until nothing is left of it.
//
// A process that waits within the kernel, for a disk or a file server that does not answer, cannot
// be killed until it has its answer: the pauses between the rounds grow, and whoever waits is told.
//
// Threads  Any Lane where files may be read, and wholly on that one.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "orchestration/containerizer/cgroups.h"
#include "platform/base/bytes.h"
#include "platform/base/instant.h"
#include "platform/ports/disk.h"
#include "platform/ports/lane.h"
#include "platform/ports/processes.h"

namespace synod::agent {

// From the end of that round, the first is 0, to the next. Most ends take milliseconds.
Duration sweep_pause(int round);
// The first round after which it is said that something does not end; some seconds have passed.
bool is_told_after(int round);

struct Sweep {
  ports::Lane& lane;
  ports::Disk& disk;
  ports::Processes& processes;
  containerizer::Cgroups cgroups;
  std::string container_id;  // as the plans of its control groups take it
  std::string sandbox;       // empty: there is no end to be read
  // What does not end, in words; once.
  std::function<void(const std::string& what)> stuck = {};
};

// Sweeps until nothing is left, then hands over what the end file says.
void sweep_and_read(const Sweep& sweep, std::function<void(std::optional<Bytes>)> done);

// How a container ended by its own account, if it has left one.
std::optional<Bytes> read_end(ports::Disk& disk, const std::string& sandbox);

// Where its control groups are: those of tasks of a group lay beside it once.
std::string present_cgroup(ports::Disk& disk, const containerizer::Cgroups& cgroups,
                           const std::string& container_id);
// Removes what held the tasks of a group together; what is still in use stays.
void remove_group(ports::Disk& disk, const containerizer::Cgroups& cgroups,
                  const std::string& group_id);

// One round of ending what a container left behind; true if nothing is left.
bool sweep_container(ports::Disk& disk, ports::Processes& processes,
                     const containerizer::Cgroups& cgroups, const std::string& container_id);

// "process 17 (cp) does not end though it was killed: ..."
std::string words_of_stuck(ports::Disk& disk, const std::vector<std::int64_t>& pids);

}  // namespace synod::agent
