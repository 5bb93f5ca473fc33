// What callers with different rights are told by the real API, and what it lets them change.
#include "orchestration/services/marathon/reach.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "orchestration/services/marathon/api.h"
#include "test/real/callers.h"

namespace synod::services {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class ReachTest : public testing::Test {
 protected:
  ReachTest() {
    real_.on_lane([this] {
      ports::Network& network = real_.machine().network();
      api_ = std::make_unique<Api>(
          real_.lane(), network, ports::Tls(), core_,
          [] {
            return Api::LeaderStatus{{true, "127.0.0.1:1", "http://"}, true, "", "", "", 0};
          },
          [this](const core::Event& event) { submit(event); }, [] {});
      router_ = std::make_unique<http::Router>(test::Callers::guard());
      api_->serve(*router_, [](const std::string&) { return std::string(); });
      callers_.serve(*router_);
      submit(core::Lead{real_.lane().now(), "t", {}});
      submit(core::Subscribed{real_.lane().now()});
    });
    for (const char* app : {"shop/web", "shop/api", "pay/db"}) {
      EXPECT_THAT(ask("olga", "PUT", std::string("/v2/apps/") + app, definition(app)),
                  StartsWith("201"));
    }
  }
  ~ReachTest() override {
    callers_.stop();
    real_.on_lane([this] {
      router_.reset();
      api_.reset();
    });
  }

  static std::string definition(const std::string& app) {
    return R"({"id":"/)" + app + R"(","cmd":"run --key 7","env":{"P":"1"},"labels":{"env":"eu"}})";
  }

  // What is stored is durable at once.
  void submit(const core::Event& event) {
    core::Effects effects;
    api_->hear(event);
    core_.step(event, effects);
    std::vector<std::uint64_t> serials;
    for (const core::Effect& effect : effects) {
      api_->see(effect);
      std::visit(
          [&serials](const auto& one) {
            if constexpr (requires { one.serial; }) {
              serials.push_back(one.serial);
            }
          },
          effect);
    }
    for (const std::uint64_t serial : serials) {
      submit(core::Stored{real_.lane().now(), serial});
    }
  }

  std::string ask(const std::string& who, const std::string& method, const std::string& target,
                  const std::string& body = "") {
    return callers_.ask(who, method, target, body);
  }

  // The same for what is there and for what is not, but for the name.
  void expect_same(const std::string& who, const std::string& method, const std::string& path,
                   const std::string& rest, const std::string& body = "") {
    const auto told = [&](const std::string& app) {
      std::string text = ask(who, method, path + app + rest, body);
      for (std::size_t at = text.find(app); at != std::string::npos; at = text.find(app)) {
        text.replace(at, app.size(), "X");
      }
      return text;
    };
    EXPECT_EQ(told("pay/db"), told("pay/nothing")) << method << " " << path << rest;
  }

  std::vector<std::string> apps() {
    std::vector<std::string> names;
    real_.on_lane([&] {
      for (const auto& [name, entry] : core_.apps()) {
        names.push_back((entry.removed ? "-" : "") + name);
      }
    });
    return names;
  }

