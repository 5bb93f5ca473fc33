// Checks and health checks of real tasks, as their framework hears of them.
#include <gtest/gtest.h>

#include <fstream>

#include "platform/http/server.h"
#include "test/agent/agent_process_test.h"

namespace synod::test {
namespace {

namespace v1 = ::mesos::v1;

class TaskChecks : public AgentProcess {
 protected:
  ~TaskChecks() override { close(); }

  // What the tasks would serve: it answers with `status`.
  void serve() {
    machine_.call(lane_, [this] {
      server_ = std::make_unique<http::Server>(
          lane_, machine_.network(), http::ServerOptions{},
          [this](const http::Request&, http::Responder responder) {
            responder.respond(http::text_response(status_, "as told"));
          });
      SYNOD_CHECK(server_->listen({"127.0.0.1", 0}));
      port_ = server_->address().port;
    });
  }
  void close() {
    machine_.call(lane_, [this] { server_.reset(); });
  }
  void answer_with(int status) {
    machine_.call(lane_, [&] { status_ = status; });
  }

  template <typename Check>
  static void hurry(Check& check) {
    check.set_delay_seconds(0);
    check.set_interval_seconds(0.05);
    check.set_timeout_seconds(5);
  }

  void launch_healthy(const std::string& task, const std::function<void(v1::HealthCheck&)>& say) {
    master_->launch(task, "exec sleep 1000", [&](v1::TaskInfo& info) {
      v1::HealthCheck& check = *info.mutable_health_check();
      hurry(check);
      check.set_consecutive_failures(2);
      check.set_grace_period_seconds(0);
      say(check);
    });
    ASSERT_TRUE(hears(task, [](const v1::TaskStatus& status) { return status.healthy(); }));
  }

  bool hears(const std::string& task, const std::function<bool(const v1::TaskStatus&)>& what) {
    return eventually([&] {
      const auto updates = master_->updates(task);
      return !updates.empty() && what(updates.back());
    });
  }

  // From healthy to its end.
  void expect_killed(const std::string& task, const std::string& why) {
    ASSERT_TRUE(reaches(task, "STARTING RUNNING RUNNING RUNNING RUNNING KILLED"));
    const auto updates = master_->updates(task);
    EXPECT_FALSE(updates[1].has_healthy());
    for (std::size_t i = 2; i < 5; ++i) {
      EXPECT_EQ(updates[i].reason(), v1::TaskStatus::REASON_TASK_HEALTH_CHECK_STATUS_UPDATED);
      EXPECT_EQ(updates[i].healthy(), i == 2);
    }
    EXPECT_NE(updates[4].message().find(why), std::string::npos) << updates[4].message();
    EXPECT_TRUE(updates[5].has_healthy());
    EXPECT_FALSE(updates[5].healthy());
    EXPECT_NE(updates[5].message().find(why), std::string::npos) << updates[5].message();
  }

