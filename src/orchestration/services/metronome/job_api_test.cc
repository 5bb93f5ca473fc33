// What callers with different rights are told of jobs, and what they may change.
#include "orchestration/services/metronome/job_api.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/real/callers.h"

namespace synod::services {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

Bytes record(const std::string& id) {
  return R"({"format":1,"job":{"id":")" + id +
         R"(","run":{"cmd":"run --key 7","cpus":1,"mem":32,"disk":0,"env":{"P":"1"}}}})";
}

class JobApiTest : public testing::Test {
 protected:
  JobApiTest() {
    real_.on_lane([this] {
      ports::Network& network = real_.machine().network();
      zkclient::ClientOptions nowhere;
      nowhere.connect.servers = {{"127.0.0.1", 1}};  // what is stored waits
      client_ = std::make_unique<zkclient::Client>(real_.lane(), network, nowhere,
                                                   [](const zkclient::State&) {});
      store_ = std::make_unique<RecordStore>(
          real_.lane(), *client_, RecordStoreOptions{"/s", "/c", {}}, RecordStore::Callbacks());
      keeper_ = std::make_unique<JobKeeper>(
          real_.lane(), apps_, [](const std::string&) { return std::optional<Bytes>(); },
          JobKeeper::Callbacks{[](const core::Event&) {}, [](const jobs::Reply&) {},
                               [](const std::string&) {}});
      api_ = std::make_unique<JobApi>(
          real_.lane(), *keeper_,
          [] {
            return operations::Leader{true, "", ""};
          },
          [](const http::Request& request) { return request.pass.who().name; });
      api_->serve(router_);
      callers_.serve(router_);
      keeper_->learn("shop.report", record("shop.report"));
      keeper_->learn("pay.bill", record("pay.bill"));
      keeper_->lead(*store_, "t");
    });
  }
  ~JobApiTest() override {
    callers_.stop();
    real_.on_lane([this] {
      api_.reset();
      keeper_.reset();
      store_.reset();
      client_.reset();
    });
  }

  std::string ask(const std::string& who, const std::string& method, const std::string& target,
                  const std::string& body = "") {
    return callers_.ask(who, method, target, body);
  }

  test::Real real_;
  core::Core apps_;
  std::unique_ptr<zkclient::Client> client_;
  std::unique_ptr<RecordStore> store_;
  std::unique_ptr<JobKeeper> keeper_;
  std::unique_ptr<JobApi> api_;
  http::Router router_{test::Callers::guard()};
  test::Callers callers_{real_};
};

TEST_F(JobApiTest, lists_have_what_the_caller_may_see) {
  for (const char* list : {"/v1/jobs", "/v1/jobs?embed=historySummary", "/synod/v1/jobs"}) {
    EXPECT_THAT(ask("ann", "GET", list),
                AllOf(HasSubstr("shop.report"), HasSubstr("--key"), Not(HasSubstr("pay"))));
    EXPECT_THAT(ask("gil", "GET", list),
                AllOf(HasSubstr("shop.report"), HasSubstr(R"("hidden":["artifacts","cmd","env"])"),
                      Not(HasSubstr("--key")), Not(HasSubstr("pay"))));
    EXPECT_THAT(ask("", "GET", list), AllOf(HasSubstr("shop.report"), HasSubstr("pay.bill")));
  }
}

TEST_F(JobApiTest, one_that_may_not_be_seen_is_not_there) {
  const std::string none = R"(404 {"id":"pay.bill","message":"Job not found"})";
  for (const char* path : {"", "/schedules", "/runs", "/runs/1", "/schedules/s"}) {
    EXPECT_EQ(ask("ann", "GET", std::string("/v1/jobs/pay.bill") + path), none) << path;
  }
  const std::string job = R"({"run":{"cmd":"x","cpus":1,"mem":32,"disk":0}})";
  EXPECT_EQ(ask("ann", "DELETE", "/v1/jobs/pay.bill"), none);
  EXPECT_EQ(ask("ann", "PUT", "/v1/jobs/pay.bill", job), none);
  EXPECT_EQ(ask("ann", "PUT", "/v0/scheduled-jobs/pay.bill", job), none);
  EXPECT_EQ(ask("ann", "POST", "/v1/jobs/pay.bill/runs"), none);
  EXPECT_THAT(ask("gil", "GET", "/v1/jobs/shop.report"), StartsWith("200 "));
}

TEST_F(JobApiTest, what_they_may_not_change_stays) {
  const auto job = [](const std::string& id, const std::string& more) {
    return R"({"id":")" + id + R"(","run":{"cmd":"x","cpus":1,"mem":32,"disk":0})" + more + "}";
  };
  EXPECT_EQ(ask("ann", "POST", "/v1/jobs", job("pay.new", "")),
            R"(403 {"message":"ann may not change /pay/new"})");
  EXPECT_EQ(ask("ann", "POST", "/v1/jobs", job("pay.bill", "")),
            R"(403 {"message":"ann may not change /pay/bill"})");
  EXPECT_EQ(
      ask("ann", "POST", "/v1/jobs", job("shop.new", R"(,"dependencies":[{"id":"pay.bill"}])")),
      R"(403 {"message":"ann may not see /pay/bill"})");
  for (const char* method : {"DELETE", "PUT"}) {
    EXPECT_THAT(ask("gil", method, "/v1/jobs/shop.report", job("shop.report", "")),
                StartsWith(R"(403 {"message":"gil may see /shop/report, not change it)"));
  }
}

}  // namespace
}  // namespace synod::services