  test::Real real_;
  core::Core core_;
  std::unique_ptr<Api> api_;
  std::unique_ptr<http::Router> router_;
  test::Callers callers_{real_};
};

TEST_F(ReachTest, lists_leave_out_what_the_caller_may_not_see) {
  for (const char* list : {"/v2/apps", "/v2/apps?embed=apps.taskStats", "/v2/tasks", "/v2/groups",
                           "/v2/groups/versions", "/v2/queue?embed=why", "/v2/deployments",
                           "/v2/apps//*", "/synod/v1/services", "/synod/v1/history"}) {
    for (const char* who : {"ann", "gil"}) {
      EXPECT_THAT(ask(who, "GET", list), AllOf(StartsWith("200"), Not(HasSubstr("pay")))) << list;
    }
    EXPECT_THAT(ask("ci", "GET", list), AllOf(Not(HasSubstr("pay")), Not(HasSubstr("api"))));
    const bool tells_apps =
        std::string(list) != "/v2/tasks" && std::string(list).find("versions") == std::string::npos;
    if (tells_apps) {
      EXPECT_THAT(ask("olga", "GET", list), HasSubstr("pay")) << list;
      EXPECT_THAT(ask("ann", "GET", list), HasSubstr("shop/web")) << list;
    }
  }
  EXPECT_THAT(ask("", "GET", "/v2/apps"), HasSubstr("pay")) << "rights are open";
}

TEST_F(ReachTest, what_may_not_be_seen_is_answered_as_what_does_not_exist) {
  for (const char* rest : {"", "/tasks", "/versions", "/versions/2026-01-01T00:00:00.000Z"}) {
    expect_same("ann", "GET", "/v2/apps/", rest);
    expect_same("ann", "GET", "/v2/groups/", rest);
  }
  expect_same("ann", "DELETE", "/v2/apps/", "");
  expect_same("ann", "DELETE", "/v2/apps/", "/tasks");
  expect_same("ann", "DELETE", "/v2/queue/", "/delay");
  expect_same("ann", "DELETE", "/v2/groups/", "");
  expect_same("ann", "POST", "/v2/apps/", "/restart");
  expect_same("ann", "PATCH", "/v2/apps/", "", "{}");
  expect_same("ann", "PUT", "/v2/apps/", "", R"({"instances":2})");
  expect_same("ann", "PUT", "/v2/groups/", "", "{}");
  expect_same("ann", "PUT", "/v2/groups/", "", R"({"scaleBy":2})");
  EXPECT_THAT(ask("ann", "DELETE", "/v2/apps/pay/db"), StartsWith("404 "));
  EXPECT_THAT(ask("ann", "GET", "/v2/apps/shop/web"), StartsWith("200 "));
  EXPECT_THAT(apps(), testing::ElementsAre("pay/db", "shop/api", "shop/web"));
}

TEST_F(ReachTest, creating_where_one_may_not_is_refused_and_says_why) {
  const std::string refused = R"(403 {"message":"ann may not change /pay/new"})";
  EXPECT_EQ(ask("ann", "POST", "/v2/apps", definition("pay/new")), refused);
  EXPECT_EQ(ask("ann", "POST", "/v2/apps", definition("shop/../pay/new")), refused);
  EXPECT_EQ(ask("ann", "PUT", "/v2/apps/shop/../pay/new", definition("pay/new")), refused);
  EXPECT_THAT(ask("gil", "POST", "/v2/apps", definition("shop/new")),
              StartsWith(R"(403 {"message":"gil may see /shop/new, not change it)"));
  EXPECT_THAT(ask("ann", "POST", "/v2/apps", definition("shop/new")), StartsWith("201 "));
}

TEST_F(ReachTest, definitions_are_for_those_who_may_read) {
  const std::string seen = ask("gil", "GET", "/v2/apps/shop/web");
  EXPECT_THAT(seen, AllOf(StartsWith("200"), HasSubstr(R"("labels":{"env":"eu"})"),
                          HasSubstr(R"("hidden":["cmd","env","fetch"])"), Not(HasSubstr("--key")),
                          Not(HasSubstr(R"("P")"))));
  for (const char* list : {"/v2/apps", "/v2/groups", "/v2/queue", "/synod/v1/services",
                           "/synod/v1/services?app=shop/web", "/v2/apps?embed=apps.readiness"}) {
    EXPECT_THAT(ask("gil", "GET", list), AllOf(HasSubstr("shop/web"), Not(HasSubstr("--key"))))
        << list;
    EXPECT_THAT(ask("ann", "GET", list), HasSubstr("--key")) << list;
  }
  EXPECT_EQ(ask("gil", "GET", "/v2/apps?cmd=key"), R"(200 {"apps":[]})");
  EXPECT_THAT(ask("ann", "GET", "/v2/apps?cmd=key"), HasSubstr("shop/web"));
  EXPECT_THAT(ask("gil", "POST", "/synod/v1/plan", "[" + definition("shop/web") + "]"),
              StartsWith("403"));
  EXPECT_THAT(ask("ann", "POST", "/synod/v1/plan", "[" + definition("shop/web") + "]"),
              StartsWith("200"));
}

TEST_F(ReachTest, a_summary_has_the_status_of_apps_but_no_instances) {
  EXPECT_THAT(ask("ann", "GET", "/synod/v1/services"), HasSubstr(R"("tasks":[{)"));
  EXPECT_THAT(
      ask("ann", "GET", "/synod/v1/services?instances=false"),
      AllOf(HasSubstr("shop/web"), HasSubstr(R"("status":{)"), Not(HasSubstr(R"("tasks":[{)"))));
}

TEST_F(ReachTest, pruning_leaves_the_apps_of_another_team_in_a_set_of_the_same_name) {
  const std::string in_set = R"(","cmd":"run","applySet":"ci"}])";
  for (const std::string app : {"shop/api", "pay/db"}) {
    EXPECT_THAT(ask("olga", "PUT", "/synod/v1/apply/apps?force=true",
                    std::string(R"([{"id":"/)").append(app).append(in_set)),
                StartsWith("200"));
  }
  const std::string body = R"({"applySet":"ci","keep":[]})";
  EXPECT_THAT(ask("gil", "POST", "/synod/v1/prune/apps", body), Not(HasSubstr("delete")));
  EXPECT_EQ(ask("ann", "POST", "/synod/v1/prune/apps", body),
            R"(200 {"pruned":[{"id":"/shop/api","action":"delete","why":""}]})");
  EXPECT_THAT(apps(), AllOf(testing::Contains("pay/db"), testing::Contains("shop/web"),
                            Not(testing::Contains("shop/api"))));
}

