#include "platform/http/guests.h"

#include <gtest/gtest.h>

namespace synod::http {
namespace {

using access::Need;
using access::Right;
using access::Where;

Guests all() {
  Guests guests;
  guests.credentials =
      [held = std::make_shared<const access::Credentials>(*access::Credentials::from(
           R"({"credentials":[{"principal":"p","secret":"s"}]})"))] { return held; };
  guests.readonly = guests.readwrite = guests.frameworks = guests.agents = true;
  guests.agents_path = "/synod/v1/agent";
  return guests;
}

TEST(Guests, each_part_of_a_server_asks_by_its_own_realm) {
  const struct {
    const char* method;
    const char* path;
    Need need;
    const char* realm;
  } cases[] = {
      {"GET", "/health", {Right::see, Where::open}, ""},
      {"GET", "/state", {Right::see, Where::behind}, "mesos-master-readonly"},
      {"GET", "/master/state", {Right::see, Where::behind}, "mesos-master-readonly"},
      {"GET", "/files/read", {Right::read, Where::root}, "mesos-master-readonly"},
      // Whatever it only reads, as in Mesos.
      {"POST", "/api/v1", {Right::see, Where::behind}, "mesos-master-readwrite"},
      {"GET", "/api/v1", {Right::see, Where::behind}, "mesos-master-readwrite"},
      {"POST", "/teardown", {Right::own, Where::root}, "mesos-master-readwrite"},
      {"DELETE", "/v2/apps/a", {Right::see, Where::behind}, "mesos-master-readwrite"},
      {"POST", "/api/v1/scheduler", {Right::take_part, Where::behind}, "mesos-master-scheduler"},
      {"POST", "/synod/v1/agent", {Right::take_part, Where::behind}, ""},
      {"POST", "/synod/v1/agent/secrets", {Right::take_part, Where::behind}, ""},
      {"POST", "/api/v1/executor", {Right::execute, Where::behind}, ""},
  };
  Guests none = all();
  none.readonly = none.readwrite = none.frameworks = none.agents = false;
  for (const auto& one : cases) {
    Request request;
    request.method = one.method;
    request.path = one.path;
    EXPECT_EQ(all().asks(request, one.need), one.realm) << one.method << " " << one.path;
    EXPECT_EQ(none.asks(request, one.need), "") << one.path;
    EXPECT_EQ(Guests().asks(request, one.need), "") << "there is no file";
  }
}

TEST(Guests, of_marathon_have_one_realm) {
  Guests guests = all();
  guests.realms = "Mesosphere";
  guests.is_one_realm = true;
  EXPECT_EQ(guests.asks(Request(), {Right::see, Where::root}), "Mesosphere");
  EXPECT_EQ(who_are_you("Mesosphere").headers.get("WWW-Authenticate"),
            "Basic realm=\"Mesosphere\"");
}

TEST(Guests, are_kept_from_endpoints_by_acls) {
  const auto acls = std::make_shared<const access::Acls>(*access::Acls::from(R"({
      "get_endpoints": [{"principals": {"values": ["p"]},
                         "paths": {"values": ["/metrics/snapshot"]}},
                        {"principals": {"type": "ANY"}, "paths": {"type": "NONE"}}],
      "view_flags": [{"principals": {"type": "NONE"}, "flags": {"type": "ANY"}}]})"));
  const auto may = [&acls](const char* name, const char* path) {
    Request request;
    request.path = path;
    return !refuse_by_acls(access::Pass::to_all({.name = name}).behind(acls), request);
  };
  EXPECT_TRUE(may("p", "/metrics/snapshot") && may("p", "/master/metrics/snapshot"));
  EXPECT_FALSE(may("", "/metrics/snapshot") || may("p", "/containers") || may("p", "/flags"));
  EXPECT_TRUE(may("", "/state"));
}

TEST(Guests, are_named_by_a_right_secret_alone) {
  const auto shown = [](const char* authorization) {
    Request request;
    request.headers.set("Authorization", authorization);
    return request;
  };
  EXPECT_EQ(all().name_in(shown("Basic cDpz")), "p");
  EXPECT_EQ(all().name_in(shown("Basic cDpx")), "");
  EXPECT_EQ(all().name_in(Request()), "");
  EXPECT_EQ(Guests().name_in(shown("Basic cDpz")), "") << "there is no file";
}

}  // namespace
}  // namespace synod::http
