#include "orchestration/jvm/scheduler_session.h"

#include <gtest/gtest.h>

#include "orchestration/jvm/fields.h"
#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/recordio.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/scheduler.pb.h"
#include "platform/http/server.h"
#include "test/real/real.h"

namespace synod::jvm {
namespace {

namespace v1 = ::mesos::v1;
using v1::scheduler::Call;
using v1::scheduler::Event;

// A program in C++, where Java's would be.
class Program final : public Listener {
 public:
  using Hear = std::function<void(const std::string& method, const std::vector<Argument>&)>;
  explicit Program(Hear hear) : hear_(std::move(hear)) {}
  bool hear(const char* method, const std::vector<Argument>& arguments) override {
    hear_(method, arguments);
    return true;
  }

 private:
  const Hear hear_;
};

// A master that takes every call, unless the test says otherwise, and events from the test.
class SchedulerSessionTest : public testing::Test {
 protected:
  SchedulerSessionTest()
      : driver(std::make_unique<Program>([this](const std::string& method,
                                                const std::vector<Argument>& arguments) {
                 in_callback(method);
                 std::string told = method;
                 if (method == "statusUpdate") {
                   v1::TaskStatus status;
                   status.ParseFromString(std::get<Message>(arguments.front()).bytes);
                   told +=
                       " " + status.task_id().value() + " " + v1::TaskState_Name(status.state());
                 } else if (method == "error") {
                   told += " " + std::get<Text>(arguments.front()).text;
                 }
                 real.on_lane([&] { heard.push_back(told); });
               }),
               ThreadFrame()) {
    real.on_lane([this] {
      server = std::make_unique<http::Server>(
          real.lane(), real.machine().network(), http::ServerOptions{},
          [this](const http::Request& request, http::Responder responder) {
            take(request, std::move(responder));
          });
      ASSERT_TRUE(server->listen({"127.0.0.1", 0}));
    });
  }

  ~SchedulerSessionTest() override {
    driver.abort();
    driver.join();
    real.on_lane([this] {
      stream.reset();
      server.reset();
    });
  }

  void take(const http::Request& request, http::Responder responder) {
    Call call;
    ASSERT_TRUE(mesos::decode_protobuf(request.body, call));
    calls.push_back(call);
    const auto refusal = refusals.find(call.type());
    if (refusal != refusals.end() && refusal->second == 0) {
      stream->cut();  // the master falls before it answers
      kept.push_back(std::make_unique<http::Responder>(std::move(responder)));
    } else if (refusal != refusals.end()) {
      responder.respond(http::text_response(refusal->second, "no such thing"));
    } else if (call.type() == Call::SUBSCRIBE) {
      http::Response head;
      head.headers = {{"Content-Type", mesos::protobuf_type}, {"Mesos-Stream-Id", "s"}};
      stream = responder.stream(std::move(head));
      Event event;
      event.set_type(Event::SUBSCRIBED);
      event.mutable_subscribed()->mutable_framework_id()->set_value("f1");
      tell(event);
    } else {
      http::Response accepted;
      accepted.status = 202;
      responder.respond(std::move(accepted));
    }
  }

  void tell(const Event& event) {
    stream->write_record(mesos::encode_record(mesos::encode_protobuf(event)));
  }

  void start() {
    v1::FrameworkInfo framework;
    framework.set_user("root");
    framework.set_name("f");
    SchedulerSettings settings;
    settings.master = ports::HostPort{"127.0.0.1", server->address().port};
    settings.framework = framework.SerializeAsString();
    EXPECT_EQ(driver.start([settings](ports::Lane& lane, ports::Network& network, Driver& front) {
      return std::make_unique<SchedulerSession>(lane, network, settings, front);
    }),
              DriverStatus::running);
  }

  void call(SchedulerCall type, const google::protobuf::Message& body) {
    driver.submit([type, bytes = body.SerializeAsString()](Session& session) {
      static_cast<SchedulerSession&>(session).call(type, bytes);
    });
  }

