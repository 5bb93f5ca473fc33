// Runs `synod node-backup` for the run and for each job that is ordered, and ends it when that no
// longer is.
#pragma once

#include <memory>
#include <string>

#include "server/duties/node_duties.h"

namespace synod::cli {

// Holds the order. The last line that the command prints is its outcome.
inline constexpr char scheduled_backup_variable[] = "SYNOD_SCHEDULED_BACKUP";

std::unique_ptr<NodeDuty> make_node_backups(const NodeDuty::Node& node);
// One short line of ASCII, fit for the record; empty for a success.
std::string problem_line(const Status& status);

}  // namespace synod::cli
