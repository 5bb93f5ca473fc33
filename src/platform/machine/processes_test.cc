#include "platform/machine/processes.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <thread>

#include "platform/machine/posix/proc.h"
#include "platform/machine/spawn.h"
#include "test/real/real.h"

namespace synod::machine {
namespace {

using Kind = ports::Descriptor::Kind;

// Collects what a child writes.
struct Output final : ports::StreamHandler {
  void on_bytes(ByteView bytes) override { text.append(bytes); }
  void on_eof() override { eof = true; }
  void on_closed(const Error&) override {}
  std::unique_ptr<ports::Stream> stream;
  std::string text;
  bool eof = false;
};

class ProcessesTest : public testing::Test {
 protected:
  ~ProcessesTest() override {
    real.on_lane([this] {
      output.stream.reset();
      watch.reset();
      child.reset();
    });
  }

  static ports::ProcessSpec shell(const std::string& script) {
    ports::ProcessSpec spec;
    spec.argv = {"sh", "-c", script};
    spec.env = {{"PATH", "/usr/bin:/bin"}};
    spec.descriptors = {{1, Kind::pipe_out, ""}};
    return spec;
  }

  Status start(const ports::ProcessSpec& spec) {
    Status status;
    real.on_lane([&] {
      auto made = real.machine().processes().spawn(real.lane(), spec);
      if (!made) {
        status = made.error();
        return;
      }
      child = std::move(made).value();
      watch_child();
      output.stream = child->take_pipe(1);
      if (output.stream) {
        output.stream->attach(real.lane(), output);
      }
    });
    return status;
  }

  void watch_child() {
    watch = real.machine().processes().watch(real.lane(), child->id(),
                                             [this](ports::ExitStatus status) { exit = status; });
  }

  std::string finish() {
    EXPECT_TRUE(real.eventually([&] { return exit && (output.eof || !output.stream); }));
    return output.text;
  }

