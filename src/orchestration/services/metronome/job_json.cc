#include "orchestration/services/metronome/job_json.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "orchestration/services/jobs/cron.h"
#include "orchestration/services/metronome/job_problem.h"
#include "orchestration/services/metronome/run_app.h"
#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/quantities.h"
#include "orchestration/services/spec/unknown_fields.h"
#include "orchestration/translate/output.h"
#include "orchestration/translate/process_limit.h"
#include "platform/base/text/utc.h"

namespace synod::services {
namespace {

using Json = json::Value;

constexpr char timeout_field[] = "timeoutSeconds";

// As Metronome writes them: 2024-05-01T10:00:00.000+0000.
Json time_of(WallTime time) {
  if (time == WallTime()) {
    return nullptr;
  }
  std::string written = text::utc_millis(time);
  return written.replace(written.size() - 1, 1, "+0000");
}

bool says_nothing_at_all(const Json& value) {
  return value.is_null() || (value.is_array() && value.items().empty()) ||
         (value.is_object() && value.members().empty());
}

// Reads members of one object; what is left over at the end is refused.
class JobReader {
 public:
  JobReader(const Json& json, std::string path, JobFaults* faults)
      : json_(json), path_(std::move(path)), faults_(*faults) {
    if (!json.is_object()) {
      fault("", "must be an object");
    }
  }

  // The member if it is there and of that kind.
  const Json* take(const std::string& name, Json::Kind kind, const char* kind_in_words) {
    known_.insert(name);
    const Json* value = json_.find(name);
    if (value == nullptr) {
      return nullptr;
    }
    const bool number = kind == Json::Kind::integer && value->is_number() && value->as_int(-1) >= 0;
    if (value->kind() != kind && !number) {
      fault(name, std::string("must be ") + kind_in_words);
      return nullptr;
    }
    return value;
  }
  void text(const std::string& name, std::string* target) {
    if (const Json* value = take(name, Json::Kind::string, "a string")) {
      *target = std::string(value->as_string());
    }
  }
  void flag(const std::string& name, bool* target) {
    if (const Json* value = take(name, Json::Kind::boolean, "true or false")) {
      *target = value->as_bool();
    }
  }
  std::optional<Duration> seconds(const std::string& name, std::int64_t least) {
    const Json* value = take(name, Json::Kind::integer, "a whole number of seconds");
    if (value == nullptr) {
      return std::nullopt;
    }
    constexpr std::int64_t most = 100LL * 366 * 24 * 3600;
    if (value->as_int(-1) < least || value->as_int() > most) {
      fault(name, "must be from " + std::to_string(least) + " to " + std::to_string(most));
      return std::nullopt;
    }
    return Duration::seconds(value->as_int());
  }
  // True for `yes`; one of the two words, or nothing.
  bool choice(const std::string& name, std::string_view no, std::string_view yes) {
    std::string said(no);
    text(name, &said);
    if (said != no && said != yes) {
      fault(name, fmt::format("must be {} or {}, not \"{}\"", no, yes, said));
    }
    return said == yes;
  }
  void texts(const std::string& name, std::map<std::string, std::string>* target) {
    if (const Json* value = take(name, Json::Kind::object, "an object")) {
      for (const auto& [key, text] : value->members()) {
        if (!text.is_string()) {
          fault(name + "/" + key, "must be a string");
        }
        (*target)[key] = std::string(text.as_string());
      }
    }
  }
  void ignore(std::initializer_list<const char*> names) {
    known_.insert(names.begin(), names.end());
  }
  // What a user may believe to be in force must not be forgotten.
  void refuse_others() {
    for (const auto& [name, value] : json_.members()) {
      if (!known_.contains(name) && !says_nothing_at_all(value)) {
        fault(name, unknown_field_text(name, {known_.begin(), known_.end()}));
        faults_.back().is_unknown_field = true;
      }
    }
  }
  void fault(const std::string& name, const std::string& what) {
    faults_.push_back({path_ + (name.empty() ? "" : "/" + name), what});
  }

