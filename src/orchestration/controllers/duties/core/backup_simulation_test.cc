// The schedule against simulated nodes and a repository, second by second. The checks read what the
// nodes do and what the repository holds, and compare that with what the schedule claims.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "orchestration/controllers/duties/core/backup_jobs.h"
#include "platform/base/prng.h"

namespace synod::duties {
namespace {

enum class SimulatedBug : std::uint8_t { none, lease_ignored, restarted_job_resumed, lost_upload };

class BackupWorld {
 public:
  using Kind = BackupJob::Kind;

  explicit BackupWorld(std::uint64_t seed, SimulatedBug bug = SimulatedBug::none)
      : random_(seed), bug_(bug) {}

  void pass(int seconds, bool has_faults) {
    has_faults_ = has_faults;
    for (int i = 0; i < seconds && finding.empty(); ++i) {
      ++now_;
      if (has_faults && random_.chance(1, 40)) {
        disturb();
      }
      for (auto& [host, node] : nodes_) {
        work(host, node);
      }
      if (now_ >= leads_from_) {
        lead();
      }
      check();
    }
  }
  std::string problem(const std::string& app) const {
    return problem_of(schedule, schedule.apps.at(app), wall(), app);
  }
  std::int64_t seconds_since(Kind kind) { return now_ - succeeded_at_[kind]; }

  BackupSchedule schedule{
      .is_enabled = true, .every = Duration::seconds(60), .verify_every = Duration::seconds(60)};
  std::map<std::string, std::int64_t> takes = {{"/a/db", 5}, {"/b/one", 9}, {"/b/two", 9}};
  std::int64_t verification_takes = 20;
  std::string finding;

 private:
  static constexpr std::int64_t lease = 30;

  struct Process {
    BackupJob job;
    WallTime began;
    std::int64_t ends_at = 0;
    std::optional<BackupOutcome> outcome = {};
  };
  struct Node {
    int boots = 1;
    std::int64_t cut_until = 0;
    std::int64_t ordered_at = 0;
    std::map<std::int64_t, Process> jobs = {};
  };

