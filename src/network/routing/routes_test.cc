#include "network/routing/routes.h"

#include <gtest/gtest.h>

#include "network/names/core/route_labels.h"
#include "network/routing/http_route.h"
#include "platform/yaml/yaml.h"

namespace synod::routing {
namespace {

names::core::App app(const std::string& name, std::map<std::string, std::string> labels) {
  names::core::App made;
  made.name = name;
  made.ports = {{"http", 80, "tcp"}, {"admin", 81, "tcp"}};
  made.labels = std::move(labels);
  return made;
}

// "shop/web:0", or "-".
std::string found(const Routes& routes, const std::string& host, const std::string& target) {
  const Route* route = routes.find(host, {target});
  return route == nullptr ? "-" : route->app + ":" + std::to_string(route->port);
}

bool admits_outsider(const std::string& rules, const std::string& target,
                     const char* client = "192.0.2.1") {
  const auto items = cli::parse_yaml(
      "[{number: 1, route: {apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, "
      "metadata: {name: a}, spec: {parentRefs: [{name: external}], hostnames: [a.example.com], "
      "rules: [" +
      rules + "]}}}]");
  Routes routes;
  routes.put(app(std::string(route_row_prefix) + "default/a",
                 {{names::core::routes_label, json::to_string(items->front())}}));
  return routes.admits("a.example.com", {target}, client);
}

TEST(Routes, ARuleThatOnlyRestrictsLiftsNoOtherList) {
  EXPECT_FALSE(
      admits_outsider("{allowFrom: [10.0.0.0/8], backendRefs: [{name: a, port: 80}]}, "
                      "{matches: [{path: {value: /x}}], allowFrom: [0.0.0.0/0]}",
                      "/x"));
}

TEST(Routes, AnAllowListCoversOtherSpellings) {
  const std::string rules =
      "{matches: [{path: {type: Exact, value: /stats/}}, {path: {value: /caf%C3%A9}}, "
      "{path: {value: /admin}}], allowFrom: [10.0.0.0/8]}, {name: open}";
  for (const char* target : {"/stats/", "//stats/", "/stats//", "/caf\xc3\xa9/x", "//ADMIN;a/x"}) {
    EXPECT_FALSE(admits_outsider(rules, target)) << target;
  }
  EXPECT_TRUE(admits_outsider(rules, "/stats/x"));
}

TEST(Routes, AnOpenPathIsAnExceptionToABroaderAllowList) {
  const std::string rules =
      "{matches: [{path: {type: Exact, value: /ping/}}, {path: {value: /Hooks}}]}, "
      "{allowFrom: [10.0.0.0/8]}";
  EXPECT_TRUE(admits_outsider(rules, "/ping/"));
  EXPECT_TRUE(admits_outsider(rules, "/Hooks/a"));
  EXPECT_FALSE(admits_outsider(rules, "/hooks/a"));
}

TEST(Routes, AnAllowListTakesBothFamilies) {
  const std::string rules = "{allowFrom: ['2001:db8:8000::/33', '::1', 10.0.0.0/8]}";
  for (const char* client : {"2001:db8:ffff::7", "::1", "10.1.2.3", "::ffff:10.1.2.3"}) {
    EXPECT_TRUE(admits_outsider(rules, "/", client)) << client;
  }
  for (const char* client : {"2001:db8:7fff::7", "::2", "a00::", "32.1.13.184", "unknown", ""}) {
    EXPECT_FALSE(admits_outsider(rules, "/", client)) << client;
  }
}

TEST(Routes, ThoseBeyondTheLimitAreServedButTakeNoHostOfOthers) {
  std::string hosts;
  for (int i = 0; i < 20'002; ++i) {
    hosts += "h" + std::to_string(i) + ".example.com,";
  }
  Routes routes;
  routes.put(app("pay/web", {{"ingress", "*.pay.test/only"}}));
  routes.put(app("a/web", {{"ingress", hosts + "www.pay.test,*.a.test/api"},
                           {"HAPROXY_1_VHOST", "b.test"},
                           {"HAPROXY_1_PATH", "/x,/y"},
                           {"HAPROXY_1_AUTH", "user:secret"}}));
  EXPECT_EQ(found(routes, "h20000.example.com", "/"), "a/web:0");
  EXPECT_EQ(found(routes, "www.a.test", "/api/1"), "a/web:0");
  EXPECT_EQ(found(routes, "www.a.test", "/apis"), "-");
  EXPECT_EQ(found(routes, "www.pay.test", "/"), "-");
  ASSERT_EQ(found(routes, "b.test", "/y?z"), "a/web:1");
  EXPECT_TRUE(routes.find("b.test", {"/y"})->is_blocked);
  routes.remove("a/web");
  EXPECT_EQ(found(routes, "b.test", "/y"), "-");
}

TEST(Routes, TheLongestPathAndTheExactHostWin) {
  Routes routes;
  routes.put(app("web", {{"ingress", "Shop.example.com, www.example.com/"}}));
  routes.put(app("api", {{"ingress", "shop.example.com/api/"}}));
  routes.put(app("old", {{"ingress", "shop.example.com/api/v1"}, {"ingress.port", "admin"}}));
  routes.put(app("any", {{"ingress", "*.example.com"}}));
  const struct {
    const char* host;
    const char* target;
    const char* app;
  } cases[] = {
      {"shop.example.com", "/", "web:0"},
      {"SHOP.example.com.:8080", "/x?y=/api", "web:0"},
      {"www.example.com", "/api", "web:0"},
      {"shop.example.com", "/api", "api:0"},
      {"shop.example.com", "/api?x", "api:0"},
      {"shop.example.com", "/apis", "web:0"},
      {"shop.example.com", "/api/v1/x", "old:1"},
      {"else.example.com", "/", "any:0"},
      {"a.b.example.com", "/", "any:0"},
      {"example.com", "/", "-"},
      {"", "/", "-"},
      {"[::1]:80", "/", "-"},
  };
  for (const auto& one : cases) {
    EXPECT_EQ(found(routes, one.host, one.target), one.app) << one.host << one.target;
  }
  routes.put(app("rest", {{"ingress", "*"}}));
  EXPECT_EQ(found(routes, "example.com", "/"), "rest:0");
  routes.put(app("api", {}));
  EXPECT_EQ(found(routes, "shop.example.com", "/api"), "web:0");
  routes.remove("web");
  EXPECT_EQ(found(routes, "shop.example.com", "/api"), "any:0");
}

TEST(Routes, AnIngressServesItsOwnGroups) {
  const auto internal = app("in", {{"HAPROXY_0_VHOST", "a.org"}, {"HAPROXY_GROUP", "internal"}});
  for (const auto& [group, serves] :
       {std::pair{"external", "-"}, {"internal", "in:0"}, {"*", "in:0"}}) {
    Routes routes({group});
    routes.put(internal);
    routes.put(app("plain", {{"HAPROXY_0_VHOST", "b.org"}}));
    EXPECT_EQ(found(routes, "a.org", "/"), serves);
    EXPECT_EQ(found(routes, "b.org", "/"), "plain:0");
  }
}

TEST(Routes, OtherPathsOfAHostDoNotGoToAnotherNamespace) {
  Routes routes;
  routes.put(app("shop/api", {{"ingress", "shop.example.com/api"}}));
  routes.put(app("evil/all", {{"ingress", "*,*.example.com"}}));
  EXPECT_EQ(found(routes, "shop.example.com", "/login"), "-");
  routes.put(app("shop/all", {{"ingress", "*.com"}}));
  EXPECT_EQ(found(routes, "shop.example.com", "/login"), "shop/all:0");
}

TEST(Routes, AnAssignedHostGoesToItsOwnerAlone) {
  Routes routes;
  routes.put(app("evil/web", {{"ingress", "a.org,a.org/login,*"}}));
  routes.put(app("shop/web", {{"ingress", "a.org"}}));
  routes.put(names::core::row_of_owners({{"a.org", "shop"}, {"b.org", "shop"}}));
  EXPECT_EQ(found(routes, "a.org", "/login"), "shop/web:0");
  EXPECT_EQ(found(routes, "b.org", "/"), "-");
  routes.remove(names::core::host_owners_row);
  EXPECT_EQ(found(routes, "a.org", "/"), "evil/web:0");
}

TEST(Routes, ManyAppsLoadAndGo) {
  constexpr int count = 30'000;
  Routes routes;
  for (int i = 0; i < count; ++i) {
    routes.put(app(std::to_string(i), {{"ingress", std::to_string(i) + ".org"}}));
  }
  routes.remove("7");
  EXPECT_EQ(found(routes, "7.org", "/"), "-");
  EXPECT_EQ(found(routes, "8.org", "/"), "8:0");
}

names::core::App route_row(int number, const std::string& hosts, const std::string& path) {
  const std::string name = "r" + std::to_string(number);
  const auto route = json::parse(
      R"({"apiVersion": "gateway.networking.k8s.io/v1", "kind": "HTTPRoute", "metadata": {)"
      R"("namespace": "shop", "name": ")" +
      name + R"("}, "spec": {"hostnames": )" + hosts +
      R"(, "parentRefs": [{"name": "external"}], "rules": [{"matches": [{"path": {"value": ")" +
      path + R"("}}]}]}})");
  return app(
      std::string(route_row_prefix) + "shop/" + name,
      {{names::core::routes_label, "[" + json::to_string(table_item(*route, number)) + "]"}});
}

TEST(Routes, HostsShareTheEntriesOfARouteAndKeepThePrecedence) {
  Routes routes;
  routes.put(route_row(3, R"(["a.test", "b.test"])", "/api/v2"));
  routes.put(route_row(2, R"(["a.test", "b.test"])", "/api"));
  routes.put(route_row(1, R"(["b.test", "c.test"])", "/api"));
  EXPECT_EQ(routes.find("a.test", {"/api/v2"}), routes.find("b.test", {"/api/v2"}));
  EXPECT_EQ(found(routes, "b.test", "/api/v2"), "shop/r3:0");
  EXPECT_EQ(found(routes, "b.test", "/api"), "shop/r1:0");
  EXPECT_EQ(found(routes, "a.test", "/api"), "shop/r2:0");
  routes.remove("@_route/shop/r1");
  EXPECT_EQ(found(routes, "b.test", "/api"), "shop/r2:0");
  EXPECT_EQ(found(routes, "c.test", "/api"), "-");
}

}  // namespace
}  // namespace synod::routing
