#include "cli/client/protection.h"

#include <map>

#include "server/session/cluster_view.h"

namespace synod::cli {

json::Value with_backup_ages(Session& session, const Target& target, json::Value loss) {
  if (loss["stateful"].items().empty()) {
    return loss;
  }
  const auto backups = ask_master(session, target, "/synod/v1/backups");
  // Only a cluster of `join` has that route.
  const bool is_known = backups || backups.error().code == ErrorCode::not_found;
  std::map<std::string, json::Value> times;
  for (const json::Value& app : backups ? (*backups)["apps"].items() : json::Value::Array()) {
    times[std::string(app["id"].as_string())] = app["last_backup_at_ms"];
  }
  json::Value rows = json::Value::array();
  for (json::Value row : loss["stateful"].items()) {
    const json::Value& at = times["/" + std::string(row["app"].as_string())];
    const std::string backup =
        !is_known ? "its last backup is unknown"
        : at.is_null()
            ? "no scheduled backup"
            : "last backup " + age_in_words(session.lane().wall().millis - at.as_int()) + " ago";
    row.set("text", std::string(row["text"].as_string()) + "; " + backup);
    rows.push(row.set("last_backup_at_ms", at));
  }
  return loss.set("stateful", std::move(rows));
}

}  // namespace synod::cli
