#include "orchestration/agent/secrets/questions.h"

#include <gtest/gtest.h>

#include <atomic>
#include <set>

#include "platform/http/server.h"
#include "test/real/real.h"

namespace synod::agent {
namespace {

class QuestionsTest : public testing::Test {
 protected:
  QuestionsTest() {
    real.on_lane([this] {
      master = std::make_unique<http::Server>(
          real.lane(), real.machine().network(), http::ServerOptions(),
          [this](const http::Request& request, http::Responder responder) {
            connections.insert(request.peer.address.port);
            is_silent ? unanswered.push_back(std::move(responder))
                      : responder.respond(http::text_response(200, "yes"));
            ++requests;
          });
      SYNOD_CHECK(master->listen(ports::Address{"127.0.0.1", 0}));
      questions =
          std::make_unique<Questions>(real.lane(), real.machine().network(), ports::Tls(), [this] {
            return Questions::Master{{host, master->address().port}, "stream"};
          });
    });
  }
  ~QuestionsTest() override {
    real.on_lane([this] {
      questions.reset();
      unanswered.clear();
      master.reset();
    });
  }

  void ask(int count, const http::CallOptions& options) {
    real.on_lane([&] {
      for (int i = 0; i < count; ++i) {
        questions->ask(
            "/", "{}",
            [this](const Result<http::Response>& answer) { ++(answer ? answers : failures); },
            options);
      }
    });
  }

  test::Real real;
  std::unique_ptr<http::Server> master;
  std::unique_ptr<Questions> questions;
  std::string host = "127.0.0.1";
  std::set<int> connections;
  std::vector<http::Responder> unanswered;
  std::atomic<bool> is_silent = false;
  std::atomic<int> requests = 0;
  std::atomic<int> answers = 0;
  std::atomic<int> failures = 0;
};

TEST_F(QuestionsTest, a_burst_of_starts_needs_two_connections) {
  ask(200, {});
  ASSERT_TRUE(real.eventually([this] { return answers == 200; }));
  real.on_lane([this] { EXPECT_LE(connections.size(), 2U); });
}

TEST_F(QuestionsTest, a_silent_master_costs_all_questions_one_timeout) {
  is_silent = true;
  ask(1000, {.timeout = Duration::millis(200)});
  ASSERT_TRUE(real.eventually([this] { return failures == 1000; }));
  is_silent = false;
  ask(3, {});
  EXPECT_TRUE(real.eventually([this] { return answers == 3; }));
}

TEST_F(QuestionsTest, a_silent_master_does_not_delay_questions_to_the_next) {
  is_silent = true;
  ask(2, {.timeout = Duration::seconds(600)});
  ASSERT_TRUE(real.eventually([this] { return requests == 2; }));
  is_silent = false;
  real.on_lane([this] { host = "localhost"; });
  ask(3, {});
  EXPECT_TRUE(real.eventually([this] { return answers == 3; }));
}

}  // namespace
}  // namespace synod::agent
