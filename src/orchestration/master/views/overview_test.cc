#include "orchestration/master/views/overview.h"

#include <gtest/gtest.h>

#include "orchestration/master/views/health.h"
#include "orchestration/mesos/internal.h"
#include "platform/json/value.h"

namespace synod::master {
namespace {

class OverviewTest : public testing::Test {
 protected:
  OverviewTest() {
    self_.id = "m";
    self_.hostname = self_.ip = "127.0.0.1";
    self_.port = 5050;
    connect("marathon");
    picture_.view = std::make_shared<core::View>(view_);
    picture_.elected_at = WallTime{50'520'000};  // 14:02 of the first day
    picture_.masters = {self_};
    Failover failover;
    failover.from = "127.0.0.1:5051";
    picture_.failover = failover;
  }

  json::Value page(const std::string& names) {
    const auto json = json::parse(cluster_page(
        {std::make_shared<const Picture>(picture_), std::make_shared<const Reports>(reports_),
         servers_, self_, names_from(names), std::make_shared<const AppHealth>(apps_)},
        WallTime{60'000'000}));
    EXPECT_TRUE(json);
    return *json;
  }

  void connect(const std::string& name,
               core::FrameworkView::State state = core::FrameworkView::State::connected) {
    auto framework = std::make_shared<core::FrameworkView>();
    framework->info.name = name;
    framework->state = state;
    view_.frameworks.push_back(std::move(framework));
  }
  core::AgentView& agent(const std::string& name) {
    auto agent = std::make_shared<core::AgentView>();
    auto info = std::make_shared<core::AgentInfo>();
    info->hostname = name;
    agent->id.value = "S-" + name;
    agent->info = info;
    view_.agents.push_back(agent);
    return *agent;
  }
  std::string trouble(const std::string& names = "") {
    picture_.view = std::make_shared<core::View>(view_);
    return std::string(page(names)["health"]["trouble"].as_string());
  }

