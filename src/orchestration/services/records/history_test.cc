// What apps were, as it is kept and told.
#include "orchestration/services/records/history.h"

#include <gtest/gtest.h>

#include "platform/base/prng.h"

namespace synod::services {
namespace {

core::Then version_at(std::int64_t at_ms, std::uint32_t instances) {
  core::App app;
  app.name = "web";
  app.command = "x";
  app.instances = instances;
  app.changed_ms = app.configured_ms = app.scaled_ms = at_ms;
  app.version = static_cast<std::uint64_t>(at_ms);
  return {at_ms, app};
}

TEST(History, it_says_the_same_before_and_after_it_was_written) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Prng prng(seed);
    History history;
    core::Versions all;
    for (std::int64_t at = 1; at <= 60; ++at) {
      const core::Then then = prng.chance(1, 6)
                                  ? core::Then{at, std::nullopt}
                                  : version_at(at, 1 + static_cast<std::uint32_t>(prng.below(3)));
      all.push_back(then);
      history.remember({0, "web", std::nullopt, then});
      if (prng.chance(1, 3)) {
        history.text_of("web");
      }
      if (prng.chance(1, 10)) {  // another leader
        const Bytes text = history.text_of("web");
        history = History();
        history.take("web", text);
        EXPECT_EQ(history.newest_ms(), at);
      }
      const auto kept = std::min<std::size_t>(all.size(), core::versions_max);
      const core::Versions expected(all.end() - static_cast<long>(kept), all.end());
      ASSERT_EQ(history.versions("web"), expected) << "seed " << seed << " at " << at;
      ASSERT_EQ(history.times("web").size(), kept);
      ASSERT_EQ(history.times("web").back(), at);
    }
  }
}

TEST(History, scaling_pushes_no_definition_out) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    Prng prng(seed);
    History history;
    core::Versions all;
    core::App app = *version_at(1, 1).app;
    for (std::int64_t at = 1; at <= 80; ++at) {
      app.changed_ms = app.scaled_ms = at;
      app.instances = 1 + static_cast<std::uint32_t>(prng.below(3));
      const bool is_gone = at > 1 && all.back().app && prng.chance(1, 40);
      if (at > 1 && (!all.back().app || prng.chance(1, 20))) {
        app.configured_ms = at;
        app.env = {{"V" + std::to_string(at), "1"}};
      }
      all.push_back({at, is_gone ? std::nullopt : std::optional(app)});
      history.remember({0, "web", std::nullopt, all.back()});
      if (prng.chance(1, 2)) {  // another leader
        const Bytes text = history.text_of("web");
        history = History();
        history.take("web", text);
      }
      core::Versions expected = all;
      std::erase_if(expected, [at](const core::Then& then) {
        return then.at_ms <= at - 25 && then.app && then.app->configured_ms != then.at_ms;
      });
      ASSERT_EQ(history.versions("web"), expected) << "seed " << seed << " at " << at;
      ASSERT_EQ(history.times("web").size(), expected.size());
    }
  }
}

TEST(History, of_apps_that_are_gone_the_last_hundred_are_kept) {
  History history;
  for (std::int64_t at = 1; at <= 103; ++at) {
    const std::string name = "ci/build-" + std::to_string(at);
    history.remember({0, name, version_at(at, 1), {at, std::nullopt}});
  }
  history.remember({0, "ci/build-1", std::nullopt, version_at(200, 1)});  // it is back
  EXPECT_EQ(history.forget_the_oldest(), (std::vector<std::string>{"ci/build-2", "ci/build-3"}));
  EXPECT_EQ(history.forget_the_oldest(), std::vector<std::string>());
  EXPECT_EQ(history.apps_in("ci").size(), 101U);
  EXPECT_EQ(history.apps_in("ci/build-1"), std::vector<std::string>{"ci/build-1"});
}

TEST(History, a_namespace_that_deletes_many_apps_displaces_only_its_own) {
  History history;
  for (std::int64_t at = 1; at <= 300; ++at) {
    const std::string name = (at <= 20 ? "pay/" : "ci/") + std::to_string(at);
    history.remember({0, name, version_at(at, 1), {at, std::nullopt}});
    history.forget_the_oldest();
  }
  EXPECT_EQ(history.apps_in("pay").size(), 20U);
  EXPECT_EQ(history.apps_in("ci").size(), 80U);
}

}  // namespace
}  // namespace synod::services
