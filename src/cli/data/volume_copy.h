// The client's half of the volume operations whose data is on its own machine.
//
// Threads  The main thread only.
#pragma once

#include <string>

#include "cli/data/volume_client.h"

namespace synod::cli {

// Each begins the operation with `request`, and moves all of its data.
Status back_up_volumes(Session& session, VolumeOperation& operation, const json::Value& request,
                       const std::string& file);
Status restore_volumes(Session& session, VolumeOperation& operation, json::Value request,
                       const std::string& file);
// `source`: a directory, or a tar file, which may be compressed.
Status import_volume(Session& session, VolumeOperation& operation, const json::Value& request,
                     const std::string& source);

}  // namespace synod::cli
