#include "orchestration/operations/release_gate.h"

#include <gtest/gtest.h>

#include "orchestration/operations/gated_features.h"
#include "platform/http/server.h"
#include "test/real/real.h"

namespace synod::operations {
namespace {

constexpr GatedFeature sample_features[] = {
    {{"a field", gated_release}, "", "run.added"},
    {{"a value", gated_release},
     "",
     "mode",
     [](const json::Value& mode) { return mode.as_string() == "new"; }},
    {{"a field of a route", gated_release}, "/synod/v1/old", "extra"},
    {{"a route", gated_release}, "/synod/v1/new", ""}};

TEST(ReleaseGate, a_request_shows_the_feature_that_it_uses) {
  const std::tuple<std::string_view, const char*, const char*> requests[] = {
      {"a field", "/v1/jobs", R"({"run":{"added":15}})"},
      {"a field", "/synod/v1/apply/jobs", R"([{"run":{"added":true}}])"},
      {"a value", "/v2/groups", R"({"apps":[{"mode":"new"}]})"},
      {"a field of a route", "/synod/v1/old", R"({"extra":"x"})"},
      {"a route", "/synod/v1/new", "{}"},
      {"", "/v1/jobs", R"({"run":{"added":0},"added":1,"mode":"old","extra":"x"})"},
      {"", "/v2/apps", R"({"labels":{"mode":"new"},"env":{"mode":"new"}})"},
      {"", "/synod/v1/applies", R"({"mode":"new"})"},
      {"", "/synod/v1/old", R"({"mode":"new"})"},
      {"", "/synod/v1/new", ""}};
  for (const auto& [name, path, body] : requests) {
    http::Request request;
    request.path = path;
    request.body = body;
    const auto missing = feature_missing_in(previous_release, request, sample_features);
    EXPECT_EQ(missing.value_or(UsedFeature()).name, name) << path << " " << body;
    EXPECT_FALSE(feature_missing_in(gated_release, request, sample_features)) << path;
  }
  EXPECT_TRUE(is_earlier_release("0.9.0", "0.10.0-dev"));
}

TEST(ReleaseGate, masters_and_schedulers_of_the_previous_release_count_and_mesos_does_not) {
  test::Real real;
  std::unique_ptr<http::Server> master;
  std::unique_ptr<ReleaseWatch> watch;
  std::string of_master = previous_release;
  int status = 200;
  std::string of_scheduler = gated_release;
  real.on_lane([&] {
    master = std::make_unique<http::Server>(
        real.lane(), real.machine().network(), http::ServerOptions{},
        [&](const http::Request&, http::Responder responder) {
          responder.respond(
              http::json_response(status, R"({"outdated":"","release":")" + of_master + "\"}"));
        });
    ASSERT_TRUE(master->listen({"127.0.0.1", 0}));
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
      return watch->lowest().release == previous_release &&
             watch->lowest().outdated.starts_with(who);
    });
  };
  EXPECT_TRUE(waits_for("the leading master"));
  real.on_lane([&] { std::swap(of_master, of_scheduler); });
  EXPECT_TRUE(waits_for("an app scheduler"));
  real.on_lane([&] {
    std::swap(of_master, of_scheduler);
    status = 404;
  });
  EXPECT_TRUE(real.eventually([&] { return watch->lowest().outdated.empty(); }));
  real.on_lane([&] {
    watch.reset();
    master.reset();
  });
}

}  // namespace
}  // namespace synod::operations
