#include "network/names/core/exposure.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "network/names/core/networks.h"

namespace synod::names::core {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

Exposure exposed_by(Labels labels, const std::string& second_port = "admin") {
  return exposure_of({"web", {{"http", 80, "tcp"}, {second_port, 81, "tcp"}}, std::move(labels)});
}

// Of an app with a.org at its first port and b.org at its second: the hosts that are served.
std::string served_with(const std::string& label, const std::string& value) {
  std::string hosts;
  const Exposure exposure =
      exposed_by({{"HAPROXY_0_VHOST", "a.org"}, {"HAPROXY_1_VHOST", "b.org"}, {label, value}});
  for (const Route& route : exposure.routes) {
    hosts += route.is_blocked ? "" : route.host.substr(0, 1);
  }
  if (hosts != "ab") {
    EXPECT_THAT(exposure.warnings, ElementsAre(HasSubstr(label)));
  }
  return hosts;
}

TEST(Exposure, labels_of_marathon_lb_make_routes) {
  const Exposure exposure = exposed_by({{"HAPROXY_GROUP", "external"},
                                        {"HAPROXY_0_VHOST", "a.org,B.org"},
                                        {"HAPROXY_1_VHOST", "c.org"},
                                        {"HAPROXY_1_GROUP", "internal,external"},
                                        {"HAPROXY_1_PATH", "-i /x /y/"},
                                        {"HAPROXY_1_REDIRECT_TO_HTTPS", "True"}});
  const std::vector<std::string> both{"internal", "external"};
  EXPECT_THAT(exposure.routes,
              ElementsAre(Route{"a.org", "/", "web", 0, false, false, {"external"}},
                          Route{"b.org", "/", "web", 0, false, false, {"external"}},
                          Route{"c.org", "/x", "web", 1, true, false, both},
                          Route{"c.org", "/y", "web", 1, true, false, both}));
  EXPECT_THAT(exposure.warnings, IsEmpty());
}

TEST(Exposure, a_label_that_may_restrict_access_closes_its_port_and_is_named) {
  for (const char* option :
       {"AUTH", "BACKEND_NETWORK_ALLOWED_ACL", "HTTP_BACKEND_NETWORK_ALLOWED_ACL", "BACKEND_HEAD",
        "BACKEND_HTTP_OPTIONS", "HTTP_FRONTEND_ACL", "FRONTEND_HEAD", "BIND_ADDR", "BIND_OPTIONS",
        "HTTP_BACKEND_PROXYPASS_PATH", "MODE", "ENABLED", "OF_A_LATER_RELEASE"}) {
    EXPECT_EQ(served_with(std::string("HAPROXY_0_") + option, "x"), "b") << option;
  }
  for (const char* label :
       {"HAPROXY_AUTH", "HAPROXY_", "HAPROXY_7", "traefik.frontend.auth.basic.users",
        "traefik.frontend.whiteList.sourceRange", "traefik.http.routers.web.middlewares",
        "nginx.ingress.kubernetes.io/auth-url", "urlprefix-/ allow=ip:10.0.0.0/8", "ingress.auth",
        "ingress.port", "ingress.https"}) {
    EXPECT_EQ(served_with(label, "x"), "") << label;
  }
  EXPECT_TRUE(exposed_by({{"ingress", "a.org"}, {"HAPROXY_0_AUTH", "x"}}).routes.at(0).is_blocked);
}

TEST(Exposure, other_labels_close_nothing) {
  for (const char* label : {"HAPROXY_0_STICKY", "HAPROXY_0_BALANCE", "HAPROXY_DEPLOYMENT_GROUP",
                            "HAPROXY_0_BACKEND_HTTP_HEALTHCHECK_OPTIONS", "HAPROXY_2_AUTH",
                            "traefik.http.routers.auth.rule", "author"}) {
    EXPECT_EQ(served_with(label, "x"), "ab") << label;
  }
  EXPECT_EQ(served_with("HAPROXY_0_ENABLED", "yes"), "ab");
  EXPECT_EQ(served_with("HAPROXY_0_MODE", "http"), "ab");
  EXPECT_THAT(exposed_by({{"HAPROXY_0_AUTH", "x"}}).warnings, IsEmpty());
}

TEST(Exposure, habits_from_other_systems_are_pointed_out) {
  const Exposure url = exposed_by({{"ingress", "https://a.org"}});
  EXPECT_THAT(url.routes, IsEmpty());
  EXPECT_THAT(url.warnings, ElementsAre(HasSubstr("no scheme")));
  EXPECT_THAT(exposed_by({{"ingress", "a.org/api/*"}}).warnings,
              ElementsAre(HasSubstr("taken literally")));
  EXPECT_THAT(exposed_by({{"discovery.callers", "cart.shop.synod"}}).warnings.at(0),
              HasSubstr("takes paths"));
}

TEST(Exposure, a_list_of_callers_comes_with_what_it_does_not_cover) {
  EXPECT_THAT(exposed_by({{"discovery.callers", "/a"}}).warnings,
              ElementsAre(HasSubstr("NOT enforced")));
  EXPECT_THAT(exposed_by({{"discovery.callers", "/a"}}, "behind").warnings,
              ElementsAre(HasSubstr("only at the first port")));
  Labels labels{{"discovery.callers", "/a"}, {"ingress", "a.org"}};
  EXPECT_TRUE(exposed_by(labels).routes.at(0).is_blocked);
  labels["ingress.port"] = "admin";
  EXPECT_FALSE(exposed_by(labels).routes.at(0).is_blocked);
}

TEST(Exposure, a_route_to_a_port_with_mtls_is_warned_of) {
  EXPECT_THAT(exposed_by({{"discovery.tls", "true"}}).warnings, IsEmpty());
  EXPECT_THAT(exposed_by({{"discovery.tls", "true"}, {"ingress", "a.org"}}).warnings,
              ElementsAre(HasSubstr("speaks plaintext")));
}

TEST(Exposure, labels_of_ours_without_an_effect_are_named) {
  for (const auto& [label, value] : Labels{{"discovery", "false"},
                                           {"discovery.tls", "yes"},
                                           {"discovery.caller", "/a"},
                                           {"discovery.balance", "packet"},
                                           {"ingress", "*example.com"}}) {
    EXPECT_THAT(exposed_by({{label, value}}).warnings, ElementsAre(HasSubstr(label)));
  }
}

}  // namespace
}  // namespace synod::names::core
