#include "orchestration/controllers/duties/backup_record.h"

#include <algorithm>
#include <array>

namespace synod::duties {
namespace {

constexpr std::array job_kind_names = {"backup", "prune", "verify", "list", "restore"};
constexpr std::array job_state_names = {"queued", "running", "done"};
constexpr std::pair<const char*, std::string BackupJob::*> job_texts[] = {
    {"path", &BackupJob::path},       {"request", &BackupJob::request},
    {"by", &BackupJob::author},       {"host", &BackupJob::host},
    {"process", &BackupJob::process}, {"hostname", &BackupJob::hostname},
    {"problem", &BackupJob::problem}};

// The first if it is none of them.
template <typename Enum>
Enum enum_named(const auto& names, const json::Value& name) {
  return static_cast<Enum>((std::ranges::find(names, name.as_string()) - names.begin()) %
                           std::ssize(names));
}

json::Value job_record(std::int64_t id, const BackupJob& job) {
  json::Value record =
      json::Value::object({{"id", id},
                           {"kind", name_of(job.kind)},
                           {"state", name_of(job.state)},
                           {"others", json::Value::Array(job.others.begin(), job.others.end())},
                           {"suspends", job.suspends},
                           {"limit_s", job.limit.millis() / 1000},
                           {"run", job.run},
                           {"attempt", job.attempt},
                           {"cycle", job.cycle_at.millis},
                           {"since_ms", job.since.millis}});
  for (const auto& [name, member] : job_texts) {
    if (!(job.*member).empty()) {
      record.set(name, job.*member);
    }
  }
  return record;
}

BackupItem item_from(const json::Value& item) {
  return {WallTime{item["at_ms"].as_int()}, std::string(item["problem"].as_string()),
          std::string(item["damage"].as_string()), std::string(item["changed"].as_string()),
          item["joint"].as_bool()};
}

json::Value item_record(const BackupItem& item) {
  return json::Value::object({{"at_ms", item.saved_at.millis},
                              {"problem", item.problem},
                              {"damage", item.damage},
                              {"changed", item.changed},
                              {"joint", item.is_joint}});
}

}  // namespace

const char* name_of(BackupJob::Kind kind) {
  return job_kind_names.at(static_cast<std::size_t>(kind));
}

const char* name_of(BackupJob::State state) {
  return job_state_names.at(static_cast<std::size_t>(state));
}

BackupJob job_from(const json::Value& record) {
  BackupJob job;
  job.kind = enum_named<BackupJob::Kind>(job_kind_names, record["kind"]);
  job.state = enum_named<BackupJob::State>(job_state_names, record["state"]);
  for (const auto& [name, member] : job_texts) {
    job.*member = record[name].as_string();
  }
  for (const json::Value& id : record["others"].items()) {
    job.others.emplace_back(id.as_string());
  }
  job.suspends = record["suspends"].as_bool();
  job.limit = Duration::seconds(record["limit_s"].as_int(job.limit.millis() / 1000));
  job.run = record["run"].as_int();
  job.attempt = record["attempt"].as_int();
  job.cycle_at = {record["cycle"].as_int()};
  job.since = {record["since_ms"].as_int()};
  return job;
}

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
  for (const json::Value& job : record["jobs"].items()) {
    schedule.jobs[job["id"].as_int()] = job_from(job);
  }
  schedule.last_job = record["last_job"].as_int();
  for (const auto& [name, at] : record["abandoned"].members()) {
    schedule.abandoned[name] = {at.as_int()};
  }
  for (const auto& [path, what] : record["unprotected"].members()) {
    schedule.unprotected[path] = what.as_string();
  }
  schedule.verify_every = Duration::seconds(record["verify_every_s"].as_int());
  schedule.verified_at = {record["verified_at_ms"].as_int()};
  schedule.verify_problem = record["verify_problem"].as_string();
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
  json::Value jobs = json::Value::array();
  for (const auto& [id, job] : schedule.jobs) {
    jobs.push(job_record(id, job));
  }
  json::Value abandoned = json::Value::object();
  for (const auto& [name, at] : schedule.abandoned) {
    abandoned.append_member(name, at.millis);
  }
  json::Value unprotected = json::Value::object();
  for (const auto& [path, what] : schedule.unprotected) {
    unprotected.append_member(path, what);
  }
  return record.set("format", 1)
      .set("plans", true)  // for a leader of 0.8.0
      .set("jobs", std::move(jobs))
      .set("last_job", schedule.last_job)
      .set("abandoned", std::move(abandoned))
      .set("unprotected", std::move(unprotected))
      .set("verified_at_ms", schedule.verified_at.millis)
      .set("verify_problem", schedule.verify_problem)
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
    record.set("enabled", false).set("running", false).set("paused", true).set("jobs", {});
  }
  return record;
}

}  // namespace synod::duties