  Identity self_;
  core::View view_;
  Picture picture_;
  std::vector<CoordinatorView> servers_;
  Reports reports_;
  AppHealth apps_;
};

TEST_F(OverviewTest, health_is_one_sentence_in_the_names_that_people_use) {
  const json::Value json = page("m1=127.0.0.1:5050,m2=127.0.0.1:5051");
  EXPECT_EQ(json["health"]["text"].as_string(),
            "Attention: no agent has registered; master m2 is down. m1 is the leader since 14:02 "
            "UTC, after m2 became unresponsive");
  EXPECT_EQ(json["health"]["trouble"].as_string(), "no agent has registered; master m2 is down");
  EXPECT_EQ(json["leader"]["name"].as_string(), "m1");
  EXPECT_EQ(json["masters"].items().front()["name"].as_string(), "m1");
  EXPECT_EQ(json["failover"]["from_name"].as_string(), "m2");
}

// Everything else is green, and nobody starts or replaces anything.
TEST_F(OverviewTest, health_says_when_no_scheduler_is_there) {
  EXPECT_EQ(trouble(), "no agent has registered");
  connect("synod-services", core::FrameworkView::State::disconnected);
  EXPECT_EQ(trouble(), "no agent has registered; no scheduler is connected for synod-services");
  view_.frameworks.erase(view_.frameworks.begin());
  EXPECT_EQ(trouble(),
            "no agent has registered; no scheduler is connected (synod-services): nothing new "
            "starts, and tasks that exit are not replaced");
  view_.frameworks.clear();
  EXPECT_EQ(
      trouble(),
      "no agent has registered; no scheduler is connected: nothing new starts, and tasks that exit "
      "are not replaced");
}

TEST_F(OverviewTest, health_says_when_nothing_can_start) {
  agent("a1").drain = core::Drain();
  EXPECT_EQ(trouble(), "the only agent is drained: nothing can start");
  core::AgentView& other = agent("a2");
  EXPECT_EQ(trouble(), "");
  other.drain = core::Drain();
  EXPECT_EQ(trouble(), "all 2 agents are drained: nothing can start");
  other.drain.reset();
  other.accepts_tasks = false;
  other.why_not = "its disk is full";
  EXPECT_EQ(
      trouble(),
      "1 of 2 agents are drained, and no other accepts tasks: nothing can start; a2 accepts no "
      "tasks: its disk is full");
}

TEST_F(OverviewTest, health_says_when_what_ran_on_a_silent_agent_starts_elsewhere) {
  agent("a1");
  core::AgentView& lost = agent("a2");
  lost.silent_since = WallTime{50'520'000};
  lost.given_up_at = WallTime{50'540'000};
  EXPECT_EQ(trouble(),
            "1 of 2 agents is unresponsive (a2): tasks there are rescheduled at 14:02:20 UTC if "
            "this continues");
  const json::Value row = page("")["agents"].items().back();
  EXPECT_EQ(row["state"].as_string(), "disconnected");
  EXPECT_EQ(row["why"]["next_at_ms"].as_int(), 50'540'000);
}

TEST_F(OverviewTest, health_is_what_the_scheduler_reports_of_apps) {
  agent("a1");
  const auto state = [this] { return std::string(page("")["health"]["state"].as_string()); };
  apps_ =
      app_health_from(Bytes(R"({"apps":[{"id":"web","state":"Degraded","reason":"CrashLoop"}]})"));
  EXPECT_EQ(trouble(), "app web is Degraded (CrashLoop)");
  EXPECT_FALSE(page("")["health"]["ok"].as_bool());
  EXPECT_EQ(page("")["apps"].items().front()["reason"].as_string(), "CrashLoop");
  apps_.apps.front().state = "Progressing";
  EXPECT_EQ(state(), "Progressing");
  apps_ = app_health_from(Error{ErrorCode::timed_out, "timed out"});
  EXPECT_EQ(state(), "Degraded");
  apps_ = AppHealth();  // without a scheduler
  EXPECT_EQ(state(), "Healthy");
  EXPECT_TRUE(page("")["apps"].is_null());
}

TEST_F(OverviewTest, a_server_is_missing_if_it_is_named_or_its_node_is_still_in_the_ensemble) {
  agent("a1");
  picture_.schedulers = {{Server::Role::scheduler, "10.0.0.1:8080", true}};
  EXPECT_EQ(trouble("s1=10.0.0.1:8080,s2=10.0.0.2:8080"), "app scheduler s2 is down");
  picture_.seen_servers = {{Server::Role::scheduler, "10.0.0.1:8080"},
                           {Server::Role::master, "10.0.0.2:5050"}};
  EXPECT_EQ(trouble(), "");
  for (const char* host : {"10.0.0.1", "10.0.0.2"}) {
    servers_.emplace_back().endpoint = {host, 2181};
    servers_.back().state = "follower";
  }
  EXPECT_EQ(trouble(), "master 10.0.0.2:5050 is down");
  EXPECT_EQ(page("")["missing"].items().front()["role"].as_string(), "master");
}

TEST_F(OverviewTest, an_agent_that_gives_no_users_says_so_to_teams) {
  agent("a1");
  picture_.view = std::make_shared<core::View>(view_);
  mesos::internal::AgentCall call;
  call.mutable_subscribe()->set_one_user("ann");
  AgentReports reports;
  reports.subscribed(core::Stream(1), call, {"127.0.0.1", 1});
  reports.registered(core::Stream(1), {"S-a1"});
  const auto warning = [&] {
    reports_ = *reports.now();
    return std::string(page("")["agents"].items().front()["warning"].as_string());
  };
  EXPECT_EQ(warning(), "");
  reports.set_teams(true);
  EXPECT_NE(warning().find("all tasks run as ann"), std::string::npos);
  reports.set_teams(false);
  EXPECT_EQ(warning(), "");
  mesos::internal::AgentCall usage;
  usage.set_type(mesos::internal::AgentCall::USAGE);
  usage.mutable_usage()->mutable_machine()->set_disk_total_bytes(1000);
  usage.mutable_usage()->mutable_machine()->set_disk_free_bytes(50);
  reports.heard(core::Stream(1), usage);
  EXPECT_EQ(warning(), "only 5% of its disk is free");
}

TEST_F(OverviewTest, an_address_without_a_name_stands_for_itself) {
  picture_.failover->died = true;
  const json::Value json = page("m2=127.0.0.1:5051,,x,=");
  EXPECT_EQ(json["leader"]["name"].as_string(), "127.0.0.1:5050");
  EXPECT_EQ(json["health"]["text"].as_string(),
            "Attention: no agent has registered; master m2 is down. 127.0.0.1:5050 is the leader "
            "since 14:02 UTC, after m2 exited");
}

}  // namespace
}  // namespace synod::master