  void launch(const std::string& task) {
    Call::Accept accept;
    accept.add_offer_ids()->set_value("o1");
    v1::Offer::Operation* operation = accept.add_operations();
    operation->set_type(v1::Offer::Operation::LAUNCH);
    v1::TaskInfo* info = operation->mutable_launch()->add_task_infos();
    info->set_name(task);
    info->mutable_task_id()->set_value(task);
    info->mutable_agent_id()->set_value("a1");
    call(SchedulerCall::accept, accept);
  }

  // As an agent sends it, or as the master answers a question.
  void update(const std::string& task, v1::TaskState state, bool is_answer = false) {
    real.on_lane([&] {
      Event event;
      event.set_type(Event::UPDATE);
      v1::TaskStatus* status = event.mutable_update()->mutable_status();
      status->mutable_task_id()->set_value(task);
      status->mutable_agent_id()->set_value("a1");
      status->set_state(state);
      if (is_answer) {
        status->set_reason(v1::TaskStatus::REASON_RECONCILIATION);
      }
      tell(event);
    });
  }

  void lose_agent(const std::string& agent) {
    real.on_lane([&] {
      Event event;
      event.set_type(Event::FAILURE);
      event.mutable_failure()->mutable_agent_id()->set_value(agent);
      tell(event);
    });
  }

  bool hears(const std::string& what) {
    return real.eventually(
        [&] { return std::find(heard.begin(), heard.end(), what) != heard.end(); });
  }
  // The types of the calls, in their order.
  bool is_asked(const std::vector<Call::Type>& types) {
    return real.eventually([&] {
      return std::equal(types.begin(), types.end(), calls.begin(), calls.end(),
                        [](Call::Type type, const Call& one) { return one.type() == type; });
    });
  }