  std::unique_ptr<http::Server> server_;
  std::uint16_t port_ = 0;
  int status_ = 200;
};

TEST_F(TaskChecks, unhealthy_tasks_are_told_and_ended) {
  start_agent();
  serve();
  const std::string file = directory_ + "/healthy";
  std::ofstream(file) << "yes";
  launch_healthy("command", [&](v1::HealthCheck& check) {
    check.set_type(v1::HealthCheck::COMMAND);
    check.mutable_command()->set_value(
        "test -e \"$WHERE\" && test $MESOS_TASK_ID = command && "
        "test $PWD = $MESOS_SANDBOX");
    auto& variable = *check.mutable_command()->mutable_environment()->add_variables();
    variable.set_name("WHERE");
    variable.set_value(file);
  });
  launch_healthy("http", [&](v1::HealthCheck& check) {
    check.set_type(v1::HealthCheck::HTTP);
    check.mutable_http()->set_port(port_);
    check.mutable_http()->set_path("/health");
  });
  launch_healthy("tcp", [&](v1::HealthCheck& check) {
    check.set_type(v1::HealthCheck::TCP);
    check.mutable_tcp()->set_port(port_);
  });
  // What they are outlives their agent.
  kill_agent();
  start_agent();
  const auto subscribe = master_->last_subscribe();
  EXPECT_EQ(subscribe->tasks_size(), 3);
  for (const auto& task : subscribe->tasks()) {
    EXPECT_TRUE(task.statuses(task.statuses_size() - 1).healthy());
  }
  std::filesystem::remove(file);
  expect_killed("command", "exit status 1");
  answer_with(500);
  expect_killed("http", "HTTP status 500");
  close();
  expect_killed("tcp", "refused");
}

TEST_F(TaskChecks, results_of_checks_are_told_when_they_change) {
  start_agent();
  serve();
  const std::string file = directory_ + "/code";
  std::ofstream(file) << "exit 3";
  master_->launch("command", "exec sleep 1000", [&](v1::TaskInfo& info) {
    hurry(*info.mutable_check());
    info.mutable_check()->set_type(v1::CheckInfo::COMMAND);
    info.mutable_check()->mutable_command()->mutable_command()->set_value(". " + file);
  });
  master_->launch("http", "exec sleep 1000", [&](v1::TaskInfo& info) {
    hurry(*info.mutable_check());
    info.mutable_check()->set_type(v1::CheckInfo::HTTP);
    info.mutable_check()->mutable_http()->set_port(port_);
  });
  master_->launch("tcp", "exec sleep 1000", [&](v1::TaskInfo& info) {
    hurry(*info.mutable_check());
    info.mutable_check()->set_type(v1::CheckInfo::TCP);
    info.mutable_check()->mutable_tcp()->set_port(port_);
  });
  using Status = v1::TaskStatus;
  const auto exits = [](int code) {
    return [code](const Status& status) {
      return status.check_status().command().has_exit_code() &&
             status.check_status().command().exit_code() == code;
    };
  };
  const auto says = [](std::uint32_t code) {
    return
        [code](const Status& status) { return status.check_status().http().status_code() == code; };
  };
  EXPECT_TRUE(hears("command", exits(3)));
  EXPECT_TRUE(hears("http", says(200)));
  EXPECT_TRUE(hears("tcp", [](const Status& s) { return s.check_status().tcp().succeeded(); }));
  std::ofstream(file + ".new") << "exit 0";
  std::filesystem::rename(file + ".new", file);
  answer_with(404);
  EXPECT_TRUE(hears("command", exits(0)));
  EXPECT_TRUE(hears("http", says(404)));
  close();
  // Nobody answered: that is no status.
  EXPECT_TRUE(hears("http", [](const Status& s) {
    return s.check_status().has_http() && !s.check_status().http().has_status_code();
  }));
  EXPECT_TRUE(hears("tcp", [](const Status& s) {
    return s.check_status().tcp().has_succeeded() && !s.check_status().tcp().succeeded();
  }));
  // The first update has a type and no result; a check ends nobody.
  const auto updates = master_->updates("command");
  EXPECT_EQ(updates[1].check_status().type(), v1::CheckInfo::COMMAND);
  EXPECT_FALSE(updates[1].check_status().command().has_exit_code());
  EXPECT_EQ(updates[2].reason(), Status::REASON_TASK_CHECK_STATUS_UPDATED);
  EXPECT_EQ(master_->states("command"), "STARTING RUNNING RUNNING RUNNING");
}

TEST_F(TaskChecks, a_check_that_hangs_is_a_failure_and_leaves_nothing) {
  start_agent();
  master_->launch("t1", "exec sleep 1000", [&](v1::TaskInfo& info) {
    v1::HealthCheck& check = *info.mutable_health_check();
    hurry(check);
    check.set_timeout_seconds(0.3);
    check.set_grace_period_seconds(0);
    check.set_consecutive_failures(1);
    check.set_type(v1::HealthCheck::COMMAND);
    check.mutable_command()->set_value("sleep 1000; true");
  });
  ASSERT_TRUE(reaches("t1", "STARTING RUNNING RUNNING KILLED"));
  EXPECT_NE(master_->updates("t1")[2].message().find("timed out after 300 ms"), std::string::npos);
  EXPECT_TRUE(eventually([&] {
    return machine_.processes().find_by_environment("SYNOD_CLUSTER", directory_).size() == 1;
  }));
}

}  // namespace
}  // namespace synod::test
