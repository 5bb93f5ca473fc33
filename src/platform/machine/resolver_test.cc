#include "platform/machine/resolver.h"

#include <gtest/gtest.h>

#include <atomic>
#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include "test/real/real.h"

namespace synod::machine {
namespace {

using Answer = Result<std::vector<ports::Address>>;

// Name servers that answer for a name when they are told what.
class NameServers {
 public:
  Answer ask(const std::string& host) {
    std::unique_lock lock(mutex_);
    ++asked_[host];
    changed_.wait(lock, [&] { return answers_.count(host) != 0; });
    return answers_.at(host);
  }
  void say(const std::string& host, std::optional<Answer> answer) {
    const std::lock_guard lock(mutex_);
    answers_.erase(host);
    if (answer.has_value()) {
      answers_.emplace(host, *answer);
    }
    changed_.notify_all();
  }
  int asked(const std::string& host) {
    const std::lock_guard lock(mutex_);
    return asked_[host];
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::string, Answer> answers_;
  std::map<std::string, int> asked_;
};

class ResolverTest : public testing::Test {
 protected:
  ~ResolverTest() override {  // so that no thread waits for ever
    for (const char* host : {"one", "missing"}) {
      servers_->say(host, Answer(Error{ErrorCode::not_found, "the end"}));
    }
  }
  void resolve(const std::string& host) {
    real_.on_lane([&] {
      resolver_->resolve(static_cast<ThreadLane&>(real_.lane()), {host, 7},
                         [this, host](Answer answer) { heard_[host].push_back(answer); });
    });
  }
  bool hears(const std::string& host, std::size_t count) {
    return real_.eventually([&] { return heard_[host].size() == count; });
  }

  std::shared_ptr<NameServers> servers_ = std::make_shared<NameServers>();
  std::map<std::string, std::vector<Answer>> heard_;
  test::Real real_;
  std::unique_ptr<Resolver> resolver_ = std::make_unique<Resolver>(
      [servers = servers_](const std::string& host) { return servers->ask(host); });
};

const std::vector<ports::Address> old_address{{"10.0.0.1", 0}};
const std::vector<ports::Address> new_address{{"10.0.0.2", 0}};

TEST_F(ResolverTest, a_name_that_nobody_answers_for_holds_up_no_other_and_no_end) {
  for (int i = 0; i < 3; ++i) {
    resolve("missing");
  }
  servers_->say("one", old_address);
  resolve("one");
  ASSERT_TRUE(hears("one", 1));
  EXPECT_EQ(*heard_["one"][0], (std::vector<ports::Address>{{"10.0.0.1", 7}}));
  ASSERT_TRUE(real_.eventually([&] { return servers_->asked("missing") == 1; }));
  resolver_.reset();
  EXPECT_TRUE(heard_["missing"].empty());
}

TEST_F(ResolverTest, the_last_good_address_counts_while_nobody_answers) {
  servers_->say("one", old_address);
  resolve("one");
  ASSERT_TRUE(hears("one", 1));
  servers_->say("one", std::nullopt);  // silent
  resolve("one");
  resolve("one");
  ASSERT_TRUE(hears("one", 3));
  EXPECT_EQ(*heard_["one"][2], *heard_["one"][0]);
  EXPECT_EQ(servers_->asked("one"), 2) << "one lookup at a time";

  servers_->say("one", new_address);
  ASSERT_TRUE(real_.eventually([&] {
    resolver_->resolve(static_cast<ThreadLane&>(real_.lane()), {"one", 7},
                       [this](Answer answer) { heard_["new"].push_back(answer); });
    return !heard_["new"].empty() && heard_["new"].back()->front().host == "10.0.0.2";
  }));
  servers_->say("one", Answer(Error{ErrorCode::unreachable, "no name server"}));
  resolve("one");
  ASSERT_TRUE(hears("one", 4));
  ASSERT_TRUE(heard_["one"][3]);
  EXPECT_EQ(heard_["one"][3]->front().host, "10.0.0.2");

  servers_->say("one", Answer(Error{ErrorCode::not_found, "no such host"}));
  resolve("one");
  ASSERT_TRUE(hears("one", 5));
  EXPECT_FALSE(heard_["one"][4]) << "who says that there is none is believed";
}

}  // namespace
}  // namespace synod::machine
