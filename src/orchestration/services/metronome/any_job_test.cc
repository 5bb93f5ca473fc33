// Jobs of any seed: what is read is stored and told again as the same job, and what is wrong is
// told by its place, whatever was sent.
#include <gtest/gtest.h>

#include "orchestration/services/metronome/job_limits.h"
#include "orchestration/services/metronome/run_app.h"
#include "platform/base/prng.h"
#include "platform/json/mutated_for_tests.h"

namespace synod::services {
namespace {

using Json = json::Value;

std::string check_zone(const std::string& zone) {
  return zone == "UTC" || zone == "Europe/Berlin" ? "" : "is unknown";
}

class AnyJob {
 public:
  explicit AnyJob(Prng& prng) : prng_(prng) {}

  Json draw() {
    Json json = Json::object({{"id", one_of({"backup", "team.nightly", "a-1"})}, {"run", run()}});
    if (chance()) {
      json.set("description", one_of({"", "d \"e\"", "\xc3\xa9"}));
    }
    if (chance()) {
      json.set("labels", Json::object({{"a/b", "c"}, {"output.rotate", "3x1MB"}}));
    }
    if (chance()) {
      json.set("schedules", Json::array().push(schedule()));
    } else if (chance()) {
      json.set(
          "dependencies",
          Json::array().push(Json::object({{"id", "load"}})).push(Json::object({{"id", "sort"}})));
    }
    return json;
  }

 private:
  bool chance() { return prng_.chance(1, 2); }
  std::string one_of(std::initializer_list<const char*> words) {
    return words.begin()[prng_.below(words.size())];
  }
  Json run() {
    Json run = Json::object({{"cmd", one_of({"true", "a 'b' $C"})}});
    if (chance()) {
      run.set("cpus", static_cast<double>(prng_.between(1, 9000)) / 1000).set("mem", 64);
    }
    if (chance()) {
      run.set("env", Json::object({{"A", "B"}, {"c.d", ""}})).set("user", "nobody");
    }
    if (chance()) {
      const char* kind = chance() ? "docker" : "ucr";
      const Json image = kind == std::string("docker")
                             ? Json::object({{"image", "postgres:16"}})
                             : Json::object({{"image", Json::object({{"id", "postgres:16"}})}});
      run.set(kind, image);
      run.set("volumes", Json::array().push(Json::object(
                             {{"containerPath", "/a"}, {"hostPath", "/b"}, {"mode", "RW"}})));
    }
    if (chance()) {
      run.set("restart", Json::object({{"policy", one_of({"NEVER", "ON_FAILURE"})},
                                       {"activeDeadlineSeconds", prng_.between(0, 9999)}}));
    }
    if (chance()) {
      const Json constraint = Json::object(
          {{"attribute", "rack"}, {"operator", one_of({"EQ", "LIKE", "UNLIKE"})}, {"value", "r1"}});
      run.set("placement", Json::object({{"constraints", Json::array().push(constraint)}}));
      run.set("artifacts", Json::array().push(Json::object({{"uri", "http://h/a"}})));
    }
    return run;
  }
  Json schedule() {
    return Json::object({{"id", "s"},
                         {"cron", one_of({"0 3 * * *", "*/5 * * * *", "@daily", "0 0 L * MON"})},
                         {"timezone", one_of({"UTC", "Europe/Berlin"})},
                         {"startingDeadlineSeconds", prng_.between(1, 9999)},
                         {"concurrencyPolicy", one_of({"ALLOW", "FORBID"})},
                         {"enabled", chance()}});
  }

  Prng& prng_;
};

// What users are told of it, sent again.
jobs::Job told_and_read(const jobs::Job& job, JobFaults* faults) {
  Json json = job_to_json(job);
  if (job.schedule) {
    json.set("schedules", Json::array().push(schedule_to_json(*job.schedule, WallTime{1000})));
  }
  const auto sent = json::parse(json::to_string(json));
  return job_of_user(sent ? *sent : Json(), check_zone, faults);
}

void expect_same(const jobs::Job& job, const std::string& of) {
  jobs::Record record;
  record.job = job;
  const auto stored = job_record_from_json(job_record_to_json(record));
  ASSERT_TRUE(stored) << stored.error().message << "\n" << of;
  ASSERT_EQ(*stored, record) << of;
  JobFaults faults;
  const jobs::Job again = told_and_read(job, &faults);
  ASSERT_TRUE(faults.empty()) << faults[0].path << " " << faults[0].text << "\n" << of;
  ASSERT_EQ(again, job) << of;
  // What carries its runs can be run.
  ASSERT_EQ(core::validate(app_of_run(job, "job")), std::nullopt) << of;
}

TEST(AnyJob, is_stored_and_told_as_it_was_taken) {
  for (std::uint64_t seed = 1; seed <= 200 && !HasFatalFailure(); ++seed) {
    Prng prng(seed);
    const Json wish = AnyJob(prng).draw();
    JobFaults faults;
    const jobs::Job job = job_of_user(wish, check_zone, &faults);
    ASSERT_TRUE(faults.empty()) << faults[0].path << " " << faults[0].text << "\n"
                                << json::to_string(wish);
    expect_same(job, json::to_string(wish));
    if (job.schedule) {
      EXPECT_EQ(schedule_to_json(*job.schedule, WallTime()), wish["schedules"].items()[0]);
    }
  }
}

TEST(AnyJob, that_is_damaged_is_taken_or_refused_by_the_place) {
  int refused = 0;
  int taken = 0;
  for (std::uint64_t seed = 1; seed <= 1000 && !HasFatalFailure(); ++seed) {
    Prng prng(seed);
    Json wish = AnyJob(prng).draw();
    for (std::int64_t n = prng.between(1, 3); n > 0; --n) {
      wish = json::mutated(wish, prng);
    }
    JobFaults faults;
    const jobs::Job job = job_of_user(wish, check_zone, &faults);
    for (const JobFault& fault : faults) {
      // "" is the job itself.
      ASSERT_TRUE((fault.path.empty() || fault.path.starts_with("/")) && !fault.text.empty())
          << fault.path << " " << fault.text << "\n"
          << json::to_string(wish);
    }
    (faults.empty() ? taken : refused) += 1;
    if (faults.empty()) {
      expect_same(job, json::to_string(wish));
    }
  }
  EXPECT_GT(refused, 200);
  EXPECT_GT(taken, 100);
}

}  // namespace
}  // namespace synod::services
