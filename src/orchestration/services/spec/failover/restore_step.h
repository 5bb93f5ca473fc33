// The init step that loads a dump, once, after volumes that were copied live have been restored.
//
// Source  docs/scheduled-backups.md.
#pragma once

#include <string>
#include <vector>

#include "orchestration/mesos/task_setup.h"
#include "orchestration/services/core/types.h"

namespace synod::services {

inline constexpr char backup_command_label[] = "backup.command";
inline constexpr char restore_command_label[] = "backup.restore-command";

// The file that a restore leaves in each volume. It names the app, since apps can share a volume.
std::string restore_marker(const std::string& app);
void add_restore_step(const core::App& app, mesos::TaskSetup* setup);

}  // namespace synod::services
