#include "orchestration/executor/output.h"

#include <gtest/gtest.h>

#include <sstream>

#include "test/real/real.h"

namespace synod::executor {
namespace {

class OutputPipes : public testing::Test {
 protected:
  ~OutputPipes() override {
    real.on_lane([this] {
      watch.reset();
      child.reset();
      output.reset();
    });
  }

  void run(const std::string& script, const std::string& rotation = "") {
    real.on_lane([&] {
      OutputOptions options;
      options.sandbox = folder.path();
      options.output = rotation_from(rotation);
      options.path = "/usr/bin:/bin:/usr/sbin";
      options.program = folder.path() + "/rotate";
      ports::Processes& processes = real.machine().processes();
      output = std::make_unique<Output>(options, real.lane(), real.machine().disk(), processes);
      output->open();
      ports::ProcessSpec spec;
      spec.argv = {"sh", "-c", script};
      spec.env = {{"PATH", "/usr/bin:/bin"}};
      spec.directory = folder.path();
      spec.new_session = true;
      spec.descriptors = Output::descriptors();
      auto made = processes.spawn(real.lane(), spec);
      ASSERT_TRUE(made) << made.error().message;
      child = std::move(*made);
      output->take(*child);
      watch = processes.watch(real.lane(), child->id(), [this](const ports::ExitStatus& status) {
        code = status.code;
        output->settle([this] {
          at_the_end = text_of("stdout");
          over = true;
        });
      });
    });
    ASSERT_TRUE(real.eventually([this] { return over; }));
  }

  std::string text_of(const std::string& name) {
    return ports::read_file(real.machine().disk(), folder.path() + "/" + name, 1 << 28)
        .value_or("-");
  }

  test::Real real;
  test::TemporaryDirectory folder;
  std::unique_ptr<Output> output;
  std::unique_ptr<ports::Child> child;
  std::unique_ptr<ports::ProcessWatch> watch;
  std::optional<int> code;
  std::string at_the_end;
  bool over = false;
};

TEST_F(OutputPipes, all_is_there_when_the_end_is_told) {
  run("seq 1 100000; printf last; echo wrong >&2");
  EXPECT_EQ(at_the_end.size(), 588'895U + 4);
  EXPECT_TRUE(at_the_end.ends_with("100000\nlast"));
  EXPECT_EQ(text_of("stderr"), "wrong\n");
}

TEST_F(OutputPipes, the_last_lines_are_of_both_streams_and_end_with_the_later_one) {
  run("seq 1 9 >&2; sleep 0.5; seq 11 19; echo FATAL");
  real.on_lane([this] {
    EXPECT_EQ(output->last_lines(""), (std::vector<std::string>{"8", "9", "18", "19", "FATAL"}));
  });
}

TEST_F(OutputPipes, what_a_task_leaves_running_does_not_hold_its_end) {
  run("sleep 100 & echo $! >pid; echo said");
  EXPECT_EQ(at_the_end, "said\n");
  const std::int64_t pid = std::stoll(text_of("pid"));
  real.on_lane([&] {
    ports::Processes& processes = real.machine().processes();
    const auto id = processes.find(pid);
    ASSERT_TRUE(id);
    EXPECT_TRUE(processes.signal(*id, ports::signal_kill));
  });
}

TEST_F(OutputPipes, programs_may_open_it_by_name_and_ask_what_it_is) {
  run("echo one; echo two >/dev/stdout; echo three >>/proc/self/fd/1; test -t 1 || echo four");
  EXPECT_EQ(at_the_end, "one\ntwo\nthree\nfour\n");
}

TEST_F(OutputPipes, a_program_that_moves_files_is_waited_for) {
  // In the place of logrotate: "--state FILE CONFIG".
  run("printf '#!/bin/sh\\nsleep 0.05; mv stdout stdout.1; gzip -f stdout.1' >rotate; "
      "chmod +x rotate; seq 1 1000",
      "2000 compress");
  EXPECT_EQ(text_of("stdout"), at_the_end);
  EXPECT_FALSE(at_the_end.empty());
}

TEST_F(OutputPipes, which_stream_came_first_is_noted) {
  run("echo one; while [ ! -s stdout ]; do :; done; echo two >&2; "
      "while [ ! -s stderr ]; do :; done; echo three");
  std::istringstream noted(text_of(".times"));
  std::string order;
  std::string at;
  for (std::string of_stdout, of_stderr; noted >> at >> of_stdout >> of_stderr;) {
    order += of_stdout + "," + of_stderr + " ";
  }
  EXPECT_EQ(order, "0,0 4,0 4,4 ");
  EXPECT_GT(std::stoll(at), 1'700'000'000'000);
}

TEST(Rotation, only_a_number_of_files_is_ours_to_keep) {
  const Rotation ours = rotation_from("1024 rotate 5\n");
  EXPECT_EQ(ours.size_max, 1024U);
  EXPECT_EQ(ours.old_files, 5U);
  EXPECT_EQ(ours.options, "");
  EXPECT_EQ(rotation_from("1024 ").old_files, 0U);
  EXPECT_EQ(rotation_from("1024 rotate 5\ncompress").options, " rotate 5\ncompress");
  EXPECT_EQ(rotation_from("").size_max, 0U);
}

}  // namespace
}  // namespace synod::executor