TEST_F(ReachTest, a_call_that_touches_several_apps_needs_the_right_at_each) {
  const std::string both = "[" + definition("shop/x") + "," + definition("pay/y") + "]";
  const std::string refused = R"(403 {"message":"ann may not change /pay/y"})";
  EXPECT_EQ(ask("ann", "PUT", "/v2/apps", both), refused);
  EXPECT_EQ(ask("ann", "PUT", "/v2/groups",
                R"({"id":"/","groups":[{"id":"/shop","apps":[)" + definition("shop/x") +
                    R"(]},{"id":"/pay","apps":[)" + definition("pay/y") + "]}]}"),
            refused);
  // What it would end counts too, and is not named to those who cannot see it.
  const std::string some =
      R"(403 {"message":"ci does not have permission for everything that this would change"})";
  EXPECT_EQ(ask("ci", "DELETE", "/v2/groups/shop"), some);
  EXPECT_EQ(ask("ci", "PUT", "/v2/groups/shop", R"({"apps":[)" + definition("shop/web") + "]}"),
            some);
  EXPECT_EQ(ask("ci", "PUT", "/v2/groups/shop", R"({"scaleBy":0})"), some);
  EXPECT_EQ(ask("ann", "POST", "/v2/tasks/delete", R"({"ids":["pay_db.1.t-1"]})"),
            R"(403 {"message":"ann may not change /pay/db"})");
  EXPECT_EQ(ask("ann", "PUT", "/v2/apps/shop/web", R"({"dependencies":["/pay/db"]})"),
            R"(403 {"message":"ann may not see /pay/db"})");
  EXPECT_THAT(apps(), testing::ElementsAre("pay/db", "shop/api", "shop/web"));
}

TEST_F(ReachTest, deployments_show_the_part_that_one_sees) {
  const std::string all = ask("olga", "GET", "/v2/deployments");
  const auto id_of = [&all](const std::string& app) {
    const std::size_t at = all.rfind(R"("id":")", all.find("\"/" + app + "\""));
    return all.substr(at + 6, 36);
  };
  EXPECT_THAT(ask("ann", "DELETE", "/v2/deployments/" + id_of("pay/db")), StartsWith("404 "));
  EXPECT_THAT(ask("gil", "DELETE", "/v2/deployments/" + id_of("shop/web")),
              StartsWith(R"(403 {"message":"gil may see /shop/web, not change it)"));
  EXPECT_THAT(ask("ann", "PUT", "/v2/deployments/" + id_of("shop/web"), R"({"held":true})"),
              StartsWith("200 "));
}

