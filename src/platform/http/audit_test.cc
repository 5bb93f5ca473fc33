// What the Router writes down of each route, without its handlers' help.
#include "platform/http/audit.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "platform/http/client.h"
#include "platform/http/router.h"
#include "platform/json/value.h"
#include "test/real/real.h"

namespace synod::http {
namespace {

using access::Right;
using access::Where;
using testing::ElementsAre;

class AuditTest : public testing::Test {
 protected:
  AuditTest() {
    real.on_lane([this] {
      Audit::Options options;
      options.server = [] { return "h1:5050"; };
      options.write = [this](const std::string& line) {
        if (has_room) {
          lines.push_back(*json::parse(line));
        }
        return has_room;
      };
      audit = std::make_unique<Audit>(real.lane(), options);
      router = std::make_unique<Router>(
          [](const Request& request, const access::Need&) -> Result<access::Pass, Response> {
            if (!request.headers.has("X-No")) {
              return access::Pass::to_all();
            }
            Response refusal = text_response(403, "ann may not change /shop\n");
            refusal.refused.name = "ann";
            return refusal;
          });
      audit->serve(*router);
      router->add("*", "/v2/apps/{id...}", {Right::change, Where::app},
                  [](const Request& request, Responder responder) {
                    responder.respond(request.body == "bad" ? text_response(422, "no app")
                                                            : json_response(200, "{}"));
                  });
      router->add("POST", "/v2/apps", {Right::change, Where::behind},
                  [](const Request& request, Responder responder) {
                    (void)request.pass.judge(Right::change, "/shop/new");
                    responder.respond(json_response(201, "{}"));
                  });
      router->add(
          "POST", "/api/v1", {Right::enter, Where::root},
          [this](const Request&, Responder responder) { stream = responder.stream(Response()); });
      router->describe("POST", "/api/v1", [](const Request&) {
        return Action{true, "LAUNCH_NESTED_CONTAINER_SESSION"};
      });
      server = std::make_unique<Server>(real.lane(), real.machine().network(), ServerOptions(),
                                        [this](Request request, Responder responder) {
                                          (*router)(std::move(request), std::move(responder));
                                        });
      ASSERT_TRUE(server->listen({"127.0.0.1", 0}));
      client = std::make_unique<Client>(real.lane(), real.machine().network());
    });
  }
  ~AuditTest() override {
    real.on_lane([this] {
      call.reset();
      client.reset();
      stream.reset();
      server.reset();
      router.reset();
      audit.reset();
    });
  }

  std::string ask(const std::string& method, const std::string& target,
                  const std::string& body = "", const Headers& headers = {}) {
    std::optional<Result<Response>> told;
    real.on_lane([&] {
      Request request;
      request.method = method;
      request.target = target;
      request.headers = headers;
      request.body = body;
      call = client->request({server->address().host, server->address().port}, std::move(request),
                             {}, [&](Result<Response> answer) { told = std::move(answer); });
    });
    EXPECT_TRUE(real.eventually([&] { return told.has_value(); }));
    return told && told->has_value() ? (*told)->body : "";
  }
  std::vector<std::string> of_all(const char* member) const {
    std::vector<std::string> all;
    for (const json::Value& line : lines) {
      all.emplace_back(line[member].as_string());
    }
    return all;
  }

