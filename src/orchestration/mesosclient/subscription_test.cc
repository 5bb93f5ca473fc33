// A subscription against a server that answers each call when the test says so.
#include "orchestration/mesosclient/subscription.h"

#include <gtest/gtest.h>

#include "orchestration/mesos/recordio.h"
#include "platform/http/server.h"
#include "test/real/real.h"

namespace synod::mesosclient {
namespace {

using Names = std::vector<std::string>;

class SubscriptionTest : public testing::Test {
 protected:
  SubscriptionTest() {
    real.on_lane([this] {
      ports::Network& network = real.machine().network();
      server =
          std::make_unique<http::Server>(real.lane(), network, http::ServerOptions{},
                                         [this](const http::Request& request, http::Responder to) {
                                           take(request, std::move(to));
                                         });
      EXPECT_TRUE(server->listen({"127.0.0.1", 0}));
      subscription = std::make_unique<Subscription>(
          real.lane(), network, SubscriptionOptions{"/api", authorized_by("Bearer t")},
          [this](ByteView event) { events.emplace_back(event); },
          [this](const Ending& how) { ending = how; });
    });
  }
  ~SubscriptionTest() override {
    real.on_lane([this] {
      scope.reset();
      subscription.reset();
      stream.reset();
      calls.clear();
      server.reset();
    });
  }

  void take(const http::Request& request, http::Responder responder) {
    EXPECT_EQ(request.headers.get("Authorization"), "Bearer t");
    if (request.body == "subscribe") {
      stream = responder.stream({200, {{"Mesos-Stream-Id", "s1"}}, ""});
      stream->write_record(mesos::encode_record("subscribed"));
    } else if (request.body == "slowly") {
      real.lane().after(Duration::millis(300), scope.wrap([to = std::move(responder)]() mutable {
        to.respond(http::text_response(403, "late"));
      }));
    } else if (request.body == "elsewhere") {
      responder.respond(http::redirect_response("//127.0.0.1:5051/api"));
    } else {
      EXPECT_EQ(request.headers.get("Mesos-Stream-Id"), "s1");
      calls[request.body] = std::move(responder);
    }
  }

  void subscribe(const std::string& call = "subscribe") {
    real.on_lane([&] {
      events.clear();
      outcomes.clear();
      ending.reset();
      subscription->subscribe({"127.0.0.1", server->address().port}, call);
    });
    ASSERT_TRUE(real.eventually([this] { return !events.empty() || ending; }));
  }
  void post(const std::string& call, const PostOptions& options = {}) {
    real.on_lane([&] {
      subscription->post(
          call, [this, call](Outcome outcome, const std::string&) { outcomes[call] = outcome; },
          options);
    });
  }
  bool server_has(const Names& names) {
    return real.eventually([&] {
      Names there;
      for (const auto& [name, responder] : calls) {
        there.push_back(name);
      }
      return there == names;
    });
  }
  Outcome answer(const std::string& call, int status) {
    EXPECT_TRUE(real.eventually([&] { return calls.contains(call); }));
    real.on_lane([&] { calls.extract(call).mapped().respond(http::text_response(status, "")); });
    EXPECT_TRUE(real.eventually([&] { return outcomes.contains(call); }));
    return outcomes[call];
  }

  test::Real real;
  std::unique_ptr<http::Server> server;
  std::unique_ptr<http::ResponseStream> stream;
  std::map<std::string, http::Responder> calls;
  std::unique_ptr<Subscription> subscription;
  Names events;
  std::map<std::string, Outcome> outcomes;
  std::optional<Ending> ending;
  ports::Scope scope;
};

TEST_F(SubscriptionTest, a_server_slower_than_the_timeout_is_heard_in_the_end) {
  real.on_lane([this] {
    subscription = std::make_unique<Subscription>(
        real.lane(), real.machine().network(),
        SubscriptionOptions{.path = "/api",
                            .authorize = authorized_by("Bearer t"),
                            .subscribe_timeout = Duration::millis(100)},
        [](ByteView) {}, [this](const Ending& how) { ending = how; });
  });
  for (int attempt = 0; attempt < 8 && (!ending || ending->status == 0); ++attempt) {
    subscribe("slowly");
  }
  EXPECT_EQ(ending->status, 403);
}

TEST_F(SubscriptionTest, only_concurrent_calls_with_other_keys_overtake) {
  subscribe();
  post("accept");
  post("kill");
  post("t1 running", {.concurrent = true, .key = "t1"});
  post("t1 finished", {.concurrent = true, .key = "t1"});
  post("t2 running", {.concurrent = true, .key = "t2"});
  ASSERT_TRUE(server_has({"accept", "t1 running", "t2 running"}));
  real.on_lane([this] { *subscription->last_unsent() += " twice"; });
  answer("t1 running", 202);
  answer("accept", 202);
  EXPECT_TRUE(server_has({"kill twice", "t1 finished", "t2 running"}));
}

TEST_F(SubscriptionTest, a_backlog_of_concurrent_calls_does_not_delay_an_ordered_one) {
  subscribe();
  for (int i = 0; i < 10; ++i) {
    post(std::to_string(i), {.concurrent = true});
  }
  post("kill");
  EXPECT_TRUE(server_has({"0", "1", "2", "3", "4", "5", "6", "7", "kill"}));
}

TEST_F(SubscriptionTest, the_status_decides_whether_the_call_or_the_subscription_fails) {
  for (const int status : {307, 401, 403, 409, 500, 503}) {
    subscribe();
    post("first");
    post("second");
    EXPECT_EQ(answer("first", status), Outcome::unknown) << status;
    EXPECT_EQ(outcomes["second"], Outcome::unsent);
    EXPECT_TRUE(ending.has_value());
  }
  for (const int status : {400, 403, 404, 413}) {
    subscribe();
    post("first", {.may_be_forbidden = true});
    EXPECT_EQ(answer("first", status), Outcome::refused) << status;
    EXPECT_FALSE(ending.has_value());
  }
}

TEST_F(SubscriptionTest, events_before_a_damaged_record_are_delivered) {
  subscribe();
  real.on_lane([this] { stream->write_record(mesos::encode_record("update") + "garbage\n"); });
  ASSERT_TRUE(real.eventually([this] { return ending.has_value(); }));
  EXPECT_EQ(events, (Names{"subscribed", "update"}));
}

TEST_F(SubscriptionTest, a_redirect_names_the_leader) {
  subscribe("elsewhere");
  const Ending how = ending.value_or(Ending{});
  EXPECT_EQ(how.status, 307);
  EXPECT_EQ(how.leader, (ports::HostPort{"127.0.0.1", 5051}));
}

}  // namespace
}  // namespace synod::mesosclient