 private:
  const Json& json_;
  const std::string path_;
  JobFaults& faults_;
  std::set<std::string> known_;
};

// What every run has, said or not.
Json with_defaults(const Json& run) {
  Json whole = Json::object({{"cpus", 1},
                             {"mem", 128},
                             {"disk", 0},
                             {"gpus", 0},
                             {"env", Json::object()},
                             {"placement", Json::object({{"constraints", Json::array()}})},
                             {"artifacts", Json::array()},
                             {"maxLaunchDelay", 3600},
                             {"volumes", Json::array()},
                             {"restart", Json::object({{"policy", "NEVER"}})},
                             {"secrets", Json::object()},
                             {"networks", Json::array()}});
  for (const auto& [name, value] : run.members()) {
    // What has no default and is empty says nothing, whatever its name.
    if (whole.find(name) != nullptr ? !value.is_null() : !says_nothing_at_all(value)) {
      whole.set(name, plain_quantity(name, value));
    }
  }
  return whole;
}

void read_restart(const Json& run, jobs::Job* job, JobFaults* faults) {
  const Json none = Json::object();
  const Json* said = run.find("restart");
  JobReader restart(said == nullptr ? none : *said, "/run/restart", faults);
  job->retries = restart.choice("policy", "NEVER", "ON_FAILURE");
  job->active_deadline = restart.seconds("activeDeadlineSeconds", 0);
  if (says_nothing_at_all(run["restart"]["requeueOnEviction"])) {
    restart.ignore({"requeueOnEviction"});
  } else {
    (void)restart.take("requeueOnEviction", Json::Kind::boolean, "true or false");
  }
  if (const Json* attempts = restart.take("maxAttempts", Json::Kind::integer, "a whole number")) {
    if (attempts->as_int() < 1 || attempts->as_int() > 1'000'000) {
      restart.fault("maxAttempts", "must be from 1 to 1000000");
    } else if (!job->retries && attempts->as_int() != 1) {
      restart.fault("maxAttempts", "needs the policy ON_FAILURE");
    }
  }
  restart.refuse_others();
}

// As for apps, the field shows only where it differs from the default.
Json without_default_priority(const Json& run) {
  Json kept = Json::object();
  for (const auto& [name, value] : run.members()) {
    if (name != "priority" || value.as_int(-1) != core::App().priority) {
      kept.append_member(name, value);
    }
  }
  return kept;
}

void read_run(const Json& json, jobs::Job* job, JobFaults* faults) {
  const Json* said = json.find("run");
  if (said == nullptr) {
    faults->push_back({"/run", "is missing"});
    return;
  }
  JobReader reader(*said, "/run", faults);
  reader.ignore({"cmd", "args", "cpus", "mem", "disk", "env", "user", "docker", "ucr", "volumes",
                 "secrets", "placement", "artifacts", "restart", "taskKillGracePeriodSeconds",
                 "priority"});
  (void)reader.seconds("maxLaunchDelay", 1);
  (void)reader.seconds("stopAfterSeconds", 0);
  if (!says_nothing_at_all((*said)[timeout_field])) {
    job->timeout = reader.seconds(timeout_field, 1);
  }
  reader.ignore({timeout_field});
  const Json* gpus = reader.take("gpus", Json::Kind::integer, "a whole number");
  if (gpus != nullptr && gpus->as_int() != 0) {
    reader.fault("gpus", "is not supported");
  }
  if (const Json* networks = reader.take("networks", Json::Kind::array, "a list")) {
    for (const Json& network : networks->items()) {
      if (network["mode"].as_string() != "host") {
        reader.fault("networks", "must have the mode host");
      }
    }
  }
  reader.refuse_others();
  read_restart(*said, job, faults);
  if (!faults->empty()) {
    return;
  }
  const Json whole = without_default_priority(with_defaults(without_member(*said, timeout_field)));
  job->run = json::to_string(whole);
  (void)app_of_run(whole, "job", faults);
}

// A job may be named like an app: "shop/report" and "/shop/report" are the job "shop.report".
std::string dotted_job_id(std::string_view written) {
  std::string id(written.substr(written.starts_with('/') ? 1 : 0));
  std::replace(id.begin(), id.end(), '/', '.');
  return id;
}

Json labels_to_json(const std::map<std::string, std::string>& labels) {
  Json json = Json::object();
  for (const auto& [name, value] : labels) {
    json.append_member(name, value);
  }
  return json;
}

}  // namespace

jobs::Schedule schedule_from_json(const Json& json, const std::string& path,
                                  const CheckZone& check_zone, JobFaults* faults) {
  jobs::Schedule schedule;
  JobReader reader(json, path, faults);
  reader.text("id", &schedule.id);
  reader.text("cron", &schedule.cron);
  reader.text("timezone", &schedule.timezone);
  schedule.starting_deadline =
      reader.seconds("startingDeadlineSeconds", 1).value_or(schedule.starting_deadline);
  schedule.forbid = reader.choice("concurrencyPolicy", "ALLOW", "FORBID");
  reader.flag("enabled", &schedule.enabled);
  reader.ignore({"nextRunAt"});
  reader.refuse_others();
  if (schedule.id.empty()) {
    reader.fault("id", "is missing");
  }
  if (schedule.cron.empty()) {
    reader.fault("cron", "is missing");
  } else if (const auto cron = jobs::Cron::parse(schedule.cron); !cron) {
    reader.fault("cron", cron.error().message);
  }
  if (const std::string wrong = check_zone(schedule.timezone); !wrong.empty()) {
    reader.fault("timezone", wrong);
  }
  return schedule;
}

jobs::Job job_from_json(const Json& json, const CheckZone& check_zone, JobFaults* faults) {
  jobs::Job job;
  JobReader reader(json, "", faults);
  reader.text("id", &job.id);
  job.id = dotted_job_id(job.id);
  reader.text("description", &job.description);
  reader.texts("labels", &job.labels);
  const auto output = job.labels.find(translate::output_label);
  if (output != job.labels.end() && !translate::kept_output_from(output->second)) {
    reader.fault("labels",
                 "output.rotate must be like 10x10MB (number of files and their size), or off");
  }
  const auto processes = job.labels.find(translate::process_limit_label);
  if (processes != job.labels.end() && !translate::process_limit_from(processes->second)) {
    reader.fault("labels", processes->first + " " + translate::process_limit_rule);
  }
  if (const Json* list = reader.take("dependencies", Json::Kind::array, "a list")) {
    std::set<std::string> before;
    for (const Json& dependency : list->items()) {
      const std::string id = dotted_job_id(dependency["id"].as_string());
      if (id.empty() || !before.insert(id).second) {
        reader.fault("dependencies",
                     id.empty() ? "must be objects with an id" : "name " + id + " twice");
      }
      job.dependencies.push_back(id);
    }
  }
  if (const Json* list = reader.take("schedules", Json::Kind::array, "a list")) {
    if (!list->items().empty()) {
      job.schedule = schedule_from_json(list->items().front(), "/schedules(0)", check_zone, faults);
    }
    if (list->items().size() > 1) {
      reader.fault("schedules", "may be one at most");
    }
  }
  reader.ignore({"run", "activeRuns", "history", "historySummary"});
  reader.refuse_others();
  if (job.id.empty()) {
    reader.fault("id", "is missing");
  }
  read_run(json, &job, faults);
  return job;
}

// --- for users

Json job_to_json(const jobs::Job& job) {
  Json json = Json::object({{"id", job.id}});
  if (!job.description.empty()) {
    json.set("description", job.description);
  }
  Json dependencies = Json::array();
  for (const std::string& id : job.dependencies) {
    dependencies.push(Json::object({{"id", id}}));
  }
  json.set("dependencies", dependencies).set("labels", labels_to_json(job.labels));
  Json run = json::parse(job.run).value_or(Json::object());
  if (job.timeout) {
    run.set(timeout_field, job.timeout->seconds());
  }
  return json.set("run", std::move(run));
}

Json schedule_to_json(const jobs::Schedule& schedule, WallTime next) {
  Json json = Json::object({{"id", schedule.id},
                            {"cron", schedule.cron},
                            {"timezone", schedule.timezone},
                            {"startingDeadlineSeconds", schedule.starting_deadline.seconds()},
                            {"concurrencyPolicy", schedule.forbid ? "FORBID" : "ALLOW"},
                            {"enabled", schedule.enabled}});
  if (next != WallTime()) {
    json.set("nextRunAt", time_of(next));
  }
  return json;
}

Json run_to_json(const jobs::Run& run, const std::string& job) {
  const bool over = run.finished_at != WallTime();
  const char* status = over                ? run.succeeded ? "SUCCESS" : "FAILED"
                       : run.tasks.empty() ? "STARTING"
                                           : "ACTIVE";
  Json tasks = Json::array();
  for (const jobs::Task& task : run.tasks) {
    tasks.push(Json::object({{"id", task.id},
                             {"startedAt", time_of(task.started_at)},
                             {"completedAt", time_of(task.finished_at)},
                             {"status", jobs::to_string(task.state)}}));
  }
  return Json::object({{"id", run.id},
                       {"jobId", job},
                       {"status", status},
                       {"createdAt", time_of(run.created_at)},
                       {"completedAt", time_of(run.finished_at)},
                       {"tasks", tasks}});
}

Json history_to_json(const jobs::History& history, bool with_runs) {
  Json json = Json::object({{"successCount", history.successes},
                            {"failureCount", history.failures},
                            {"lastSuccessAt", time_of(history.last_success_at)},
                            {"lastFailureAt", time_of(history.last_failure_at)}});
  const auto runs_of = [](const std::vector<jobs::Run>& runs) {
    Json all = Json::array();
    for (const jobs::Run& run : runs) {
      Json tasks = Json::array();
      for (const jobs::Task& task : run.tasks) {
        tasks.push(task.id);
      }
      all.push(Json::object({{"id", run.id},
                             {"createdAt", time_of(run.created_at)},
                             {"finishedAt", time_of(run.finished_at)},
                             {"tasks", tasks}}));
    }
    return all;
  };
  if (with_runs) {
    json.set("successfulFinishedRuns", runs_of(history.succeeded));
    json.set("failedFinishedRuns", runs_of(history.failed));
  }
  return json;
}

// --- records

namespace {

Json stored_run(const jobs::Run& run) {
  Json tasks = Json::array();
  for (const jobs::Task& task : run.tasks) {
    tasks.push(Json::object({{"id", task.id},
                             {"agent_id", task.agent_id},
                             {"state", jobs::to_string(task.state)},
                             {"started_ms", task.started_at.millis},
                             {"finished_ms", task.finished_at.millis}}));
  }
  Json json = Json::object({{"id", run.id},
                            {"app", run.app},
                            {"due_ms", run.due_at.millis},
                            {"created_ms", run.created_at.millis},
                            {"start_by_ms", run.start_by.millis},
                            {"finished_ms", run.finished_at.millis},
                            {"started", run.started},
                            {"succeeded", run.succeeded},
                            {"why", run.why},
                            {"tasks", tasks}});
  if (run.launched_at != WallTime()) {
    json.set("launched_ms", run.launched_at.millis);
  }
  return run.queued ? json.set("queued", true) : json;
}

jobs::Run run_stored(const Json& json) {
  const auto time = [](const Json& of, const char* name) { return WallTime{of[name].as_int()}; };
  jobs::Run run;
  run.id = std::string(json["id"].as_string());
  run.app = std::string(json["app"].as_string());
  run.due_at = time(json, "due_ms");
  run.created_at = time(json, "created_ms");
  run.start_by = time(json, "start_by_ms");
  run.finished_at = time(json, "finished_ms");
  run.launched_at = time(json, "launched_ms");
  run.queued = json["queued"].as_bool();
  run.started = json["started"].as_bool();
  run.succeeded = json["succeeded"].as_bool();
  run.why = std::string(json["why"].as_string());
  for (const Json& item : json["tasks"].items()) {
    jobs::Task task;
    task.id = std::string(item["id"].as_string());
    task.agent_id = std::string(item["agent_id"].as_string());
    for (const auto state : {jobs::TaskState::running, jobs::TaskState::finished,
                             jobs::TaskState::failed, jobs::TaskState::lost}) {
      task.state = item["state"].as_string() == jobs::to_string(state) ? state : task.state;
    }
    task.started_at = time(item, "started_ms");
    task.finished_at = time(item, "finished_ms");
    run.tasks.push_back(std::move(task));
  }
  return run;
}

Json stored_runs(const std::vector<jobs::Run>& runs) {
  Json all = Json::array();
  for (const jobs::Run& run : runs) {
    all.push(stored_run(run));
  }
  return all;
}

std::vector<jobs::Run> runs_stored(const Json& json) {
  std::vector<jobs::Run> runs;
  for (const Json& run : json.items()) {
    runs.push_back(run_stored(run));
  }
  return runs;
}

Json stored_record(const jobs::Record& record) {
  Json job = job_to_json(record.job);
  if (record.job.schedule) {
    Json schedules = Json::array();
    job.set("schedules", schedules.push(schedule_to_json(*record.job.schedule, WallTime())));
  }
  Json used = Json::object();
  for (const auto& [id, successes] : record.used) {
    used.set(id, successes);
  }
  Json leftovers = Json::object();
  for (const auto& [app, ends] : record.leftovers) {
    leftovers.set(app, ends);
  }
  const jobs::History& history = record.history;
  Json json = Json::object({{"format", 1},
                            {"job", job},
                            {"output_moved", !record.job.keeps_all_output},
                            {"removed", record.removed},
                            {"decided_ms", record.decided.millis},
                            {"used", used},
                            {"runs", stored_runs(record.runs)},
                            {"leftovers", leftovers},
                            {"successes", history.successes},
                            {"failures", history.failures},
                            {"last_success_ms", history.last_success_at.millis},
                            {"last_failure_ms", history.last_failure_at.millis},
                            {"last_succeeded", history.last_succeeded},
                            {"succeeded", stored_runs(history.succeeded)},
                            {"failed", stored_runs(history.failed)},
                            {"skipped_ms", record.skipped.due_at.millis},
                            {"skipped_why", record.skipped.why}});
  if (!record.home.empty()) {
    json.set("home", Json::array().push(record.home).push(record.home_name));
  }
  if (record.pause != jobs::Pause()) {
    json.set("pause", Json::object({{"since_ms", record.pause.since.millis},
                                    {"by", record.pause.by},
                                    {"why", record.pause.why}}));
  }
  return json;
}

}  // namespace

std::string job_record_to_json(const jobs::Record& record) {
  // Beside the runs, which users see who may not read environment variables.
  Json overrides = Json::object();
  for (const jobs::Run& run : record.runs) {
    if (!run.overrides.empty()) {
      overrides.set(run.id, json::parse(run.overrides).value_or({}));
    }
  }
  Json json = stored_record(record);
  if (record.job.timeout) {  // beside the job: release 0.5.0 would not read it with this field
    Json job = json["job"];
    json.set("job", job.set("run", without_member(job["run"], timeout_field)));
    json.set("timeout_seconds", record.job.timeout->seconds());
  }
  if (record.pause.is_by_file) {
    json.set("paused_by_file", true);
  }
  if (!record.requests.empty()) {
    Json requests = Json::object();
    for (const auto& [key, run] : record.requests) {
      requests.set(key, run);
    }
    json.set("requests", std::move(requests));
  }
  if (!record.apply_set.empty()) {
    json.set("apply_set", record.apply_set);
  }
  return json::to_string(overrides.members().empty() ? json : json.set("overrides", overrides));
}

Result<jobs::Record> job_record_from_json(const std::string& text) {
  SYNOD_TRY_ASSIGN(const Json json, json::parse(text));
  if (json["format"].as_int() != 1) {
    return Error{ErrorCode::unsupported, "a job's record of another format"};
  }
  JobFaults faults;
  jobs::Record record;
  // Its zone was known once. Where it is not any more, the job has no starts and says so.
  record.job = job_from_json(
      json["job"], [](const std::string&) { return ""; }, &faults);
  if (!faults.empty()) {
    return Error{ErrorCode::malformed, faults.front().path + " " + faults.front().text};
  }
  record.job.keeps_all_output = !json["output_moved"].as_bool();
  if (const Json* timeout = json.find("timeout_seconds")) {
    record.job.timeout = Duration::seconds(timeout->as_int());
  }
  for (const auto& [key, run] : json["requests"].members()) {
    record.requests.emplace_back(key, run.as_string());
  }
  record.apply_set = std::string(json["apply_set"].as_string());
  record.removed = json["removed"].as_bool();
  record.decided = WallTime{json["decided_ms"].as_int()};
  for (const auto& [id, successes] : json["used"].members()) {
    record.used[id] = successes.as_unsigned();
  }
  record.runs = runs_stored(json["runs"]);
  for (jobs::Run& run : record.runs) {
    const Json* overrides = json["overrides"].find(run.id);
    run.overrides = overrides == nullptr ? "" : json::to_string(*overrides);
  }
  for (const auto& [app, ends] : json["leftovers"].members()) {
    record.leftovers[app] = ends.as_bool();
  }
  jobs::History& history = record.history;
  history.successes = json["successes"].as_unsigned();
  history.failures = json["failures"].as_unsigned();
  history.last_success_at = WallTime{json["last_success_ms"].as_int()};
  history.last_failure_at = WallTime{json["last_failure_ms"].as_int()};
  history.last_succeeded = json["last_succeeded"].as_bool();
  history.succeeded = runs_stored(json["succeeded"]);
  history.failed = runs_stored(json["failed"]);
  record.skipped = {WallTime{json["skipped_ms"].as_int()},
                    std::string(json["skipped_why"].as_string())};
  if (const auto& home = json["home"].items(); home.size() == 2) {
    record.home = std::string(home[0].as_string());
    record.home_name = std::string(home[1].as_string());
  }
  if (const Json* pause = json.find("pause")) {
    record.pause = {WallTime{(*pause)["since_ms"].as_int()},
                    std::string((*pause)["by"].as_string()),
                    std::string((*pause)["why"].as_string()), json["paused_by_file"].as_bool()};
  }
  return record;
}

Json job_for_commands(const jobs::Record& record, WallTime next) {
  Json json = stored_record(record);
  if (Json problem = job_problem(record); !problem.is_null()) {
    json.set("problem", std::move(problem));
  }
  return json.set("next_ms", next.millis);
}

}  // namespace synod::services