  test::Real real;
  bool has_room = true;
  std::vector<json::Value> lines;
  std::unique_ptr<Audit> audit;
  std::unique_ptr<Router> router;
  std::unique_ptr<ResponseStream> stream;
  std::unique_ptr<Server> server;
  std::unique_ptr<Client> client;
  std::unique_ptr<Call> call;
};

TEST_F(AuditTest, changes_are_written_with_their_place_and_end) {
  ask("GET", "/v2/apps/shop/web");
  ask("DELETE", "/v2/apps/shop/web", "", {{"X-Synod-User", "ann"}});
  ask("PUT", "/v2/apps/shop/web", "bad");
  ask("POST", "/v2/apps", "password=hunter");
  EXPECT_THAT(of_all("did"),
              ElementsAre("DELETE /v2/apps/shop/web", "PUT /v2/apps/shop/web", "POST /v2/apps"));
  EXPECT_THAT(of_all("at"), ElementsAre("/shop/web", "/shop/web", "/shop/new"));
  EXPECT_THAT(of_all("result"), ElementsAre("done", "failed", "done"));
  EXPECT_EQ(lines[0]["for"].as_string(), "ann");
  EXPECT_EQ(lines[1]["why"].as_string(), "no app");
  EXPECT_EQ(lines[2]["server"].as_string(), "h1:5050");
  EXPECT_EQ(json::to_string(lines[2]).find("hunter"), std::string::npos);
  const std::string told = ask("GET", "/synod/v1/audit?place=/shop/web");
  EXPECT_EQ((*json::parse(told))["lines"].items().size(), 2U);
}

TEST_F(AuditTest, the_route_says_what_a_request_does_and_not_its_body) {
  real.on_lane([this] { router->describe("POST", "/v2/apps", read_only); });
  ask("POST", "/v2/apps");
  ask("PUT", "/v2/apps/shop/api/v1", R"({"type":"READ_ONLY"})");
  real.on_lane([this] {
    router->describe("POST", "/v2/apps", [](const Request&) {
      return Action{true, "CREATE", "web", "/shop"};
    });
  });
  ask("POST", "/v2/apps");
  EXPECT_THAT(of_all("did"), ElementsAre("PUT /v2/apps/shop/api/v1", "POST /v2/apps CREATE"));
  EXPECT_THAT(of_all("subject"), ElementsAre("", "web"));
  EXPECT_THAT(of_all("at"), ElementsAre("/shop/api/v1", "/shop"));
}

TEST_F(AuditTest, denials_push_no_change_out) {
  Audit::Options options;
  options.write = [](const std::string&) { return true; };
  std::vector<std::string> changes;
  options.keep = [&changes](const std::string& line) { changes.push_back(line); };
  options.earlier = {R"({"did":"the grant","at":"/","result":"done"})"};
  options.earlier.resize(10'001, R"({"did":"x","at":"/","result":"refused"})");
  std::unique_ptr<Audit> before;
  real.on_lane([&] {
    before = std::exchange(audit, std::make_unique<Audit>(real.lane(), options));
    router = std::make_unique<Router>(
        [](const Request&, const access::Need&) -> Result<access::Pass, Response> {
          return access::Pass::to_all();
        });
    audit->serve(*router);
    router->add("POST", "/open", {Right::see, Where::open},
                [](const Request&, Responder to) { to.respond(json_response(200, "{}")); });
    // More than a second has room for.
    for (std::uint64_t i = 0; i < 3 * limits::audit_lines.value; ++i) {
      Request request;
      request.path = "/" + std::to_string(i);
      audit->refuse(request, {Right::see, Where::root}, {}, text_response(401, "who?"));
    }
    audit->report_of(Request(), {true, "CHANGE"})("done", "", "");
  });
  ask("POST", "/open");
  EXPECT_THAT(changes, ElementsAre(testing::HasSubstr("CHANGE")));
  EXPECT_THAT(ask("GET", "/synod/v1/audit"), testing::HasSubstr("the grant"));
  real.on_lane([&] { before.reset(); });
}

TEST_F(AuditTest, it_goes_on_where_the_server_before_has_ended) {
  std::vector<std::string> kept;
  Audit::Options options;
  options.write = [](const std::string&) { return true; };
  options.keep = [&kept](const std::string& line) { kept.push_back(line); };
  options.earlier = {R"({"did":"DELETE /v2/apps/shop/old","at":"/shop/old","result":"done"})",
                     R"({"did":"DELETE /v2/apps/sh)"};
  std::unique_ptr<Audit> before;
  real.on_lane([&] {
    before = std::exchange(audit, std::make_unique<Audit>(real.lane(), options));
    router = std::make_unique<Router>(
        [](const Request&, const access::Need&) -> Result<access::Pass, Response> {
          return access::Pass::to_all();
        });
    audit->serve(*router);
    router->add(
        "*", "/v2/apps/{id...}", {Right::change, Where::app},
        [](const Request&, Responder responder) { responder.respond(json_response(200, "{}")); });
  });
  ask("DELETE", "/v2/apps/shop/new");
  const std::string told = ask("GET", "/synod/v1/audit?place=/shop");
  EXPECT_LT(told.find("/shop/old"), told.find("/shop/new")) << told;
  EXPECT_EQ(told.find("apps/sh)"), std::string::npos);
  ASSERT_EQ(kept.size(), 1U);
  EXPECT_NE(kept.front().find("/shop/new"), std::string::npos);
  real.on_lane([&] { before.reset(); });
}

TEST_F(AuditTest, of_long_ago_the_last_lines_are_enough) {
  Audit::Options options;
  for (int i = 0; i < 10'500; ++i) {
    options.earlier.push_back(R"({"did":"DELETE )" + std::to_string(i) + R"(","at":"/shop"})");
  }
  real.on_lane([&] {
    router.reset();
    audit = std::make_unique<Audit>(real.lane(), options);
    router = std::make_unique<Router>(
        [](const Request&, const access::Need&) -> Result<access::Pass, Response> {
          return access::Pass::to_all();
        });
    audit->serve(*router);
  });
  const std::string told = ask("GET", "/synod/v1/audit?place=/shop");
  EXPECT_EQ(told.find("DELETE 499\""), std::string::npos);
  EXPECT_NE(told.find("DELETE 500\""), std::string::npos);
  EXPECT_NE(told.find("DELETE 10499\""), std::string::npos);
}

TEST_F(AuditTest, a_log_in_has_a_name_and_no_password) {
  real.on_lane([this] {
    router->add("POST", "/synod/v1/login", {Right::see, Where::open},
                [](const Request&, Responder responder) {
                  responder.respond(text_response(401, "Wrong name or password"));
                });
  });
  ask("POST", "/synod/v1/login", R"({"name":"ann","password":"hunter"})");
  ASSERT_EQ(lines.size(), 1U);
  EXPECT_EQ(lines[0]["for"].as_string(), "ann");
  EXPECT_EQ(lines[0]["result"].as_string(), "refused");
  EXPECT_EQ(json::to_string(lines[0]).find("hunter"), std::string::npos);
}

TEST_F(AuditTest, refusals_name_who_and_are_counted) {
  for (int i = 0; i < 3; ++i) {
    ask("DELETE", "/v2/apps/shop/web", "", {{"X-No", "1"}});
  }
  ask("GET", "/v2/apps/shop/web", "", {{"X-No", "1"}});
  EXPECT_THAT(of_all("did"), ElementsAre("DELETE /v2/apps/shop/web", "GET /v2/apps/shop/web"));
  EXPECT_THAT(of_all("who"), ElementsAre("ann", "ann"));
  EXPECT_EQ(lines[0]["why"].as_string(), "ann may not change /shop");
}

TEST_F(AuditTest, an_exec_has_a_begin_and_an_end) {
  real.on_lane([&] {
    Request request;
    request.method = "POST";
    request.target = "/api/v1";
    request.body = R"({"type":"LAUNCH_NESTED_CONTAINER_SESSION","command":"secret"})";
    call = client->stream({server->address().host, server->address().port}, std::move(request), {},
                          {[](const Response&) {}, [](ByteView) {}, [](const Status&) {}});
  });
  ASSERT_TRUE(real.eventually([&] { return lines.size() == 1; }));
  EXPECT_EQ(lines[0]["did"].as_string(), "POST /api/v1 LAUNCH_NESTED_CONTAINER_SESSION");
  real.on_lane([&] { stream->end(); });
  ASSERT_TRUE(real.eventually([&] { return lines.size() == 2; }));
  EXPECT_THAT(of_all("result"), ElementsAre("begun", "ended"));
}

TEST_F(AuditTest, what_a_full_disk_lost_is_told) {
  has_room = false;
  ask("DELETE", "/v2/apps/a");
  ask("DELETE", "/v2/apps/b");
  has_room = true;
  ask("DELETE", "/v2/apps/c");
  ASSERT_EQ(lines.size(), 2U);
  EXPECT_EQ(lines[0]["lost"].as_int(), 2);
  EXPECT_EQ(lines[1]["at"].as_string(), "/c");
}

TEST_F(AuditTest, a_busy_namespace_displaces_and_loses_only_its_own_entries) {
  Audit::Options options;
  options.write = [](const std::string&) { return true; };
  options.earlier = {R"({"did":"the grant","at":"/pay","result":"done"})"};
  options.earlier.resize(15'000, R"({"did":"x","at":"/shop/web","result":"done"})");
  std::unique_ptr<Audit> before;
  real.on_lane([&] {
    before = std::exchange(audit, std::make_unique<Audit>(real.lane(), options));
    router = std::make_unique<Router>(
        [](const Request&, const access::Need&) -> Result<access::Pass, Response> {
          return access::Pass::to_all();
        });
    audit->serve(*router);
    Action action{true, "CHANGE"};
    for (std::uint64_t left = 3 * limits::audit_lines.value; left-- > 0;) {
      action.place = left == 0 ? "/pay/api" : "/shop/web";
      audit->report_of(Request(), action)("done", "", "");
    }
  });
  EXPECT_THAT(ask("GET", "/synod/v1/audit?place=/pay"),
              testing::AllOf(testing::HasSubstr("the grant"), testing::HasSubstr("CHANGE")));
  EXPECT_LE((*json::parse(ask("GET", "/synod/v1/audit")))["lines"].items().size(), 11'000U);
  real.on_lane([&] { before.reset(); });
}

}  // namespace
}  // namespace synod::http
