#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <random>
#include <sstream>

#include "orchestration/conditions/alerts.h"
#include "orchestration/conditions/catalog.h"

namespace synod::conditions {
namespace {

TEST(Conditions, the_manual_has_each_code_as_the_catalog_does) {
  std::stringstream manual;
  manual << std::ifstream("docs/conditions.md").rdbuf();
  for (const Type& type : catalog()) {
    const std::string row = fmt::format("| `{}` | {} | {} | {} |", type.code, type.kind,
                                        name_of(type.severity), type.degrades ? "yes" : "no");
    EXPECT_NE(manual.str().find(row), std::string::npos) << row;
    const Condition one = make(type.code, "cause", "web", "/web");
    EXPECT_EQ(condition_from(to_json(one)), one);
  }
}

TEST(Conditions, one_namespace_does_not_hide_another) {
  Conditions all = {make("DiskLow", "", "h1")};
  for (int i = 0; i < 500; ++i) {
    all.push_back(make("AppDown", "", fmt::format("shop/{}", i), fmt::format("/shop/{}", i)));
  }
  all.push_back(make("AppDown", "", "pay/db", "/pay/db"));
  EXPECT_EQ(most_urgent(all, 2), (Conditions{all[1], all.back()}));
}

TEST(Selectors, agree_with_a_model) {
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    json::Value labels = json::Value::object();
    std::string selector;
    bool expected = true;
    for (const std::string key : {"a", "b.c/d"}) {
      const auto value = random() % 3;  // 0: no such label
      if (value != 0) {
        labels.set(key, std::to_string(value));
      }
      const std::vector<std::pair<std::string, bool>> terms = {{key, value != 0},
                                                               {"!" + key, value == 0},
                                                               {key + "=1", value == 1},
                                                               {key + " == 1", value == 1},
                                                               {key + "!=1", value != 1}};
      const auto& [text, holds] = terms[random() % terms.size()];
      selector += (selector.empty() ? "" : ",") + text;
      expected &= holds;
    }
    EXPECT_TRUE(is_selector(selector)) << selector;
    EXPECT_EQ(selects(selector, labels), expected) << selector;
  }
  EXPECT_TRUE(is_selector("") && selects("", {}));
  for (const char* wrong : {"=a", "!", "!=", "a in (b)", "!a=b"}) {
    EXPECT_FALSE(is_selector(wrong)) << wrong;
  }
}

TEST(Alerts, a_notification_has_all_that_fire_and_is_resolved_only_without_any) {
  const auto some = [](unsigned bits) {
    Alerts alerts;
    for (unsigned i = 0; i < 3; ++i) {
      const Condition one = make("AppDown", "", std::to_string(i));
      if ((bits >> i & 1U) != 0) {
        alerts[one.key()] = {one, {}};
      }
    }
    return alerts;
  };
  for (unsigned before = 0; before < 8; ++before) {
    for (unsigned after = 0; after < 8; ++after) {
      const json::Value body = notification(some(before), some(after), {}, 0);
      unsigned firing = 0;
      unsigned resolved = 0;
      for (const json::Value& alert : body["alerts"].items()) {
        const int number = alert["labels"]["object"].as_string().front() - '0';
        (alert["status"].as_string() == "firing" ? firing : resolved) |= 1U << number;
      }
      EXPECT_EQ(firing, after);
      EXPECT_EQ(resolved, before & ~after);
      EXPECT_EQ(body["status"].as_string(), after == 0 ? "resolved" : "firing");
    }
  }
}

TEST(Alerts, those_that_find_no_room_are_counted) {
  Conditions many;
  for (int i = 0; i < 2000; ++i) {
    many.push_back(make("AppDown", "", std::to_string(i)));
  }
  Debouncer debouncer;
  const Alerts next = debouncer.next({}, {many, true, {}, {}}, Duration());
  const json::Value body = notification({}, next, {}, debouncer.left_out());
  EXPECT_EQ(body["alerts"].items().size(), 100U);
  EXPECT_EQ(body["truncatedAlerts"].as_int(), 1900);
}

TEST(Alerts, ignore_flapping_and_do_not_end_unobserved) {
  Debouncer debouncer;
  Alerts told;
  const Conditions down = {make("AppDown", "", "web", "/web")};
  const auto at = [&](int second, const Conditions& conditions, bool has_scheduler = true) {
    told =
        debouncer.next(told, {conditions, has_scheduler, Instant() + Duration::seconds(second), {}},
                       Duration::seconds(30));
    return !told.empty();
  };
  EXPECT_FALSE(at(0, down) || at(20, {}) || at(25, down) || at(54, down));
  EXPECT_TRUE(at(55, down) && at(60, {}) && at(80, down));
  EXPECT_TRUE(at(100, {}, false) && at(900, {}, false) && at(901, {}));
  EXPECT_FALSE(at(931, {}));
}

TEST(Alerts, the_delay_counts_for_an_object_whatever_its_code) {
  const auto first_alert = [](const Condition& usual, const Condition& other) {
    Debouncer debouncer;
    for (int second = 0; second < 600; second += 2) {
      const Debouncer::Observed observed{
          {second % 16 == 0 ? other : usual}, true, Instant() + Duration::seconds(second), {}};
      if (!debouncer.next({}, observed, Duration::seconds(30)).empty()) {
        return second;
      }
    }
    return -1;
  };
  EXPECT_EQ(first_alert(make("AppUnhealthy", "", "web"), make("AppDown", "", "web")), 30);
  EXPECT_EQ(first_alert(make("AppUnhealthy", "", "web"), make("AppDown", "", "db")), -1);
  EXPECT_EQ(first_alert(make("DiskLow", "", "h1"), make("NodeUpgrading", "", "h1")), -1);
  EXPECT_EQ(first_alert(make("NoAgents", ""), make("StateFull", "")), -1);
}

}  // namespace
}  // namespace synod::conditions
