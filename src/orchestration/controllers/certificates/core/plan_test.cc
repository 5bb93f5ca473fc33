#include "orchestration/controllers/certificates/core/plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "platform/base/prng.h"

namespace synod::certificates {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr std::int64_t day_ms = 86'400'000;

WallTime day(std::int64_t number) { return {(1000 + number) * day_ms}; }

View with_issuer() {
  View view;
  view.now = day(0);
  view.issuer = {"/ingress-acme/new/", "1", {}};
  view.routed["shop.test"] = {"shop/web"};
  return view;
}

TEST(CertificatePlan, a_team_presents_only_for_hosts_that_it_routes) {
  View view = with_issuer();
  view.issuer.reset();
  view.routed = {{"a.shop.test", {"shop/web"}}, {"*.shop.test", {"sho/web"}}, {"*", {"evil/all"}}};
  view.owners["b.shop.test"] = "shop";
  const Certificate all{{"a.shop.test", "b.shop.test", "c.shop.test", "x.test"}, day(-1), day(90)};
  view.certificates = {{"/sho/ingress-tls/x", all}, {"/evil/ingress-tls/x", all}};
  const Plan plan = plan_of(view);
  ASSERT_EQ(plan.hosts.size(), 1U);
  EXPECT_EQ(plan.hosts.at("c.shop.test").secret, "/sho/ingress-tls/x");
  EXPECT_THAT(plan.unused, ElementsAre("/evil/ingress-tls/x"));
}

TEST(CertificatePlan, only_hosts_that_a_ca_can_validate_are_ordered) {
  View view = with_issuer();
  for (const char* host : {"*", "*.shop.test", "10.0.0.1", "[::1]", "localhost", "web.synod"}) {
    view.routed[host] = {"shop/web"};
  }
  EXPECT_THAT(plan_of(view).to_order, ElementsAre("shop.test"));
  view.issuer->zones = {"op.test"};
  EXPECT_THAT(plan_of(view).to_order, IsEmpty());
}

TEST(CertificatePlan, acme_takes_over_when_a_users_certificate_expires) {
  View view = with_issuer();
  view.certificates["/shop/ingress-tls/own"] = {{"shop.test"}, day(-1), day(29)};
  EXPECT_THAT(plan_of(view).to_order, IsEmpty());
  view.now = day(20);
  EXPECT_THAT(plan_of(view).to_order, ElementsAre("shop.test"));
  view.certificates["/ingress-acme/new/shop.test"] = {{"shop.test"}, day(20), day(110)};
  EXPECT_EQ(plan_of(view).hosts.at("shop.test").secret, "/shop/ingress-tls/own");
  EXPECT_EQ(plan_of(view).hosts.at("shop.test").problem, "");
  view.now = day(29);
  EXPECT_EQ(plan_of(view).hosts.at("shop.test").secret, "/ingress-acme/new/shop.test");
  view.issuer.reset();
  view.now = day(100);
  EXPECT_THAT(plan_of(view).hosts.at("shop.test").problem, HasSubstr("expires"));
}

TEST(CertificatePlan, a_routed_host_is_down_from_the_expiry_of_its_certificate) {
  for (const char* secret : {"/ingress-tls/own", "/ingress-acme/new/shop.test"}) {
    View view = with_issuer();
    view.certificates[secret] = {{"shop.test", "unrouted.test"}, day(-1), day(29)};
    view.now = {day(29).millis - 1};
    EXPECT_FALSE(plan_of(view).hosts.at("shop.test").is_expired);
    EXPECT_EQ(plan_of(view).until, day(29));
    view.now = day(29);
    for (const auto& [host, state] : plan_of(view).hosts) {
      EXPECT_EQ(state.is_expired, host == "shop.test") << secret << " " << host;
    }
  }
}

TEST(CertificatePlan, a_full_folder_makes_room_before_it_orders) {
  View view = with_issuer();
  for (int i = 0; i < 997; ++i) {
    const std::string host = std::to_string(i) + ".test";
    view.certificates["/ingress-acme/new/" + host] = {{host}, day(-1), day(90)};
    view.routed[host] = {"shop/web"};
  }
  view.routed.erase("7.test");
  const Plan plan = plan_of(view);
  EXPECT_THAT(plan.to_order, IsEmpty());
  EXPECT_THAT(plan.hosts.at("shop.test").problem, HasSubstr("no certificate is ordered"));
  EXPECT_THAT(plan.to_delete, ElementsAre("/ingress-acme/new/7.test"));
}

// Time moves only as far as the plan allows, so that a wrong `until` shows too.
TEST(CertificatePlan, failing_hosts_stay_within_rate_limits_and_others_never_expire) {
  for (std::uint64_t seed = 0; seed < 5; ++seed) {
    Prng prng(seed);
    View view = with_issuer();
    for (int i = 0; i < 6; ++i) {
      view.routed["bad" + std::to_string(i) + ".test"] = {"shop/web"};
    }
    std::map<std::string, std::vector<WallTime>> attempts;
    while (view.now.millis < day(0).millis + day_ms / 4) {
      const Plan plan = plan_of(view);
      ASSERT_LE(plan.to_order.size(), orders_at_once_max);
      for (const std::string& host : plan.to_forget) {
        view.orders.erase(host);
      }
      for (const std::string& host : plan.to_order) {
        view.orders[host] = next_attempt(view, host);
        std::vector<WallTime>& times = attempts[host];
        times.push_back(view.now);
        ASSERT_TRUE(times.size() < 6 || view.now.millis - times.end()[-6].millis > day_ms / 24);
        if (host == "shop.test") {
          view.certificates["/ingress-acme/new/" + host] = {
              {host}, view.now, {view.now.millis + prng.between(day_ms / 24, day_ms / 12)}};
        }
      }
      if (plan.to_order.empty()) {
        view.now = plan.until;
        ASSERT_LT(view.now, view.certificates.at("/ingress-acme/new/shop.test").expires);
      }
    }
    EXPECT_GE(attempts["bad5.test"].size(), 9U);
    EXPECT_LE(attempts["shop.test"].size(), 10U);
  }
}

TEST(CertificatePlan, a_guest_on_a_host_neither_replaces_nor_prevents_its_certificate) {
  View view = with_issuer();
  view.routed["shop.test"].insert("blog/web");
  view.roots["shop.test"] = {"shop/web"};
  for (const char* secret :
       {"/blog/ingress-tls/x", "/ingress-acme/new/shop.test", "/shop/ingress-tls/x"}) {
    view.certificates[secret] = {{"shop.test"}, day(-1), day(90)};
    const HostState state = plan_of(view).hosts.at("shop.test");
    EXPECT_EQ(state.secret, secret);
    EXPECT_EQ(state.is_due, view.certificates.size() == 1);
  }
  view.now = day(100);
  view.certificates["/blog/ingress-tls/x"].expires = day(200);
  EXPECT_EQ(plan_of(view).hosts.at("shop.test").secret, "/blog/ingress-tls/x");
}

TEST(CertificatePlan, one_namespace_leaves_orders_for_the_others) {
  View view = with_issuer();
  view.routed.clear();
  for (int i = 0; i < 100; ++i) {
    view.routed["a" + std::to_string(i) + ".test"] = {"greedy/web"};
  }
  int placed = 0;
  while (view.now.millis < day(0).millis + day_ms / 24) {
    if (placed == 10) {
      view.routed["z.test"] = {"shop/web"};
      EXPECT_EQ(plan_of(view).to_order.at(0), "z.test");
      view.routed.erase("z.test");
    }
    const Plan plan = plan_of(view);
    if (plan.to_order.empty()) {
      view.now = plan.until;
      continue;
    }
    const std::string& host = plan.to_order.front();
    view.charges = charges_with(view, host);
    view.orders[host] = next_attempt(view, host);
    ASSERT_LE(++placed, 100);
  }
  EXPECT_THAT(plan_of(view).hosts.at("a0.test").problem, HasSubstr("its share"));
  view.certificates["/ingress-acme/new/a7.test"] = {{"a7.test"}, day(-80), day(10)};
  EXPECT_THAT(plan_of(view).to_order, ElementsAre("a7.test"));
  view.now = day(1);
  EXPECT_EQ(plan_of(view).to_order.size(), 2U);
}

TEST(CertificatePlan, on_a_host_without_an_owner_the_first_supplier_stays) {
  View view;
  view.now = day(0);
  view.routed["a.test"] = {"pay/api"};
  view.certificates["/pay/ingress-tls/a"] = {{"a.test"}, day(-1), day(30)};
  view.suppliers = plan_of(view).suppliers;
  view.routed["a.test"].insert("blog/deep/web");
  view.certificates["/blog/deep/ingress-tls/a"] = {{"a.test"}, day(-9), day(900)};
  const auto presented = [&view] { return plan_of(view).hosts.at("a.test").secret; };
  EXPECT_EQ(presented(), "/pay/ingress-tls/a");
  view.certificates["/pay/ingress-tls/renewed"] = {{"a.test"}, day(0), day(60)};
  EXPECT_EQ(presented(), "/pay/ingress-tls/renewed");
  view.now = day(61);
  EXPECT_EQ(presented(), "/blog/deep/ingress-tls/a");
}

TEST(CertificatePlan, a_namespace_leaves_room_for_the_certificates_of_others) {
  View view = with_issuer();
  for (int i = 0; i < 900; ++i) {
    const std::string host = std::to_string(i) + ".shop.test";
    view.routed[host] = {"shop/web"};
    view.certificates["/ingress-acme/new/" + host] = {{host}, day(-1), day(i == 0 ? 0 : 90)};
  }
  EXPECT_THAT(plan_of(view).to_order, ElementsAre("0.shop.test", "shop.test"));
  view.has_budgets = true;
  EXPECT_THAT(plan_of(view).to_order, ElementsAre("0.shop.test"));
  view.has_budgets = false;
  view.routed["pay.test"] = {"pay/web"};
  EXPECT_THAT(plan_of(view).to_order, ElementsAre("0.shop.test", "pay.test"));
}

}  // namespace
}  // namespace synod::certificates
