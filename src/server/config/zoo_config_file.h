// The zoo.cfg of a server with the myid beside its data.
#pragma once

#include <string>

#include "coordination/coordinator/config/zoo_config.h"
#include "platform/base/result.h"
#include "platform/ports/disk.h"

namespace synod::cli {

// Completed: see complete_zoo_config.
Result<coordinator::ZooConfig> read_zoo_config(ports::Disk& disk, const std::string& path);

// After a change of members, for a zoo.cfg that has their lines in a file of its own
// (dynamicConfigFile): PATH.dynamic.VERSION has the new ones, and zoo.cfg names it. `members`: the
// text of /zookeeper/config. True if anything was written.
Result<bool> write_dynamic_config(ports::Disk& disk, const std::string& path,
                                  const std::string& members);

// Whether the file `initialize` lies beside myid: whoever put it there says that this ensemble is
// new. It says so for one start, as in ZooKeeper, and is gone after this.
Result<bool> take_initialize_file(ports::Disk& disk, const coordinator::ZooConfig& config);

// An error if the directories hold the tree of an Apache ZooKeeper and nothing of ours: served
// beside it, clients would find an empty one.
Status refuse_zookeeper_data(ports::Disk& disk, const coordinator::ZooConfig& config);

// With datadir.autocreate=false, a missing directory is an error: its disk may not be mounted.
Status check_data_dirs(ports::Disk& disk, const coordinator::ZooConfig& config);

// Whether the key stores that the file names can be used: asked before anything is founded.
Status check_key_stores(const coordinator::ZooConfig& config);

}  // namespace synod::cli
