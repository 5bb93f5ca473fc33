// What `synod import` and `synod mirror` share: the dataDir of a coordinator, or of several, made
// of a state that was ZooKeeper's. Sessions go on, and so do zxids.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "coordination/coordinator/journal/offline.h"
#include "platform/base/result.h"
#include "platform/machine/machine.h"

namespace synod::cli {

// `--to` and `--members`; the others get DIR.member-N.
struct NewDirectories {
  std::string to;
  NodeId self;
  std::vector<NodeId> members;
  bool own_only = false;  // the others' are made elsewhere
};

// The server's number: `given`, or else that of the file `myid` in the directory; 1 without one.
Result<NodeId> own_id(ports::Disk& disk, std::int64_t given, const std::string& directory);

// already_exists: nothing is ever written over.
Status check_free(ports::Disk& disk, const NewDirectories& directories);

// Whoever makes directories of the same state for the same members names the same cluster: each
// machine can make its own.
coordinator::Refounding found_alike(machine::Machine& machine, const znode::State& state,
                                    const std::vector<NodeId>& members);

// They are whole, or not there under their names. Says on standard output where each belongs.
Status make_directories(machine::Machine& machine, const NewDirectories& directories,
                        coordinator::Replayed& replayed, coordinator::Refounding founding);

}  // namespace synod::cli
