#include "orchestration/services/metronome/job_json.h"

#include <gtest/gtest.h>

#include "orchestration/services/metronome/run_app.h"

namespace synod::services {
namespace {

using Json = json::Value;

std::string check(const std::string& zone) {
  return zone == "UTC" || zone == "Europe/Berlin" ? "" : "is unknown";
}

Json parsed(const std::string& text) {
  const auto json = json::parse(text);
  EXPECT_TRUE(json) << text;
  return json ? *json : Json();
}

// "path text; ..." of all faults.
std::string job_faults_of(const std::string& text) {
  JobFaults faults;
  (void)job_from_json(parsed(text), check, &faults);
  std::string all;
  for (const JobFault& fault : faults) {
    all += (all.empty() ? "" : "; ") + fault.path + " " + fault.text;
  }
  return all;
}

TEST(JobJson, every_wrong_field_is_named) {
  const std::pair<const char*, const char*> cases[] = {
      {R"([])", " must be an object; /id is missing; /run is missing"},
      {R"({"id":"a","run":{"cmd":"x"},"color":"red"})", "/color is not supported"},
      {R"({"id":"a","run":{"cmd":"x","cpus":"much"}})", "/run/cpus error.expected.jsnumber"},
      {R"({"id":"a","run":{"cmd":"x","gpus":1}})", "/run/gpus is not supported"},
      {R"({"id":"a","run":{"cmd":"x","env":{"PW":{"secret":"a"}}}})",
       "/run/env(PW) names the secret \"a\", which \"secrets\" does not have"},
      {R"({"id":"a","run":{"cmd":"x","restart":{"policy":"ALWAYS"}}})",
       "/run/restart/policy must be NEVER or ON_FAILURE, not \"ALWAYS\""},
      {R"({"id":"a","run":{"cmd":"x","docker":"postgres:16"}})", "/run/docker must be an object"},
      {R"({"id":"a","run":{"cmd":"x","volumes":[{"containerPath":"/a","hostPath":"/b"}]}})",
       "/run/volumes need docker or ucr"},
      {R"({"id":"a","run":{"cmd":"x"},"schedules":[{"id":"s","cron":"61 * * * *",
          "timezone":"Mars/Base","concurrencyPolicy":"SOME","startingDeadlineSeconds":0}]})",
       "/schedules(0)/startingDeadlineSeconds must be from 1 to 3162240000; "
       "/schedules(0)/concurrencyPolicy must be ALLOW or FORBID, not \"SOME\"; "
       "/schedules(0)/cron minute \"61\" is not from 0 to 59; "
       "/schedules(0)/timezone is unknown"},
      {R"({"id":"a","run":{"cmd":"x"},"dependencies":[{"id":"b"},{"id":"b"}]})",
       "/dependencies name b twice"},
  };
  for (const auto& [text, expected] : cases) {
    const std::string said = job_faults_of(text);
    EXPECT_TRUE(said.starts_with(expected)) << text << "\n" << said;
  }
}

constexpr char whole[] = R"({"id":"team.backup","description":"d","labels":{"a":"b"},
  "run":{"cmd":"pg_dump","cpus":0.5,"mem":64,"disk":0,"env":{"A":"B"},"user":"nobody",
    "docker":{"image":"postgres:16"},"volumes":[{"containerPath":"/a","hostPath":"/b","mode":"RO"}],
    "restart":{"policy":"ON_FAILURE","activeDeadlineSeconds":60},"maxLaunchDelay":30,
    "taskKillGracePeriodSeconds":7,"networks":[{"mode":"host"}],"secrets":{},"artifacts":[]},
  "schedules":[{"id":"nightly","cron":"0 3 * * *","timezone":"Europe/Berlin","enabled":true,
    "concurrencyPolicy":"FORBID","startingDeadlineSeconds":60,"nextRunAt":"told"}]})";

TEST(JobJson, a_run_is_an_app) {
  JobFaults faults;
  const jobs::Job job = job_from_json(parsed(whole), check, &faults);
  ASSERT_TRUE(faults.empty()) << faults[0].path << " " << faults[0].text;
  const core::App app = app_of_run(job, "team-backup-1");
  EXPECT_EQ(app.name, "team-backup-1");
  EXPECT_EQ(app.command, "pg_dump");
  EXPECT_EQ(app.cpus_milli, 500);
  EXPECT_EQ(app.env.at("A"), "B");
  EXPECT_EQ(app.user, "nobody");
  EXPECT_EQ(app.restart, core::RestartPolicy::on_failure);
  EXPECT_EQ(app.backoff_max, Duration::seconds(30));
  EXPECT_EQ(app.kill_grace, Duration::seconds(7));
  EXPECT_NE(app.container.find("postgres:16"), std::string::npos);
  EXPECT_NE(app.container.find("hostPath"), std::string::npos);
  EXPECT_EQ(app.instances, 1U);
}

