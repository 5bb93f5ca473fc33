#include "orchestration/executor/checks.h"

#include "orchestration/mesos/v1.h"
#include "platform/http/server.h"
#include "test/real/real.h"

namespace synod::executor {
namespace {

// What a server of the test's is asked first by that health check; its port is filled in.
std::string first_target(::mesos::v1::HealthCheck check) {
  test::Real real;
  std::vector<std::string> asked;
  std::unique_ptr<http::Server> server;
  std::unique_ptr<Checks> checks;
  real.on_lane([&] {
    server = std::make_unique<http::Server>(
        real.lane(), real.machine().network(), http::ServerOptions(),
        [&asked](const http::Request& request, http::Responder responder) {
          asked.push_back(request.target);
          responder.respond(http::Response());
        });
    ASSERT_TRUE(server->listen({"127.0.0.1", 0}));
    check.set_delay_seconds(0);
    check.mutable_http()->set_port(server->address().port);
    ::mesos::v1::TaskInfo task;
    *task.mutable_health_check() = check;
    checks = std::make_unique<Checks>(
        task, CheckPlace{real.lane(), real.machine().network(), "", nullptr},
        CheckHandler{[](const Health::Verdict&, const std::string&) {}, nullptr});
  });
  const bool was_asked = real.eventually([&] { return !asked.empty(); });
  real.on_lane([&] {
    checks.reset();
    server.reset();
  });
  return was_asked ? asked.front() : "nothing";
}

TEST(Checks, a_path_cannot_begin_another_request) {
  ::mesos::v1::HealthCheck check;
  check.set_type(::mesos::v1::HealthCheck::HTTP);
  check.mutable_http()->set_path("/a HTTP/1.1\r\nHost: x\r\n\r\nGET /b");
  EXPECT_EQ(first_target(check), "/a%20HTTP/1.1%0D%0AHost%3A%20x%0D%0A%0D%0AGET%20/b");
}

TEST(Checks, a_health_check_without_a_type_is_run) {
  ::mesos::v1::HealthCheck check;
  check.mutable_http()->set_path("/health");
  EXPECT_EQ(first_target(check), "/health");
}

}  // namespace
}  // namespace synod::executor