  WallTime wall() const { return {1'000'000'000 + now_ * 1000}; }

  void disturb() {
    Node& node = nodes_.at(std::string(1, static_cast<char>('a' + random_.below(3))));
    switch (random_.below(8)) {
      case 0: node = {node.boots + 1, now_ + random_.between(0, 20)}; break;
      case 1: leads_from_ = now_ + random_.between(1, 40); break;
      case 2:
        add_job(schedule, {.kind = Kind::restore, .path = "/b", .request = "{}"}, wall());
        break;
      case 3: schedule.is_enabled = false; break;
      case 4:
      case 5: schedule.is_enabled = schedule.is_requested = true; break;
      default: node.cut_until = now_ + random_.between(1, 120);
    }
  }

  // As server/duties/node_backups.cc.
  void work(const std::string& host, Node& node) {
    if (now_ >= node.cut_until && now_ >= leads_from_) {
      follow(host, node);
    }
    for (auto& [id, process] : node.jobs) {
      if (process.outcome) {
        continue;
      }
      if (now_ - node.ordered_at >= lease && bug_ != SimulatedBug::lease_ignored) {
        process.outcome = {"its lease has ended"};
      } else if (now_ >= process.ends_at && has_faults_ && random_.chance(1, 8)) {
        process.outcome = {bug_ == SimulatedBug::lost_upload ? "" : "the upload failed"};
      } else if (now_ >= process.ends_at) {
        process.outcome = BackupOutcome();
        succeeded_at_[process.job.kind] = now_;
        repository_[process.job.path] = std::max(repository_[process.job.path], process.began);
      }
    }
  }

  void follow(const std::string& host, Node& node) {
    node.ordered_at = now_;
    auto former = std::exchange(node.jobs, {});
    for (const auto& [id, job] : schedule.jobs) {
      if (job.host != host || job.state != BackupJob::State::running) {
        continue;
      }
      if (former.contains(id)) {
        node.jobs.insert(former.extract(id));
      } else if (job.process == std::to_string(node.boots) ||
                 bug_ == SimulatedBug::restarted_job_resumed) {
        const std::int64_t usual = job.kind == Kind::backup   ? takes.at(job.path)
                                   : job.kind == Kind::verify ? verification_takes
                                                              : 3;
        const bool hangs = has_faults_ && random_.chance(1, 6);
        node.jobs[id] = {job, wall(), now_ + usual + random_.between(0, hangs ? 300 : 3)};
        finding = started_.insert(id).second ? finding : "a job was started twice";
      }
    }
  }

  void lead() {
    BackupView view{wall(), {}};
    for (const auto& [host, node] : nodes_) {
      view.silences[host] = Duration::seconds(now_ - std::max(node.ordered_at, leads_from_));
      if (now_ < node.cut_until) {
        continue;
      }
      view.nodes[host] = {true, true, std::to_string(node.boots), host};
      for (const auto& [id, process] : node.jobs) {
        if (process.outcome) {
          view.job_outcomes[id] = *process.outcome;
        } else {
          view.nodes[host].jobs.insert(id);
        }
      }
    }
    view.waited = schedule.is_running ? view.silences[schedule.active_host()] : Duration();
    if (schedule.is_running && view.nodes.contains(schedule.active_host()) &&
        wall().millis >= schedule.run_at.millis + 4000) {
      std::vector<BackupJob>& planned = view.outcome.emplace().planned.emplace();
      for (const auto& [path, seconds] : takes) {
        planned.push_back({.path = path, .suspends = true, .limit = Duration::seconds(200)});
      }
    }
    schedule = advance_schedule(std::move(schedule), view);
  }

  void check() {
    for (const auto& [path, item] : schedule.apps) {
      finding = item.saved_at > repository_[path] ? path + " is called saved, and is not" : finding;
    }
    std::vector<const BackupJob*> live;
    for (const auto& [host, node] : nodes_) {
      for (const auto& [id, process] : node.jobs) {
        if (!process.outcome) {
          live.push_back(&process.job);
        }
      }
    }
    const auto in_b = [](const BackupJob* job) { return job->path.starts_with("/b"); };
    if (std::ranges::count_if(live, in_b) > 1) {
      finding = "two jobs suspend apps of one namespace";
    } else if (live.size() > 1 && std::ranges::count(live, Kind::prune, &BackupJob::kind) != 0) {
      finding = "pruning does not run alone";
    }
  }

  Prng random_;
  const SimulatedBug bug_;
  bool has_faults_ = false;
  std::int64_t now_ = 0;
  std::int64_t leads_from_ = 0;
  std::map<std::string, Node> nodes_ = {
      {"a", Node{1, 0, 0, {}}}, {"b", Node{1, 0, 0, {}}}, {"c", Node{1, 0, 0, {}}}};
  std::map<std::string, WallTime> repository_;  // when the newest complete copy began
  std::map<Kind, std::int64_t> succeeded_at_;
  std::set<std::int64_t> started_;
};

TEST(BackupSimulation, FaultsBreakNoRuleAndAfterwardsAllIsSavedPrunedAndVerified) {
  for (std::uint64_t seed = 1; seed <= 60; seed += 6) {
    SCOPED_TRACE(seed);
    BackupWorld world(seed);
    world.verification_takes = static_cast<std::int64_t>(seed) * 3;
    world.pass(1800, true);
    world.schedule.is_enabled = true;
    world.pass(1200, false);
    ASSERT_EQ(world.finding, "");
    for (const auto& [app, seconds] : world.takes) {
      EXPECT_EQ(world.problem(app), "");
    }
    EXPECT_LT(world.seconds_since(BackupJob::Kind::prune), 600);
    EXPECT_LT(world.seconds_since(BackupJob::Kind::verify), 600);
  }
}

TEST(BackupSimulation, FaultyNodesAreFound) {
  using enum SimulatedBug;
  for (const SimulatedBug bug : {lease_ignored, restarted_job_resumed, lost_upload}) {
    std::string finding;
    for (std::uint64_t seed = 1; seed <= 60 && finding.empty(); ++seed) {
      BackupWorld world(seed, bug);
      world.pass(1800, true);
      finding = world.finding;
    }
    EXPECT_NE(finding, "") << static_cast<int>(bug);
  }
}

TEST(BackupSimulation, ABackupThatTakesLongerThanTheIntervalIsLateAndSaysWhy) {
  BackupWorld world(1);
  world.takes["/a/db"] = 150;
  for (const char* which : {"the first", "the second"}) {
    world.pass(140, false);
    EXPECT_THAT(world.problem("/a/db"),
                testing::StartsWith("is late: the next one has been running"))
        << which;
    EXPECT_EQ(world.problem("/b/one"), "");
  }
}

}  // namespace
}  // namespace synod::duties
