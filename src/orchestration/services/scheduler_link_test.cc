// The link over real sockets, to masters that know nothing but where to send it.
#include "orchestration/services/scheduler_link.h"

#include <gtest/gtest.h>

#include "orchestration/mesos/v1/scheduler.pb.h"
#include "platform/http/server.h"
#include "test/real/real.h"

namespace synod::services {
namespace {

// Each takes the other for the leader: both were started again, and the nodes of their former lives
// are still there.
TEST(SchedulerLink, masters_that_send_it_in_circles_are_asked_ever_more_seldom) {
  test::Real real;
  std::unique_ptr<http::Server> masters[2];
  std::unique_ptr<SchedulerLink> link;
  std::vector<Instant> asked;  // the first of them
  real.on_lane([&] {
    for (std::size_t i = 0; i < 2; ++i) {
      masters[i] = std::make_unique<http::Server>(
          real.lane(), real.machine().network(), http::ServerOptions{},
          [&, i](const http::Request& request, http::Responder responder) {
            if (i == 0 && request.method == "POST") {
              asked.push_back(real.lane().now());
            }
            const std::string port = std::to_string(masters[1 - i]->address().port);
            responder.respond(http::redirect_response("//127.0.0.1:" + port + request.target));
          });
      ASSERT_TRUE(masters[i]->listen({"127.0.0.1", 0}));
    }
    link = std::make_unique<SchedulerLink>(real.lane(), real.machine().network(), LinkOptions{},
                                           LinkCallbacks{});
    link->set_master(ports::HostPort{"127.0.0.1", masters[0]->address().port});
  });
  EXPECT_TRUE(real.eventually([&] { return asked.size() >= 5; }));
  real.on_lane([&] {
    // 50, 100, 200 and 400 ms, however fast the machine.
    EXPECT_GE(asked[4] - asked[0], Duration::millis(375));  // jitter may halve each
    link.reset();
    masters[0].reset();
    masters[1].reset();
  });
}

TEST(SchedulerLink, an_interrupted_first_subscription_is_repeated_under_the_stored_id) {
  test::Real real;
  std::unique_ptr<http::Server> master;
  std::unique_ptr<SchedulerLink> link;
  std::string stored = "none";
  std::vector<std::string> subscribed;
  real.on_lane([&] {
    master = std::make_unique<http::Server>(
        real.lane(), real.machine().network(), http::ServerOptions{},
        [&](const http::Request& request, http::Responder responder) {
          ::mesos::v1::scheduler::Call call;
          if (request.method == "POST" && call.ParseFromString(request.body)) {
            subscribed.push_back(call.framework_id().value());
            EXPECT_EQ(subscribed.back(), stored);
          }
          responder.respond(http::json_response(request.method == "POST" ? 503 : 200, "{}"));
        });
    ASSERT_TRUE(master->listen({"127.0.0.1", 0}));
    LinkCallbacks callbacks;
    callbacks.named = [&](const std::string& id, std::function<void()> done) {
      real.lane().after(Duration::millis(20), [&stored, id, done = std::move(done)] {
        stored = id;
        done();
      });
    };
    link = std::make_unique<SchedulerLink>(real.lane(), real.machine().network(), LinkOptions{},
                                           callbacks);
    link->set_master(ports::HostPort{"127.0.0.1", master->address().port});
  });
  EXPECT_TRUE(real.eventually([&] { return subscribed.size() >= 2; }));
  real.on_lane([&] {
    EXPECT_EQ(subscribed.at(0), subscribed.at(1));
    link.reset();
    master.reset();
  });
}

TEST(SchedulerLink, whoever_lost_its_records_finds_its_framework) {
  const std::string summary = R"({"frameworks":[
    {"id":"F1","name":"synod-services","connected":false,"TASK_RUNNING":0},
    {"id":"F2","name":"synod-services","connected":false,"TASK_RUNNING":3},
    {"id":"F3","name":"synod-services","connected":true,"TASK_RUNNING":9},
    {"id":"F4","name":"spark","connected":false,"TASK_RUNNING":9}]})";
  EXPECT_EQ(former_framework(summary, "synod-services"), "F2");
  EXPECT_EQ(former_framework(summary, "another"), "");
  EXPECT_EQ(former_framework("nonsense", "synod-services"), "");
}

}  // namespace
}  // namespace synod::services
