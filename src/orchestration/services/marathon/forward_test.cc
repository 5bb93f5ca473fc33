// A scheduler that does not lead, between a caller and leaders that answer or do not.
#include "orchestration/services/marathon/forward.h"

#include <gtest/gtest.h>

#include "test/real/real.h"

namespace synod::services {
namespace {

TEST(Forward, PointsToTheNextLeaderWhenItsOwnHasFallen) {
  test::Real real;
  ports::Network& network = real.machine().network();
  std::unique_ptr<http::Server> leader;
  std::unique_ptr<http::Server> follower;
  std::unique_ptr<Forward> forward;
  std::unique_ptr<http::Client> client;
  std::unique_ptr<http::Call> call;
  std::optional<Result<http::Response>> answer;
  std::string living;
  const auto serve = [&](http::Handler handler) {
    auto server = std::make_unique<http::Server>(real.lane(), network, http::ServerOptions(),
                                                 std::move(handler));
    EXPECT_TRUE(server->listen({"127.0.0.1", 0}));
    return server;
  };
  const auto name_of = [](const http::Server& server) {
    return "127.0.0.1:" + std::to_string(server.address().port);
  };
  real.on_lane([&] {
    const auto pong = [](const http::Request&, http::Responder to) {
      to.respond(http::text_response(200, "pong"));
    };
    auto fallen = serve(pong);
    leader = serve(pong);
    living = name_of(*leader);
    forward = std::make_unique<Forward>(real.lane(), network, ports::Tls());
    forward->ask_again_by([&](const http::Request& request, http::Responder to) {
      forward->point_to(living, request, std::move(to));
    });
    follower =
        serve([&, dead = name_of(*fallen)](const http::Request& request, http::Responder to) {
          forward->point_to(dead, request, std::move(to));
        });
    fallen.reset();
    client = std::make_unique<http::Client>(real.lane(), network);
    http::Request request;
    request.target = "/v2/events";
    call = client->request({"127.0.0.1", follower->address().port}, std::move(request), {},
                           [&](const Result<http::Response>& got) { answer = got; });
  });
  EXPECT_TRUE(real.eventually([&] { return answer.has_value(); }));
  real.on_lane([&] {
    call.reset();
    client.reset();
    forward.reset();
    follower.reset();
    leader.reset();
  });
  ASSERT_TRUE(answer && answer->has_value());
  EXPECT_EQ((*answer)->headers.get("Location"), "http://" + living + "/v2/events");
}

TEST(Forward, WaitsLongerForALeaderThatKeepsTimingOut) {
  test::Real real;
  ports::Network& network = real.machine().network();
  std::unique_ptr<http::Server> server;
  std::unique_ptr<Forward> forward;
  std::unique_ptr<http::Client> client;
  std::unique_ptr<http::Call> call;
  std::optional<Result<http::Response>> answer;
  ports::Scope scope;
  const auto point = [&](const http::Request& request, http::Responder to) {
    forward->point_to("127.0.0.1:" + std::to_string(server->address().port), request,
                      std::move(to));
  };
  const auto serve = [&](const http::Request& request, http::Responder to) {
    if (request.target != "/ping") {
      return point(request, std::move(to));
    }
    real.lane().after(Duration::millis(1200), scope.wrap([to = std::move(to)]() mutable {
      to.respond(http::text_response(200, "pong"));
    }));
  };
  int repeats = 0;
  real.on_lane([&] {
    server = std::make_unique<http::Server>(real.lane(), network, http::ServerOptions(), serve);
    EXPECT_TRUE(server->listen({"127.0.0.1", 0}));
    forward = std::make_unique<Forward>(real.lane(), network, ports::Tls());
    forward->ask_again_by([&](const http::Request& request, http::Responder to) {
      ++repeats;
      point(request, std::move(to));
    });
    client = std::make_unique<http::Client>(real.lane(), network);
    http::Request request;
    request.target = "/v2/events";
    call = client->request({"127.0.0.1", server->address().port}, std::move(request), {},
                           [&](const Result<http::Response>& got) { answer = got; });
  });
  EXPECT_TRUE(real.eventually([&] { return answer.has_value(); }));
  real.on_lane([&] {
    scope.reset();
    call.reset();
    client.reset();
    forward.reset();
    server.reset();
  });
  EXPECT_LE(repeats, 2);  // the third attempt gets two seconds
}

}  // namespace
}  // namespace synod::services
