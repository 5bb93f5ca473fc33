// The client's half of the volume operations whose data is on its own machine.
//
// Threads  The main thread only.
#pragma once

#include <string>

#include "cli/data/volume_client.h"
#include "cli/data/volume_file.h"

namespace synod::cli {

// Reads all pieces of a part, and notes in its entry of the manifest where they are.
using PartReader = std::function<Status(const json::Value& part, json::Value* volume)>;
// Begins the backup, and returns its manifest.
Result<json::Value> read_backup_parts(Session& session, VolumeOperation& operation,
                                      const json::Value& request, const PartReader& read);
Status finish_backup_file(NewFile& out, const json::Value& manifest, std::int64_t now_s);
Result<json::Value> read_volume_manifest(ports::File& file);
Status upload_part(VolumeOperation& operation, const PieceSource& source);
// As /v2/apps/ID has it; null for a pod, or for what is no app.
Result<json::Value> app_definition(Session& session, const Target& target, const std::string& app);

// Each begins the operation with `request`, and moves all of its data.
Status back_up_volumes(Session& session, VolumeOperation& operation, const json::Value& request,
                       const std::string& file);
// `source`: a directory, or a tar file, which may be compressed.
Status import_volume(Session& session, VolumeOperation& operation, const json::Value& request,
                     const std::string& source);

}  // namespace synod::cli
