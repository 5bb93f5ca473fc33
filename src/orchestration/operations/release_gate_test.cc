#include "orchestration/operations/release_gate.h"

#include <gtest/gtest.h>

#include "orchestration/operations/gated_features.h"
#include "platform/http/server.h"
#include "test/real/real.h"

namespace synod::operations {
namespace {

// The release that the request needs: 5, 6 or 7 for 0.5.0 to 0.7.0.
int needed_release(const char* path, const char* body) {
  http::Request request;
  request.path = path;
  request.body = body;
  EXPECT_EQ(why_wait_for_release(request, {}), "");
  const auto waits = [&request](const char* lowest) {
    return !why_wait_for_release(request, {lowest, "h2"}).empty();
  };
  EXPECT_EQ(uses_gated_feature(request), waits("0.5.0"));
  return waits("0.6.0") ? 7 : waits("0.5.0") ? 6 : 5;
}

TEST(ReleaseGate, a_feature_waits_for_the_release_that_brought_it) {
  const std::tuple<int, const char*, const char*> requests[] = {
      {7, "/v2/groups", R"({"apps":[{"minAvailable":2}]})"},
      {7, "/synod/v1/apply/apps", R"([{"primaryCheck":{"port":8008}}])"},
      {7, "/v2/apps/a", R"({"unreachableStrategy":{"replaceLostAfterSeconds":300}})"},
      {7, "/v1/jobs", R"({"run":{"restart":{"requeueOnEviction":true}}})"},
      {7, "/v1/jobs", R"({"run":{"stopAfterSeconds":15}})"},
      {7, "/v1/jobs/j/schedules", R"({"cron":"0 0 13 * |FRI"})"},
      {7, "/synod/v1/apply/jobs", R"({"schedules":[{"cron":"0 0 13 * +FRI"}]})"},
      {7, "/v2/apps", R"({"container":{"docker":{"parameters":[
         {"key":"mount","value":"type=volume,target=/d,\"volume-opt=type=nfs\""}]}}})"},
      {7, "/synod/v1/apply/routes", "{}"},
      {7, "/synod/v1/backups", "{}"},
      {7, "/synod/v1/ingress", "{}"},
      {7, "/synod/v1/tls", R"({"add_name":"lb"})"},
      {7, "/synod/v1/nodes", R"({"preference":{"host":"h"}})"},
      {7, "/synod/v1/drains", R"({"deadline_ms":1000})"},
      {6, "/v2/apps", R"({"priority":0})"},
      {6, "/v2/apps", R"({"rebalance":false})"},
      {6, "/synod/v1/rebalance", R"({"automatic":true})"},
      {6, "/v2/apps", R"({"container":{"docker":{"parameters":[{"key":"internal"}]}}})"},
      {6, "/v2/apps", R"({"labels":{"discovery.isolated":"true"}})"},
      {5, "/v2/apps", R"({"minAvailable":0,"priority":50,"rebalance":true})"},
      {5, "/v2/apps", R"({"labels":{"minAvailable":"2"},"env":{"cron":"a|b"}})"},
      {5, "/v2/apps", R"({"unreachableStrategy":{"stopAfterSeconds":15}})"},
      {5, "/v2/apps", R"({"container":{"docker":{"parameters":[
         {"key":"mount","value":"type=volume,source=d,target=/d"}]}}})"},
      {5, "/v1/jobs/j/schedules", R"({"cron":"0 0 13 * FRI"})"},
      {5, "/synod/v1/applies", R"({"minAvailable":2})"},
      {5, "/synod/v1/drains", R"({"now":true})"},
      {5, "/synod/v1/nodes", R"({"size":5})"}};
  for (const auto& [release, path, body] : requests) {
    EXPECT_EQ(needed_release(path, body), release) << path << " " << body;
  }
  EXPECT_TRUE(is_earlier_release("0.9.0", "0.10.0-dev"));
}

TEST(ReleaseGate, a_leading_master_of_an_earlier_release_counts_and_mesos_does_not) {
  test::Real real;
  std::unique_ptr<http::Server> master;
  std::unique_ptr<ReleaseWatch> watch;
  std::set<std::string> routes = {"/synod/v1/me"};
  real.on_lane([&] {
    master = std::make_unique<http::Server>(
        real.lane(), real.machine().network(), http::ServerOptions{},
        [&](const http::Request& request, http::Responder responder) {
          responder.respond(http::json_response(routes.contains(request.path) ? 200 : 404, "{}"));
        });
    ASSERT_TRUE(master->listen({"127.0.0.1", 0}).ok());
    watch = std::make_unique<ReleaseWatch>(real.lane(), real.machine().network(), ports::Tls());
    watch->start({[](const char*, const FeatureKnown& known) { known(true); },
                  [&] {
                    return ports::HostPort{"127.0.0.1", master->address().port};
                  },
                  nullptr});
  });
  EXPECT_TRUE(real.eventually([&] { return watch->lowest().release == "0.5.0"; }));
  real.on_lane([&] { routes.insert("/synod/v1/nodes"); });
  EXPECT_TRUE(real.eventually([&] { return watch->lowest().release == "0.6.0"; }));
  real.on_lane([&] { routes.clear(); });
  EXPECT_TRUE(real.eventually([&] { return watch->lowest().outdated.empty(); }));
  real.on_lane([&] {
    watch.reset();
    master.reset();
  });
}

TEST(ReleaseGate, servers_of_0_7_0_hold_back_only_later_features) {
  test::Real real;
  std::unique_ptr<http::Server> master;
  std::unique_ptr<ReleaseWatch> watch;
  std::string of_master = "0.7.0";
  std::string of_scheduler = gated_release;
  real.on_lane([&] {
    master = std::make_unique<http::Server>(
        real.lane(), real.machine().network(), http::ServerOptions{},
        [&](const http::Request&, http::Responder responder) {
          responder.respond(
              http::json_response(200, R"({"outdated":"","release":")" + of_master + "\"}"));
        });
    ASSERT_TRUE(master->listen({"127.0.0.1", 0}).ok());
    watch = std::make_unique<ReleaseWatch>(real.lane(), real.machine().network(), ports::Tls());
    watch->start({[&](const char* release, const FeatureKnown& known) {
                    known(!is_earlier_release(of_scheduler, release));
                  },
                  [&] {
                    return ports::HostPort{"127.0.0.1", master->address().port};
                  },
                  nullptr});
  });
  const auto waits_for = [&](const char* who) {
    return real.eventually([&] {
      return watch->lowest().release == "0.7.0" && watch->lowest().outdated.starts_with(who);
    });
  };
  EXPECT_TRUE(waits_for("the leading master"));
  real.on_lane([&] { std::swap(of_master, of_scheduler); });
  EXPECT_TRUE(waits_for("an app scheduler"));
  real.on_lane([&] {
    watch.reset();
    master.reset();
  });
}

}  // namespace
}  // namespace synod::operations
