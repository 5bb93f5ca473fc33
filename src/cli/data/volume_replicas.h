// `synod volume replicate`, `promote` and `repair`, and the copies in `synod volume ls`.
#pragma once

#include "cli/data/volume_client.h"

namespace synod::cli {

Result<json::Value> list_replicated(Session& session, const Target& target,
                                    const std::string& only);
void print_replicated(const json::Value& rows);
// A file system with errors would reject a restore.
Status repair_if_damaged(Session& session, const Target& target, const std::string& app);
// Submits the request, and waits for its effect. A `limit` of zero is for ever.
Status change_replication(Session& session, const Target& target, const json::Value& request,
                          Duration limit);

}  // namespace synod::cli