  test::Real real;
  std::unique_ptr<http::Server> server;
  std::unique_ptr<http::ResponseStream> stream;
  std::vector<std::unique_ptr<http::Responder>> kept;
  std::vector<Call> calls;
  std::map<Call::Type, int> refusals;  // with that status; 0: no answer, and the stream breaks
  std::vector<std::string> heard;
  std::function<void(const std::string& method)> in_callback = [](const std::string&) {};
  Driver driver;
};

TEST_F(SchedulerSessionTest, what_a_callback_calls_follows_the_acknowledgement) {
  in_callback = [this](const std::string& method) {
    if (method == "statusUpdate") {
      Call::Kill kill;
      kill.mutable_task_id()->set_value("t1");
      call(SchedulerCall::kill, kill);
    }
  };
  start();
  ASSERT_TRUE(hears("registered"));
  real.on_lane([this] {
    Event event;
    event.set_type(Event::UPDATE);
    v1::TaskStatus* status = event.mutable_update()->mutable_status();
    status->mutable_task_id()->set_value("t1");
    status->mutable_agent_id()->set_value("a1");
    status->set_state(v1::TASK_RUNNING);
    status->set_uuid("0123456789abcdef");
    tell(event);
  });
  EXPECT_TRUE(is_asked({Call::SUBSCRIBE, Call::ACKNOWLEDGE, Call::KILL}));
}

TEST_F(SchedulerSessionTest, a_launch_that_is_refused_is_told_of_each_task) {
  refusals = {{Call::ACCEPT, 400}};
  start();
  ASSERT_TRUE(hears("registered"));
  launch("t1");
  EXPECT_TRUE(hears("statusUpdate t1 TASK_ERROR"));
}

TEST_F(SchedulerSessionTest, the_next_master_is_asked_for_a_launch_without_an_answer) {
  refusals = {{Call::ACCEPT, 0}};
  start();
  ASSERT_TRUE(hears("registered"));
  launch("t1");
  EXPECT_TRUE(hears("reregistered"));
  EXPECT_TRUE(is_asked({Call::SUBSCRIBE, Call::ACCEPT, Call::SUBSCRIBE, Call::RECONCILE}));
  real.on_lane([this] {
    ASSERT_EQ(calls.back().reconcile().tasks_size(), 1);
    EXPECT_EQ(calls.back().reconcile().tasks(0).task_id().value(), "t1");
    EXPECT_EQ(calls[2].framework_id().value(), "f1");
  });
}

TEST_F(SchedulerSessionTest, the_master_is_asked_about_the_tasks_of_a_lost_agent) {
  start();
  ASSERT_TRUE(hears("registered"));
  update("runs", v1::TASK_RUNNING);
  update("ends", v1::TASK_RUNNING);
  update("ends", v1::TASK_FINISHED);
  lose_agent("another");
  lose_agent("a1");
  ASSERT_TRUE(is_asked({Call::SUBSCRIBE, Call::RECONCILE}));
  real.on_lane([this] {
    ASSERT_EQ(calls.back().reconcile().tasks_size(), 1);
    EXPECT_EQ(calls.back().reconcile().tasks(0).task_id().value(), "runs");
    EXPECT_EQ(calls.back().reconcile().tasks(0).agent_id().value(), "a1");
  });
  update("runs", v1::TASK_LOST, true);
  EXPECT_TRUE(hears("statusUpdate runs TASK_LOST"));
}

TEST_F(SchedulerSessionTest, of_answers_to_the_drivers_own_questions_only_losses_are_shown) {
  start();
  ASSERT_TRUE(hears("registered"));
  launch("t1");
  launch("t2");
  ASSERT_TRUE(is_asked({Call::SUBSCRIBE, Call::ACCEPT, Call::ACCEPT}));
  real.on_lane([this] { stream->cut(); });
  ASSERT_TRUE(
      is_asked({Call::SUBSCRIBE, Call::ACCEPT, Call::ACCEPT, Call::SUBSCRIBE, Call::RECONCILE}));
  update("t1", v1::TASK_STAGING, true);
  update("t2", v1::TASK_LOST, true);
  ASSERT_TRUE(hears("statusUpdate t2 TASK_LOST"));
  real.on_lane([this] { EXPECT_EQ(std::ranges::count(heard, "statusUpdate t1 TASK_STAGING"), 0); });
  update("t1", v1::TASK_RUNNING, true);
  EXPECT_TRUE(hears("statusUpdate t1 TASK_RUNNING"));
}

TEST_F(SchedulerSessionTest, a_kill_names_the_agent_of_its_task) {
  start();
  ASSERT_TRUE(hears("registered"));
  launch("t1");
  Call::Kill kill;
  kill.mutable_task_id()->set_value("t1");
  call(SchedulerCall::kill, kill);
  ASSERT_TRUE(is_asked({Call::SUBSCRIBE, Call::ACCEPT, Call::KILL}));
  real.on_lane([this] { EXPECT_EQ(calls.back().kill().agent_id().value(), "a1"); });
}

TEST_F(SchedulerSessionTest, suppressed_roles_stay_so_with_the_next_master) {
  start();
  ASSERT_TRUE(hears("registered"));
  driver.submit([](Session& session) { static_cast<SchedulerSession&>(session).suppress({}); });
  ASSERT_TRUE(is_asked({Call::SUBSCRIBE, Call::SUPPRESS}));
  real.on_lane([this] { stream->cut(); });
  ASSERT_TRUE(is_asked({Call::SUBSCRIBE, Call::SUPPRESS, Call::SUBSCRIBE}));
  real.on_lane([this] {
    ASSERT_EQ(calls.back().subscribe().suppressed_roles_size(), 1);
    EXPECT_EQ(calls.back().subscribe().suppressed_roles(0), "*");
  });
}

TEST_F(SchedulerSessionTest, a_framework_that_is_refused_aborts) {
  refusals = {{Call::SUBSCRIBE, 403}};
  start();
  EXPECT_TRUE(hears("error the master rejected the framework: 403 no such thing"));
  EXPECT_EQ(driver.join(), DriverStatus::aborted);
}

// Whoever aborts and then stops means the framework to end, however long its failover_timeout is.
TEST_F(SchedulerSessionTest, a_stop_after_an_abort_still_ends_the_framework) {
  start();
  ASSERT_TRUE(hears("registered"));
  EXPECT_EQ(driver.abort(), DriverStatus::aborted);
  EXPECT_EQ(driver.join(), DriverStatus::aborted);
  EXPECT_EQ(driver.stop(true), DriverStatus::aborted);
  EXPECT_EQ(driver.stop(true), DriverStatus::stopped);
  EXPECT_TRUE(is_asked({Call::SUBSCRIBE, Call::SUBSCRIBE, Call::TEARDOWN}));
}

}  // namespace
}  // namespace synod::jvm
