// One agent as a real process in trouble: hundreds of starts at once, a full disk, an empty one.
#include <unistd.h>

#include <chrono>
#include <fstream>
#include <thread>

#include "test/agent/agent_process_test.h"

namespace synod::test {
namespace {

class AgentLoad : public AgentProcess {
 protected:
  // Pings all the while. False if they do not all run within minutes.
  bool all_run(const std::string& name, int count) {
    const auto begin = std::chrono::steady_clock::now();
    int running = 0;
    while (running < count) {
      master_->ping();
      while (running < count &&
             master_->states(name + std::to_string(running)) == "STARTING RUNNING") {
        ++running;
      }
      const auto waited = std::chrono::steady_clock::now() - begin;
      if (waited > std::chrono::minutes(5)) {
        return false;
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    const double seconds =
        std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
    std::printf("%d started in %.2f s\n", count, seconds);
    return true;
  }

  // The longest wait for an answer, said as well.
  Duration longest_silence(const char* when) {
    const Duration silence = master_->longest_silence();
    std::printf("%s the longest wait for an answer was %.1f ms\n", when,
                static_cast<double>(silence.nanos()) / 1e6);
    return silence;
  }
};

// An agent whose work directory is a small disk of its own, which nobody else sees and which ends
// with the last process there.
class AgentDisk : public AgentProcess {
 protected:
  void start_on_disk(const std::string& options) {
    if (::geteuid() != 0) {
      GTEST_SKIP() << "only root may mount";
    }
    std::filesystem::create_directories(directory_ + "/work");
    wrap_ = {"unshare",
             "--mount",
             "--propagation=private",
             "/bin/sh",
             "-c",
             "mount -t tmpfs -o \"$0\" synod-test " + directory_ + "/work && PATH=" + directory_ +
                 "/bin:$PATH exec \"$@\"",
             options};
    start_agent({"--disk_reserve_mb=1", "--gc_delay=1secs"});
  }

  bool takes_tasks(bool wanted) {
    return eventually([&] {
      const auto usage = master_->last_usage();
      return usage && usage->accepts_tasks() == wanted;
    });
  }

  // Uses up the disk with `command`; what runs is ended and told all the same, what comes is sent
  // on at once, and when there is room again all is as before.
  void fill_and_live(const std::string& command, const std::string& reason) {
    master_->launch("stays", "exec sleep 1000");
    master_->launch("dies",
                    "while ! [ -e ../../../fills/runs/*/full ]; do sleep 0.05; done; exit 3");
    ASSERT_TRUE(reaches("stays", "STARTING RUNNING"));
    ASSERT_TRUE(reaches("dies", "STARTING RUNNING"));
    master_->launch("fills",
                    "touch full.; " + command + " 2>/dev/null; mv full. full; exec sleep 1000");
    ASSERT_TRUE(takes_tasks(false));
    EXPECT_NE(master_->last_usage()->why_not().find(reason), std::string::npos)
        << master_->last_usage()->why_not();
    ASSERT_TRUE(reaches("dies", "STARTING RUNNING FAILED"));
    const auto begin = std::chrono::steady_clock::now();
    master_->launch("late", "true");
    master_->kill("stays");
    ASSERT_TRUE(reaches("late", "DROPPED"));
    ASSERT_TRUE(reaches("stays", "STARTING RUNNING KILLED"));
    EXPECT_LT(std::chrono::steady_clock::now() - begin, std::chrono::seconds(10));
    EXPECT_NE(master_->updates("late")[0].message().find(reason), std::string::npos);
    master_->kill("fills");
    ASSERT_TRUE(reaches("fills", "STARTING RUNNING KILLED"));
    ASSERT_TRUE(takes_tasks(true));
    master_->launch("again", "true");
    EXPECT_TRUE(reaches("again", "STARTING RUNNING FINISHED"));
  }
};

TEST_F(AgentDisk, on_a_full_disk_ends_are_told_and_starts_sent_on) {
  start_on_disk("size=24m");
  if (!HasFatalFailure() && !IsSkipped()) {
    fill_and_live("cat /dev/zero > big", "disk");
  }
}

TEST_F(AgentDisk, a_disk_that_takes_no_more_files_is_full) {
  // The agent's first trial of an overlay meets the full disk, as it can on a busy machine.
  std::filesystem::create_directories(directory_ + "/bin");
  std::ofstream(directory_ + "/bin/mount") << R"sh(#!/bin/sh
[ "$2" = overlay ] && mkdir "$0.tried" 2>/dev/null || PATH=${PATH#*:} exec mount "$@"
for i in $(seq 400); do
  [ "$(stat -f -c %d .)" -gt 2 ] || { echo planted >&2; exit 1; }
  sleep 0.05
done
)sh";
  std::filesystem::permissions(directory_ + "/bin/mount", std::filesystem::perms::owner_all);
  start_on_disk("size=100m,nr_inodes=400");
  if (!HasFatalFailure() && !IsSkipped()) {
    fill_and_live("i=0; while true > f$i; do i=$((i+1)); done", "inodes");
    EXPECT_EQ(master_->last_subscribe()->SerializeAsString().find("planted"), std::string::npos)
        << "the agent says that it cannot run images";
  }
}

// It would run on for a quarter of an hour, beside its replacement.
TEST_F(AgentLoad, what_ran_before_the_work_directory_was_emptied_is_ended) {
  for (const std::string launcher : {"", "posix"}) {
    const std::vector<std::string> flags =
        launcher.empty() ? std::vector<std::string>() : std::vector{"--launcher=" + launcher};
    start_agent(flags);
    ASSERT_FALSE(HasFatalFailure());
    const std::string task = "t" + launcher;
    master_->launch(task, "exec sleep 1000");
    ASSERT_TRUE(reaches(task, "STARTING RUNNING"));
    const std::int64_t pid = pid_of(task);
    kill_agent();
    EXPECT_TRUE(runs(pid));
    std::filesystem::remove_all(directory_ + "/work");
    start_agent(flags);
    EXPECT_TRUE(eventually([&] { return !runs(pid); })) << launcher;
    kill_agent();
  }
}

TEST_F(AgentLoad, hundreds_of_starts_leave_it_able_to_answer) {
  const char* wished = std::getenv("SYNOD_TEST_TASKS");  // for measurements
  const int count = wished == nullptr ? 300 : std::atoi(wished);
  start_agent();  // which leaves it to the master what it can bear
  ASSERT_FALSE(HasFatalFailure());
  for (int i = 0; i < count; ++i) {
    master_->launch("t" + std::to_string(i), "exec sleep 1000");
  }
  ASSERT_TRUE(all_run("t", count));
  // It took seconds when each start was waited for.
  EXPECT_LT(longest_silence("meanwhile"), Duration::seconds(3));
  // Nor does what it does every second with all of them hold it up.
  for (int i = 0; i < 300; ++i) {
    master_->ping();
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  EXPECT_LT(longest_silence("afterwards"), Duration::seconds(2));
}

}  // namespace
}  // namespace synod::test