  test::Real real;
  std::unique_ptr<ports::Child> child;
  std::unique_ptr<ports::ProcessWatch> watch;
  std::optional<ports::ExitStatus> exit;
  Output output;
};

TEST_F(ProcessesTest, a_child_has_exactly_its_environment_and_directory) {
  auto spec = shell("pwd; echo $A; tr '\\0' '\\n' </proc/$$/environ");
  spec.env["A"] = "b c";
  spec.directory = "/usr";
  ASSERT_TRUE(start(spec));
  EXPECT_EQ(finish(), "/usr\nb c\nA=b c\nPATH=/usr/bin:/bin\n");
  EXPECT_EQ(exit->code, 0);
}

TEST_F(ProcessesTest, a_child_has_exactly_its_descriptors) {
  auto spec = shell("");
  spec.argv = {"sleep", "100"};
  spec.descriptors.push_back({5, Kind::null, ""});
  ASSERT_TRUE(start(spec));
  // The loader opens a library for a moment; what was handed down would stay.
  const std::vector<std::string> wanted = {"0", "1", "2", "5"};
  EXPECT_TRUE(real.eventually([&] {
    const auto fds = real.machine().disk().list("/proc/" + std::to_string(child->id().pid) + "/fd");
    return fds && *fds == wanted;
  }));
  real.on_lane([&] { EXPECT_TRUE(real.machine().processes().signal(child->id(), SIGTERM)); });
  finish();
  EXPECT_EQ(exit->signal, SIGTERM);
}

TEST_F(ProcessesTest, exit_statuses_and_signals_are_told_apart) {
  ASSERT_TRUE(start(shell("exit 3")));
  finish();
  EXPECT_EQ(exit, (ports::ExitStatus{3, {}}));
  EXPECT_EQ(to_string(*exit), "exit status 3");
  exit.reset();
  output = {};
  ASSERT_TRUE(start(shell("kill -9 $$")));
  finish();
  EXPECT_EQ(exit, (ports::ExitStatus{{}, 9}));
}

TEST_F(ProcessesTest, signals_are_as_at_birth) {
  // SIGPIPE is ignored in the parent and must not be in the child.
  auto spec = shell("grep -E 'Sig(Blk|Ign)' /proc/self/status");
  ASSERT_TRUE(start(spec));
  EXPECT_EQ(finish(), "SigBlk:\t0000000000000000\nSigIgn:\t0000000000000000\n");
}

TEST_F(ProcessesTest, a_missing_program_directory_or_right_is_told_at_once) {
  auto spec = shell("");
  spec.argv = {"no-such-program"};
  EXPECT_EQ(start(spec).error().code, ErrorCode::not_found);
  spec.argv = {"/no/such/program"};
  EXPECT_EQ(start(spec).error().code, ErrorCode::not_found);
  spec.argv = {"/etc/passwd"};
  EXPECT_EQ(start(spec).error().code, ErrorCode::permission_denied);
  spec = shell("");
  spec.directory = "/no/such/directory";
  const Status status = start(spec);
  EXPECT_EQ(status.error().code, ErrorCode::not_found);
  EXPECT_NE(status.error().message.find("working directory"), std::string::npos);
  spec = shell("");
  spec.argv.clear();
  EXPECT_EQ(start(spec).error().code, ErrorCode::invalid_argument);
}

TEST_F(ProcessesTest, standard_input_reaches_the_child_and_its_end_too) {
  auto spec = shell("cat; echo done");
  spec.descriptors.push_back({0, Kind::pipe_in, ""});
  ASSERT_TRUE(start(spec));
  Output input;
  real.on_lane([&] {
    input.stream = child->take_pipe(0);
    EXPECT_EQ(child->take_pipe(0), nullptr);
    input.stream->attach(real.lane(), input);
    input.stream->write(Bytes(200'000, 'x'));
    input.stream->shutdown_write();
  });
  EXPECT_EQ(finish(), std::string(200'000, 'x') + "done\n");
  real.on_lane([&] { input.stream.reset(); });
}

TEST_F(ProcessesTest, a_file_takes_the_output_of_many) {
  test::TemporaryDirectory directory;
  const std::string path = directory.path() + "/out";
  for (const char* word : {"one", "two"}) {
    auto spec = shell(std::string("echo ") + word + "; echo " + word + " >&2");
    spec.descriptors = {{1, Kind::append_file, path}, {2, Kind::append_file, path}};
    exit.reset();
    ASSERT_TRUE(start(spec));
    finish();
  }
  EXPECT_EQ(*ports::read_file(real.machine().disk(), path, 100), "one\none\ntwo\ntwo\n");
}

TEST_F(ProcessesTest, a_barrier_holds_until_released) {
  auto spec = shell("echo ran");
  spec.barrier = true;
  spec.new_session = true;
  ASSERT_TRUE(start(spec));
  real.on_lane([&] {
    EXPECT_TRUE(real.machine().processes().alive(child->id()));
    EXPECT_EQ(stat_of(child->id().pid)->session, child->id().pid);
    EXPECT_TRUE(child->release());
  });
  EXPECT_EQ(finish(), "ran\n");
  EXPECT_EQ(exit->code, 0);
}

// Since glibc 2.41 that call takes a lock, and a forked child may get a copy of it that is held.
TEST_F(ProcessesTest, children_start_while_another_thread_asks_about_sigabrt) {
  std::atomic<bool> is_over = false;
  std::thread other([&is_over] {
    for (struct sigaction old{}; !is_over;) {
      ::sigaction(SIGABRT, nullptr, &old);
    }
  });
  auto spec = shell("true");
  spec.barrier = true;  // so it shares no memory with us
  for (int i = 0; i < 20; ++i) {
    auto process = spawn_process(spec);
    EXPECT_TRUE(process && release_process(*process));
    if (process) {
      ::waitpid(static_cast<pid_t>(process->id.pid), nullptr, 0);
    }
  }
  is_over = true;
  other.join();
}

TEST_F(ProcessesTest, a_program_of_ours_may_wait_itself) {
  auto spec = shell("read x <&$SYNOD_BARRIER; test -n \"$x\" && echo ran");
  spec.barrier = true;
  spec.barrier_at = 3;
  ASSERT_TRUE(start(spec));
  std::optional<Status> released;
  real.on_lane([&] {
    EXPECT_EQ(child->id(), *real.machine().processes().find(child->id().pid));
    child->release_and_tell(real.lane(), [&](Status status) { released = std::move(status); });
    child.reset();  // which closes the barrier: an end of the line for `read`
  });
  EXPECT_EQ(finish(), "ran\n");
  EXPECT_TRUE(released && released->has_value());
}

TEST_F(ProcessesTest, nobody_waits_for_a_start) {
  auto spec = shell("echo ran");
  spec.barrier = true;
  bool heard = false;
  real.on_lane([&] {
    real.machine().processes().start(real.lane(), spec, [&](auto made) {
      ASSERT_TRUE(made);
      child = std::move(*made);
      watch_child();
      output.stream = child->take_pipe(1);
      output.stream->attach(real.lane(), output);
      child->release_and_tell(real.lane(),
                              [&](const Status& status) { heard = status.has_value(); });
    });
    EXPECT_EQ(child, nullptr);
  });
  ASSERT_TRUE(real.eventually([&] { return heard; }));
  EXPECT_EQ(finish(), "ran\n");
  std::optional<ErrorCode> refused;
  spec.barrier = false;
  spec.argv = {"no-such-program"};
  real.on_lane([&] {
    real.machine().processes().start(real.lane(), spec,
                                     [&](auto made) { refused = made.error().code; });
  });
  EXPECT_TRUE(real.eventually([&] { return refused == ErrorCode::not_found; }));
}

TEST_F(ProcessesTest, a_failed_exec_is_told_by_release) {
  auto spec = shell("");
  spec.argv = {"no-such-program"};
  spec.barrier = true;
  ASSERT_TRUE(start(spec));
  real.on_lane([&] { EXPECT_EQ(child->release().error().code, ErrorCode::not_found); });
  finish();
  EXPECT_EQ(exit->code, 127);
}

TEST_F(ProcessesTest, a_dropped_child_behind_its_barrier_runs_nothing) {
  test::TemporaryDirectory directory;
  auto spec = shell("touch " + directory.path() + "/ran");
  spec.barrier = true;
  ASSERT_TRUE(start(spec));
  real.on_lane([&] { child.reset(); });
  finish();
  EXPECT_EQ(exit->code, 127);
  EXPECT_TRUE(real.machine().disk().list(directory.path())->empty());
}

TEST_F(ProcessesTest, a_child_behind_its_barrier_dies_with_its_parent) {
  test::TemporaryDirectory directory;
  int tell[2];
  ASSERT_EQ(::pipe(tell), 0);
  const pid_t parent = ::fork();
  if (parent == 0) {
    auto spec = shell("touch " + directory.path() + "/ran");
    spec.barrier = true;
    const auto process = spawn_process(spec);
    (void)!::write(tell[1], &process->id.pid, sizeof(process->id.pid));
    ::pause();
    ::_exit(0);
  }
  std::int64_t grandchild = 0;
  ASSERT_EQ(::read(tell[0], &grandchild, sizeof(grandchild)), ssize_t{sizeof(grandchild)});
  ::close(tell[0]);
  ::close(tell[1]);
  auto& processes = real.machine().processes();
  const auto id = processes.find(grandchild);
  ASSERT_TRUE(id);
  ::kill(parent, SIGKILL);
  ASSERT_EQ(::waitpid(parent, nullptr, 0), parent);
  EXPECT_TRUE(real.eventually([&] { return !processes.alive(*id); }));
  EXPECT_TRUE(real.machine().disk().list(directory.path())->empty());
}

TEST_F(ProcessesTest, a_late_watch_still_hears_the_status) {
  ASSERT_TRUE(start(shell("exit 7")));
  finish();
  exit.reset();
  real.on_lane([&] {
    watch_child();
    EXPECT_FALSE(exit.has_value());
  });
  ASSERT_TRUE(real.eventually([&] { return exit.has_value(); }));
  EXPECT_EQ(exit->code, 7);
}

TEST_F(ProcessesTest, unwatched_children_leave_no_zombie) {
  std::int64_t pid = 0;
  real.on_lane([&] {
    auto made = real.machine().processes().spawn(real.lane(), shell("exit 0"));
    ASSERT_TRUE(made);
    pid = (*made)->id().pid;
  });
  EXPECT_TRUE(real.eventually([&] { return !stat_of(pid).has_value(); }));
}

TEST_F(ProcessesTest, strangers_are_watched_without_a_status) {
  // A grandchild, whose parent leaves at once.
  ASSERT_TRUE(start(shell("sleep 100 >/dev/null & echo $!")));
  const std::int64_t pid = std::stol(finish());
  exit.reset();
  real.on_lane([&] {
    auto& processes = real.machine().processes();
    const auto id = processes.find(pid);
    ASSERT_TRUE(id);
    watch = processes.watch(real.lane(), *id, [this](ports::ExitStatus status) { exit = status; });
    EXPECT_TRUE(processes.signal(*id, SIGTERM));
  });
  ASSERT_TRUE(real.eventually([&] { return exit.has_value(); }));
  EXPECT_EQ(exit, ports::ExitStatus{});
  EXPECT_EQ(to_string(*exit), "exit status unknown");
}

TEST_F(ProcessesTest, who_is_left_to_us_is_a_child) {
  ASSERT_EQ(::prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0), 0);
  ASSERT_TRUE(start(shell("sleep 100 >/dev/null & echo $!")));
  const std::int64_t pid = std::stol(finish());
  exit.reset();
  real.on_lane([&] {
    auto& processes = real.machine().processes();
    const auto id = processes.find(pid);
    ASSERT_TRUE(id);
    watch = processes.watch(real.lane(), *id, [this](ports::ExitStatus status) { exit = status; });
    EXPECT_TRUE(processes.signal(*id, SIGTERM));
  });
  ASSERT_TRUE(real.eventually([&] { return exit.has_value(); }));
  EXPECT_EQ(exit->signal, SIGTERM);
  EXPECT_FALSE(stat_of(pid).has_value());
  ::prctl(PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0);
}

TEST_F(ProcessesTest, who_is_left_to_us_and_has_ended_is_a_child_too) {
  ASSERT_EQ(::prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0), 0);
  ASSERT_TRUE(start(shell("sleep 100 >/dev/null & echo $!")));
  const std::int64_t pid = std::stol(finish());
  exit.reset();
  const auto id = real.machine().processes().find(pid);
  ASSERT_TRUE(id);
  ASSERT_EQ(::kill(static_cast<pid_t>(pid), SIGTERM), 0);
  ASSERT_TRUE(real.eventually([&] { return stat_of(pid)->state == 'Z'; }));
  real.on_lane([&] {
    watch = real.machine().processes().watch(real.lane(), *id,
                                             [this](ports::ExitStatus status) { exit = status; });
  });
  ASSERT_TRUE(real.eventually([&] { return exit.has_value(); }));
  EXPECT_EQ(exit->signal, SIGTERM);
  EXPECT_FALSE(stat_of(pid).has_value());
  ::prctl(PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0);
}

// Its zombie would keep the first process of its PID namespace from ending.
TEST_F(ProcessesTest, a_subreaper_reaps_an_orphan_that_nobody_watches) {
  ASSERT_EQ(::prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0), 0);
  ASSERT_TRUE(start(shell("sleep 100 >/dev/null & echo $!")));
  const std::int64_t pid = std::stol(finish());
  ASSERT_EQ(::kill(static_cast<pid_t>(pid), SIGTERM), 0);
  EXPECT_TRUE(real.eventually([&] { return !stat_of(pid).has_value(); }));
  ::prctl(PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0);
}

TEST_F(ProcessesTest, a_pid_with_another_start_time_is_somebody_else) {
  ASSERT_TRUE(start(shell("exec sleep 100")));
  real.on_lane([&] {
    auto& processes = real.machine().processes();
    ports::ProcessId other = child->id();
    other.start_time += 1;
    EXPECT_FALSE(processes.alive(other));
    EXPECT_EQ(processes.signal(other, SIGKILL).error().code, ErrorCode::not_found);
    EXPECT_EQ(processes.signal_group(other, SIGKILL).error().code, ErrorCode::not_found);
    EXPECT_TRUE(processes.alive(child->id()));
    EXPECT_TRUE(processes.signal(child->id(), SIGKILL));
  });
  finish();
  EXPECT_EQ(exit->signal, SIGKILL);
}

TEST_F(ProcessesTest, a_group_is_signalled_even_without_its_leader) {
  auto spec = shell("sleep 100 & exit 0");
  spec.new_session = true;
  ASSERT_TRUE(start(spec));
  ASSERT_TRUE(real.eventually([&] { return exit.has_value(); }));
  EXPECT_FALSE(output.eof);  // the sleeper holds the pipe
  real.on_lane([&] { EXPECT_TRUE(real.machine().processes().signal_group(child->id(), SIGKILL)); });
  finish();
}

TEST_F(ProcessesTest, limits_hold) {
  auto spec = shell("ulimit -n");
  spec.limits = {{RLIMIT_NOFILE, 77, 77}};
  ASSERT_TRUE(start(spec));
  EXPECT_EQ(finish(), "77\n");
}

TEST_F(ProcessesTest, a_user_by_number_begins_behind_a_closed_folder) {
  if (::geteuid() != 0) {
    GTEST_SKIP() << "needs root";
  }
  char closed[] = "/tmp/synod_closed_XXXXXX";  // mode 0700
  ASSERT_NE(::mkdtemp(closed), nullptr);
  const std::string inside = std::string(closed) + "/inside";
  ASSERT_EQ(::mkdir(inside.c_str(), 0755), 0);
  ports::ProcessSpec spec = shell("id -u; id -g; pwd; ls ..");
  spec.user = "70123";
  spec.directory = inside;
  ASSERT_TRUE(start(spec));
  EXPECT_EQ(finish(), "70123\n70123\n" + inside + "\n") << "and it finds nothing else there";
  ::rmdir(inside.c_str());
  ::rmdir(closed);
}

TEST_F(ProcessesTest, another_user_runs_the_command) {
  if (::geteuid() != 0) {
    GTEST_SKIP() << "needs root";
  }
  auto spec = shell("id -un; id -G");
  spec.user = "nobody";
  ASSERT_TRUE(start(spec));
  EXPECT_EQ(finish(), "nobody\n65534\n");
  spec.user = "no-such-user";
  EXPECT_EQ(start(spec).error().code, ErrorCode::not_found);
}

TEST_F(ProcessesTest, a_child_is_in_its_cgroups_from_birth) {
  const std::string name = "synod-test-" + std::to_string(::getpid());
  auto spec = shell("grep -c " + name + " /proc/self/cgroup");
  for (const std::string hierarchy : {"", "/unified", "/freezer", "/memory"}) {
    const std::string cgroup = "/sys/fs/cgroup" + hierarchy + "/" + name;
    if (::mkdir(cgroup.c_str(), 0755) == 0) {
      if (::access((cgroup + "/cgroup.procs").c_str(), W_OK) == 0) {
        spec.cgroups.push_back(cgroup);
      } else {
        ::rmdir(cgroup.c_str());  // no hierarchy, but where they are mounted
      }
    }
  }
  if (spec.cgroups.empty()) {
    GTEST_SKIP() << "no cgroups can be made here";
  }
  EXPECT_TRUE(start(spec));
  EXPECT_EQ(finish(), std::to_string(spec.cgroups.size()) + "\n");
  for (const std::string& cgroup : spec.cgroups) {
    EXPECT_TRUE(real.eventually([&] { return ::rmdir(cgroup.c_str()) == 0; })) << cgroup;
  }
  EXPECT_FALSE(start(spec));  // they are gone
}

TEST_F(ProcessesTest, the_environment_finds_its_processes) {
  auto spec = shell("");
  spec.argv = {"sleep", "100"};  // a shell in between would be found now and then
  const std::string mark = "test-" + std::to_string(::getpid());
  spec.env["SYNOD_CLUSTER"] = mark;
  ASSERT_TRUE(start(spec));
  real.on_lane([&] {
    auto& processes = real.machine().processes();
    const auto found = processes.find_by_environment("SYNOD_CLUSTER", mark);
    ASSERT_EQ(found.size(), 1U);
    EXPECT_EQ(found[0].id, child->id());
    EXPECT_EQ(found[0].argv, (std::vector<std::string>{"sleep", "100"}));
    EXPECT_TRUE(processes.find_by_environment("SYNOD_CLUSTER", mark + "x").empty());
    EXPECT_TRUE(processes.signal(child->id(), SIGKILL));
  });
  finish();
}

TEST_F(ProcessesTest, the_environment_finds_a_process_that_is_in_exec) {
  const std::string again = R"(exec sh -c "$AGAIN")";
  const std::string mark = "exec-" + std::to_string(::getpid());
  auto spec = shell(again);
  spec.env["AGAIN"] = again;
  spec.env["SYNOD_CLUSTER"] = mark;
  ASSERT_TRUE(start(spec));
  auto& processes = real.machine().processes();
  int missed = 0;
  for (int i = 0; i < 100; ++i) {
    missed += processes.find_by_environment("SYNOD_CLUSTER", mark).empty() ? 1 : 0;
  }
  EXPECT_EQ(missed, 0);
  EXPECT_TRUE(processes.signal(child->id(), SIGKILL));
  finish();
}

TEST_F(ProcessesTest, a_child_may_have_a_terminal) {
  auto spec = shell(
      "stty size; test -t 0 && test -t 1 && test -t 2 && echo all; "
      "trap 'stty size; exit 4' WINCH; echo ready; while :; do sleep 0.01; done </dev/tty");
  spec.descriptors.clear();
  spec.terminal = ports::TerminalSize{30, 100};
  if (::geteuid() == 0) {
    spec.user = "nobody";  // who may open it by its name, too
  }
  ASSERT_TRUE(start(spec));
  real.on_lane([&] {
    output.stream = child->take_pipe(0);
    output.stream->attach(real.lane(), output);
  });
  ASSERT_TRUE(real.eventually([&] { return output.text.find("ready") != std::string::npos; }));
  real.on_lane([&] { EXPECT_TRUE(child->resize({41, 132})); });
  EXPECT_EQ(finish(), "30 100\r\nall\r\nready\r\n41 132\r\n");
  EXPECT_EQ(exit->code, 4);
}

TEST_F(ProcessesTest, a_terminal_that_is_given_up_hangs_up) {
  auto spec = shell("");
  spec.argv = {"sleep", "100"};
  spec.descriptors.clear();
  spec.terminal = ports::TerminalSize{};
  ASSERT_TRUE(start(spec));
  real.on_lane([&] {
    EXPECT_TRUE(child->take_pipe(0) != nullptr);
    child.reset();
  });
  EXPECT_TRUE(real.eventually([&] { return exit.has_value(); }));
  EXPECT_EQ(exit->signal, SIGHUP);
}

TEST(Proc, a_command_name_may_look_like_anything) {
  const auto stat = parse_process_stat(
      "42 (a) b (c)) S 1 42 42 0 -1 4194304 1 2 3 4 50 60 0 0 20 0 1 0 777 4096 99 18446 1");
  ASSERT_TRUE(stat.has_value());
  EXPECT_EQ(stat->pid, 42);
  EXPECT_EQ(stat->state, 'S');
  EXPECT_EQ(stat->parent, 1);
  EXPECT_EQ(stat->session, 42);
  EXPECT_EQ(stat->user_ticks, 50U);
  EXPECT_EQ(stat->system_ticks, 60U);
  EXPECT_EQ(stat->start_time, 777U);
  EXPECT_EQ(stat->resident_pages, 99U);
  EXPECT_FALSE(parse_process_stat("42 (a) S 1").has_value());
  EXPECT_FALSE(parse_process_stat("").has_value());
}

}  // namespace
}  // namespace synod::machine
