#include "network/routing/http_route.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "network/routing/paths.h"
#include "network/routing/retry_budget.h"
#include "network/routing/rule_list.h"
#include "platform/base/prng.h"
#include "platform/yaml/yaml.h"

namespace synod::routing {
namespace {

HttpRoute with_rules(const std::string& rules, Problems* problems) {
  return read_http_route(
      cli::parse_yaml(
          "{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: a}, "
          "spec: {parentRefs: [{name: external}], rules: [" +
          rules + "]}}")
          ->front(),
      problems);
}

TEST(HttpRoute, reaches_any_app_by_any_spelling_of_a_path) {
  Problems problems;
  const HttpRoute route = with_rules(
      "{matches: [{path: {value: /%7Eann}}, {path: {type: Exact, value: /caf%C3%a9}}], "
      "timeouts: {request: 0s}, backendRefs: [{name: /web, port: 1}, {name: site/api, port: 1}]}",
      &problems);
  ASSERT_TRUE(problems.empty());
  EXPECT_EQ(route.rules[0]->backends[0].app, "web");
  EXPECT_EQ(route.rules[0]->backends[1].app, "default/site/api");
  EXPECT_TRUE(route.rules[0]->has_no_timeout);
  RuleList list;
  for (const Entry& entry : entries_of(route)) {
    list.add(entry);
  }
  for (const char* target : {"/~ann/x", "/caf%c3%a9", "/caf%C3%A9?a"}) {
    EXPECT_NE(list.find({target}), nullptr) << target;
  }
}

TEST(HttpRoute, a_lenient_reading_undoes_every_disguise_of_a_path) {
  constexpr const char* separators[] = {"/",   "//",    "%2f",   "%2F/", "\\",
                                        "%5c", ";a=b/", "/.%2f", "%3B/"};
  Prng prng(1);
  for (int round = 0; round < 500; ++round) {
    std::string path = "/";
    for (const char* segment : {"a", "caf%C3%A9", "%", ""}) {
      path.append(separators[prng.below(std::size(separators))]).append(segment);
    }
    EXPECT_EQ(lenient_path(path), "/a/caf%C3%A9/%") << path;
  }
}

TEST(HttpRoute, names_what_it_rejects) {
  const std::pair<std::string, std::string> cases[] = {
      {"sessionPersistence: {}", "sessionPersistence"},
      {"matches: [{path: {type: RegularExpression, value: /a}}]", "matches(0)/path/type"},
      {"matches: [{path: {value: /a/..}}]", "matches(0)/path/value"},
      {"matches: [{path: {value: a}}]", "matches(0)/path/value"},
      {"matches: [{headers: [{name: a, value: true}]}]", "matches(0)/headers(0)/value"},
      {R"(matches: [{headers: [{name: a, value: "b\r\nc"}]}])", "matches(0)/headers(0)/value"},
      {"filters: [{type: RequestMirror}]", "filters(0)/type"},
      {"filters: [{type: URLRewrite}]", "filters(0)/urlRewrite"},
      {"filters: [{type: RequestHeaderModifier, requestHeaderModifier: {remove: [TE]}}]",
       "filters(0)/requestHeaderModifier/remove(0)"},
      {"backendRefs: [{name: b}]", "backendRefs(0)/port"},
      {"backendRefs: [{name: b, port: 80, weight: 0.5}]", "backendRefs(0)/weight"},
      {"backendRefs: [{name: ../b, port: 80}]", "backendRefs(0)/name"},
      {"backendRefs: [{name: /b, namespace: c, port: 80}]", "backendRefs(0)/namespace"},
      {"backendRefs: [{name: b//c, port: 80}]", "backendRefs(0)/name"},
      {"allowFrom: ['2001:db8::1/32']", "allowFrom(0)"},
      {"allowFrom: []", "allowFrom"},
      {"allowFrom: [10.0.0.1/8]", "allowFrom(0)"},
      {"fallbackRef: {name: b, port: 80}", "fallbackRef"},
      {"timeouts: {request: 1.5s}", "timeouts/request"},
      {"timeouts: {request: 1s, backendRequest: 1m}", "timeouts/backendRequest"},
  };
  for (const auto& [rule, path] : cases) {
    Problems problems;
    with_rules("{" + rule + "}", &problems);
    ASSERT_EQ(problems.size(), 1) << rule;
    EXPECT_EQ(problems[0].path, "/spec/rules(0)/" + path);
  }
}

TEST(HttpRoute, weights_hold_within_a_hundred_requests) {
  Rule rule;
  rule.backends = {{"a", 80, 90}, {"b", 80, 0}, {"c", 80, 10}};
  for (int round = 0; round < 50; ++round) {
    std::map<std::string, int> counts;
    for (int i = 0; i < 100; ++i) {
      ++counts[next_backend(rule)->app];
    }
    EXPECT_NEAR(counts["c"], 10, 2);
    EXPECT_EQ(counts["b"], 0);
  }
}

TEST(RuleList, the_index_finds_what_the_exported_order_does) {
  Prng prng(1);
  const auto path = [&prng] {
    std::string text;
    for (auto n = prng.below(4); n > 0; --n) {
      text += std::array{"/a", "/ab", "/a-"}[prng.below(3)];
    }
    return text + (text.empty() || prng.below(4) == 0 ? "/" : "");
  };
  for (int round = 0; round < 100; ++round) {
    RuleList list;
    for (int i = 0; i < 8; ++i) {
      Problems problems;
      const std::string type = prng.below(2) == 0 ? "Exact" : "PathPrefix";
      list.add(
          entries_of(with_rules("{matches: [{path: {type: " + type + ", value: " + path() + "}}]}",
                                &problems))
              .at(0));
    }
    const auto all = list.in_order();
    for (int i = 0; i < 50; ++i) {
      const std::string target = path();
      const auto first = std::ranges::find_if(all, [&](const Entry* one) {
        return one->match->is_exact ? one->path == target
                                    : names::core::is_below(target, one->path);
      });
      ASSERT_EQ(list.find({target}), first == all.end() ? nullptr : *first) << target;
    }
  }
}

TEST(RuleList, the_most_headers_win_and_then_the_oldest_route) {
  Prng prng(1);
  const auto headers = [&prng] {
    std::vector<Field> drawn;
    for (const char* name : {"a", "b", "c"}) {
      if (prng.below(2) == 0) {
        drawn.emplace_back(name, std::to_string(prng.below(2)));
      }
    }
    return drawn;
  };
  for (int round = 0; round < 100; ++round) {
    std::vector<Match> matches(8);
    RuleList list;
    for (std::int64_t number = 0; Match & match : matches) {
      match.headers = headers();
      list.add({{"", "/", "route"}, nullptr, &match, Listener::any, number++});
    }
    const std::vector<Field> sent = headers();
    const auto fits = [&](const Match& one) { return std::ranges::includes(sent, one.headers); };
    const Match* best = nullptr;
    for (const Match& match : matches) {
      if (fits(match) && (best == nullptr || match.headers.size() > best->headers.size())) {
        best = &match;
      }
    }
    const Entry* found = list.find({"/", "GET", sent});
    ASSERT_EQ(found == nullptr ? nullptr : found->match, best);
    const auto all = list.in_order();
    const auto first = std::ranges::find_if(all, [&](auto* one) { return fits(*one->match); });
    ASSERT_EQ(first == all.end() ? nullptr : *first, found);
  }
}

TEST(RetryBudget, is_a_fifth_of_recent_requests_or_ten_a_second) {
  RetryBudget budget;
  const auto retries_of = [&budget](int requests, int second) {
    int retries = 0;
    for (int i = 0; i < requests; ++i) {
      budget.count_request(Instant() + Duration::seconds(second));
      retries += budget.take_retry(Instant() + Duration::seconds(second)) ? 1 : 0;
    }
    return retries;
  };
  EXPECT_EQ(retries_of(1000, 1), 200);
  EXPECT_EQ(retries_of(30, 2), 10);
  EXPECT_EQ(retries_of(100, 33), 20);
}

}  // namespace
}  // namespace synod::routing
