// WORK_DIR/coordinators: who belonged to the ensemble when this machine's servers last heard of it.
// A server that starts when all the addresses of its flags have gone finds the others by it, and so
// do the commands on its machine.
//
//   # what is in the file
//   given h1:2181,h2:2181      the servers of --zk; for others the file does not count
//   server 10.0.0.3:2181       one line for each
//
// It is flushed: after a power cut it may be the only way to the voters.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "coordination/zkclient/connect_string.h"
#include "platform/ports/disk.h"
#include "platform/ports/lane.h"

namespace synod::cli {

std::string coordinators_path(const std::string& work_directory);

// For the clients of a server, on any Lane. `writer` writes the file. Nothing is kept where
// work_directory is empty.
std::shared_ptr<zkclient::Roster> keep_coordinators(ports::Lane& writer,
                                                    const std::string& work_directory,
                                                    const zkclient::ConnectString& given);

// "zk://..." with the servers, too, that files in these directories know. Text that is none stays.
std::string with_kept_coordinators(const std::string& zk,
                                   const std::vector<std::string>& work_directories);

}  // namespace synod::cli
