// The output of this node's tasks, for the Docker socket.
#pragma once

#include "network/dockerapi/container_logs.h"
#include "platform/ports/disk.h"

namespace synod::cli {

// Reads on `files`, and answers on `lane`.
dockerapi::ReadLogs task_log_reader(ports::Lane& lane, ports::Lane& files, ports::Disk& disk,
                                    const std::string& work_dir);

}  // namespace synod::cli