TEST_F(ReachTest, force_cancels_no_deployment_of_another_teams_apps) {
  const std::string both = "[" + definition("shop/x") + "," + definition("pay/y") + "]";
  ASSERT_THAT(ask("olga", "PUT", "/v2/apps", both), StartsWith("200 "));
  const std::string before = ask("olga", "GET", "/v2/deployments");
  const auto refused = AllOf(StartsWith("403 "), HasSubstr("cancel"), Not(HasSubstr("pay")));
  EXPECT_THAT(ask("ann", "PUT", "/v2/apps/shop/x?force=true", R"({"cmd":"other"})"), refused);
  EXPECT_THAT(ask("ann", "POST", "/v2/apps/shop/x/restart?force=true"), refused);
  EXPECT_THAT(ask("ann", "DELETE", "/v2/apps/shop/x"), refused);
  EXPECT_THAT(ask("ann", "PUT", "/v2/apps/shop/x", R"({"cmd":"other"})"), StartsWith("409 "));
  EXPECT_EQ(ask("olga", "GET", "/v2/deployments"), before);
  EXPECT_THAT(ask("ann", "PUT", "/v2/apps/shop/web?force=true", R"({"cmd":"other"})"),
              StartsWith("200 "));
}

TEST_F(ReachTest, a_version_is_by_the_proven_name) {
  EXPECT_THAT(ask("ci", "PUT", "/v2/apps/shop/web?force=true", R"({"instances":2})"),
              StartsWith("200 "));
  EXPECT_THAT(ask("ann", "GET", "/synod/v1/services?app=shop/web"), HasSubstr(R"("by":"ci")"));
}

TEST_F(ReachTest, who_comes_late_hears_of_a_deployment_that_it_may_see) {
  http::Request request = test::Callers::request("gil", "GET", "/v2/events");
  request.headers.set("Accept", "text/event-stream");
  const auto heard = callers_.follow(request);
  EXPECT_TRUE(real_.eventually([&] { return heard->find("currentStep") != std::string::npos; }));
  EXPECT_THAT(*heard, AllOf(StartsWith("event: event_stream_attached"), HasSubstr("/shop/"),
                            Not(HasSubstr("pay"))));
}

TEST_F(ReachTest, events_are_told_of_what_one_sees) {
  http::Request request = test::Callers::request("gil", "GET", "/v2/events");
  request.headers.set("Accept", "text/event-stream");
  const auto heard = callers_.follow(request);
  const auto has = [&](const std::string& text) {
    return real_.eventually([&] { return heard->find(text) != std::string::npos; });
  };
  EXPECT_TRUE(has("event_stream_attached"));
  EXPECT_THAT(ask("pia", "PUT", "/v2/apps/pay/db?force=true", definition("pay/db")),
              StartsWith("200 "));
  EXPECT_THAT(ask("olga", "PUT", "/v2/apps/shop/web?force=true", definition("shop/web")),
              StartsWith("200 "));
  EXPECT_TRUE(has("api_post_event"));
  EXPECT_TRUE(has("group_change_success"));
  EXPECT_THAT(*heard,
              AllOf(HasSubstr("/shop/web"), Not(HasSubstr("pay")), Not(HasSubstr("--key"))));
  auto none = std::make_shared<access::Book>();
  none->state = access::State::on;
  real_.on_lane([&] {
    api_->judge_again([&](const access::Who& who) { return access::Pass(who, none, 1000); });
  });
  EXPECT_TRUE(has("gil may not see anything any more"));
  EXPECT_TRUE(has("END"));
}

}  // namespace
}  // namespace synod::services
