#include "network/names/core/host_claims.h"

#include <gtest/gtest.h>

namespace synod::names::core {
namespace {

Route route_for(const std::string& app, const std::string& label) {
  return exposure_of({app, {{"", 80, "tcp"}}, {{"ingress", label}}}).routes.at(0);
}

struct HostClaimsTest : testing::Test {
  void add(const std::string& app, const std::string& label, bool is_leaving = false) {
    claims.add(route_for(app, label), is_leaving);
  }
  // The app that is in the way, or "".
  std::string rival(const std::string& app, const std::string& label, bool is_admin = false) const {
    const Route* route =
        claims.conflict(route_for(app, label), [is_admin](const std::string&) { return is_admin; });
    return route == nullptr ? "" : route->app;
  }

  HostOwners owners;
  HostClaims claims{owners};
};

TEST_F(HostClaimsTest, the_first_namespace_keeps_a_host_however_it_is_written) {
  add("shop/api", "shop.example.com/api");
  for (const char* label :
       {"shop.example.com/api", "SHOP.example.com.:443/api/", "shop.example.com",
        "shop.example.com/api/login", "shop.example.com/x", "*.example.com", "*.com"}) {
    EXPECT_EQ(rival("evil/web", label), "shop/api") << label;
    EXPECT_EQ(rival("shop", label), "shop/api") << label;
    EXPECT_EQ(rival("shop/team/web", label), "") << label;
  }
  for (const char* label : {"pay.example.com", "*.shop.example.com", "*.ample.com", "*"}) {
    EXPECT_EQ(rival("pay/web", label), "") << label;
  }
}

TEST_F(HostClaimsTest, a_wildcard_keeps_the_names_below_it_and_the_default_keeps_none) {
  add("shop/web", "*.example.com");
  add("ops/default", "*");
  EXPECT_EQ(rival("evil/web", "login.example.com"), "shop/web");
  EXPECT_EQ(rival("evil/web", "*.a.example.com"), "shop/web");
  EXPECT_EQ(rival("evil/web", "*/x"), "ops/default");
  EXPECT_EQ(rival("pay/web", "example.org"), "");
}

TEST_F(HostClaimsTest, who_may_change_both_apps_may_share_a_host_but_not_a_path) {
  add("shop/web", "a.org");
  EXPECT_EQ(rival("pay/api", "a.org/pay", true), "");
  EXPECT_EQ(rival("pay/api", "a.org", true), "shop/web");
  add("pay/api", "a.org/pay");
  EXPECT_EQ(rival("pay/new", "a.org/pay/new"), "");
  EXPECT_EQ(rival("pay/new", "a.org/login"), "shop/web");
  EXPECT_EQ(rival("shop/new", "a.org/cart"), "");
  EXPECT_EQ(rival("shop/new", "a.org/pay/x"), "pay/api");
}

TEST_F(HostClaimsTest, apps_at_the_top_share_a_host_only_with_those_who_may_change_them) {
  add("blue", "a.org");
  EXPECT_EQ(rival("green", "a.org"), "blue");
  EXPECT_EQ(rival("green", "a.org", true), "");
}

TEST_F(HostClaimsTest, one_change_may_move_a_host) {
  add("shop/web", "a.org", true);
  EXPECT_EQ(rival("pay/web", "a.org"), "");
}

TEST_F(HostClaimsTest, an_assignment_overrides_who_came_first) {
  owners = {{"*.example.com", "shop"}, {"pay.example.com", "pay"}};
  add("evil/web", "shop.example.com");
  add("shop/web", "*.example.com");
  EXPECT_EQ(rival("shop/new", "shop.example.com"), "");
  EXPECT_EQ(rival("pay/web", "pay.example.com"), "");
  EXPECT_FALSE(may_serve(owners, "shop.example.com", "evil/web"));
  EXPECT_FALSE(may_serve(owners, "shop.example.com", "shopping/web"));
  EXPECT_FALSE(may_serve(owners, "pay.example.com", "shop/web"));
  EXPECT_TRUE(may_serve(owners, "example.com", "evil/web"));
  EXPECT_EQ(owners_of_row(row_of_owners(owners)), owners);
}

}  // namespace
}  // namespace synod::names::core