TEST(JobJson, a_record_is_read_as_it_was_written) {
  JobFaults faults;
  jobs::Record record;
  record.job = job_from_json(parsed(whole), check, &faults);
  record.decided = WallTime{5000};
  record.used = {{"a", 3}};
  record.leftovers = {{"team-backup-0", true}};
  record.skipped = {WallTime{4000}, "late"};
  record.pause = {WallTime{4500}, "ann@desk", "until the new tax rates are in"};
  record.home = "S1";
  record.home_name = "a1";
  jobs::Run run;
  run.id = "1";
  run.app = "team-backup-1";
  run.due_at = WallTime{5000};
  run.created_at = WallTime{5001};
  run.start_by = WallTime{65'000};
  run.started = true;
  run.tasks = {{"t", "A", jobs::TaskState::running, WallTime{5002}, {}}};
  record.runs = {run};
  run.succeeded = true;
  run.finished_at = WallTime{6000};
  run.tasks[0].state = jobs::TaskState::finished;
  record.history = {7, 8, WallTime{6000}, WallTime{1}, true, {run}, {run, run}};
  const auto again = job_record_from_json(job_record_to_json(record));
  ASSERT_TRUE(again) << again.error().message;
  EXPECT_EQ(*again, record);
  EXPECT_FALSE(job_record_from_json(R"({"format":2})"));
}

// As a scheduler of format 1 has left it in the coordination service.
TEST(JobJson, records_of_format_1_are_read) {
  const auto record = job_record_from_json(
      R"({"format":1,"job":{"id":"backup","dependencies":[],"labels":{},"run":{"cpus":0.1,"mem":32,)"
      R"("disk":0,"gpus":0,"env":{},"placement":{"constraints":[]},"artifacts":[],)"
      R"("maxLaunchDelay":3600,"volumes":[],"restart":{"policy":"NEVER"},"secrets":{},)"
      R"("networks":[],"cmd":"true"},"schedules":[{"id":"default","cron":"0 3 * * *",)"
      R"("timezone":"UTC","startingDeadlineSeconds":900,"concurrencyPolicy":"ALLOW",)"
      R"("enabled":true}]},"removed":false,"decided_ms":1777604400000,"used":{},"runs":[{"id":)"
      R"("20260501030000a3xy7","app":"backup-20260501030000a3xy7","due_ms":1777604400000,)"
      R"("created_ms":1777604400003,"start_by_ms":1777605300000,"finished_ms":0,"started":true,)"
      R"("succeeded":false,"why":"","tasks":[{"id":"backup-20260501030000a3xy7.1.5f3a-1",)"
      R"("agent_id":"x-S0","state":"TASK_RUNNING","started_ms":1777604400090,"finished_ms":0}]}],)"
      R"("leftovers":{"backup-20260430030000b8qq1":false},"successes":41,"failures":2,)"
      R"("last_success_ms":1777518060000,"last_failure_ms":5,"last_succeeded":true,"succeeded":[],)"
      R"("failed":[],"skipped_ms":7,"skipped_why":"late"})");
  ASSERT_TRUE(record) << record.error().message;
  EXPECT_EQ(record->job.schedule->cron, "0 3 * * *");
  EXPECT_TRUE(record->job.keeps_all_output);
  EXPECT_EQ(record->decided.millis, 1'777'604'400'000);
  EXPECT_TRUE(record->runs.at(0).started);
  EXPECT_EQ(record->runs.at(0).tasks.at(0).state, jobs::TaskState::running);
  EXPECT_TRUE(record->leftovers.contains("backup-20260430030000b8qq1"));
  EXPECT_EQ(record->history.successes, 41U);
  EXPECT_EQ(record->skipped.why, "late");
  EXPECT_EQ(record->pause, jobs::Pause());
}

TEST(JobJson, runs_are_told_as_metronome_does) {
  jobs::Run run;
  run.id = "20240501100000a3xy7";
  run.created_at = WallTime{1'714'557'600'000};
  EXPECT_EQ(json::to_string(run_to_json(run, "a")),
            R"({"id":"20240501100000a3xy7","jobId":"a","status":"STARTING",)"
            R"("createdAt":"2024-05-01T10:00:00.000+0000","completedAt":null,"tasks":[]})");
}

}  // namespace
}  // namespace synod::services
