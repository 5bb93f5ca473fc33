#include "orchestration/controllers/duties/backup_record.h"

namespace synod::duties {
namespace {

BackupItem item_from(const json::Value& item) {
  return {WallTime{item["at_ms"].as_int()}, std::string(item["problem"].as_string())};
}

json::Value item_record(const BackupItem& item) {
  return json::Value::object({{"at_ms", item.saved_at.millis}, {"problem", item.problem}});
}

}  // namespace

BackupSchedule schedule_from(const json::Value& record) {
  BackupSchedule schedule;
  schedule.is_enabled = record["enabled"].as_bool();
  schedule.is_requested = record["requested"].as_bool();
  schedule.is_running = record["running"].as_bool();
  schedule.every = Duration::seconds(record["every_s"].as_int(schedule.every.millis() / 1000));
  schedule.runs = record["runs"].as_int();
  schedule.failures = record["failures"].as_int();
  schedule.host = record["host"].as_string();
  schedule.cycle_at = {record["cycle_at_ms"].as_int()};
  schedule.run_at = {record["run_at_ms"].as_int()};
  schedule.cluster = item_from(record["cluster"]);
  for (const auto& [id, app] : record["apps"].members()) {
    schedule.apps[id] = item_from(app);
  }
  schedule.retention_problem = record["retention_problem"].as_string();
  schedule.is_untried = record["untried"].as_bool();
  for (const json::Value& host : record["to_check"].items()) {
    schedule.to_check.emplace_back(host.as_string());
  }
  schedule.repository_id = record["repository_id"].as_string();
  for (const auto& [host, problem] : record["node_problems"].members()) {
    schedule.node_problems[host] = problem.as_string();
  }
  return schedule;
}

json::Value with_schedule(json::Value record, const BackupSchedule& schedule) {
  json::Value apps = json::Value::object();
  for (const auto& [id, app] : schedule.apps) {
    apps.append_member(id, item_record(app));
  }
  json::Value node_problems = json::Value::object();
  for (const auto& [host, problem] : schedule.node_problems) {
    node_problems.append_member(host, problem);
  }
  return record.set("format", 1)
      .set("untried", schedule.is_untried)
      .set("to_check", json::Value::Array(schedule.to_check.begin(), schedule.to_check.end()))
      .set("repository_id", schedule.repository_id)
      .set("node_problems", std::move(node_problems))
      .set("enabled", schedule.is_enabled)
      .set("requested", schedule.is_requested)
      .set("running", schedule.is_running)
      .set("every_s", schedule.every.millis() / 1000)
      .set("runs", schedule.runs)
      .set("failures", schedule.failures)
      .set("host", schedule.host)
      .set("cycle_at_ms", schedule.cycle_at.millis)
      .set("run_at_ms", schedule.run_at.millis)
      .set("cluster", item_record(schedule.cluster))
      .set("apps", std::move(apps))
      .set("retention_problem", schedule.retention_problem);
}

json::Value paused_record(json::Value record) {
  if (record["enabled"].as_bool()) {
    record.set("enabled", false).set("running", false).set("paused", true);
  }
  return record;
}

}  // namespace synod::duties
