// Which apps one job of a scheduled backup saves together.
#pragma once

#include "cli/duties/stateful_apps.h"

namespace synod::cli {

// The jobs for all volumes in `planned`, and in `unprotected` what none of them saves.
Result<json::Value> plan_backups(Session& session, const Target& target);
inline bool opts_out(const json::Value& app) {
  return app["labels"]["backup.mode"].as_string() == "off";
}
// Zero if the app names none.
Result<Duration> backup_timeout(const json::Value& app);
// In the backup of `volumes.saved_with`, unless that app opts out.
bool is_saved_with_other(const std::string& name, const AppVolumes& volumes,
                         const json::Value& app);

}  // namespace synod::cli
