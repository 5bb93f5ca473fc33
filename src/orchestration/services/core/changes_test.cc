// A change of several apps: whole or not at all, in one step or in many, whenever its leader falls.
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "orchestration/services/core/core.h"

namespace synod::services::core {
namespace {

App app(const std::string& name, const std::string& command) {
  App app;
  app.name = name;
  app.command = command;
  return app;
}

// What the coordination service holds.
struct Shelf {
  std::map<std::string, Record> records = {};
  std::map<std::string, Plan> plans = {};
  std::map<std::string, GroupVersions> groups = {};
  std::map<std::string, Intent> intents = {};

  // Its serial; 0: nothing was stored.
  std::uint64_t take(const Effect& effect) {
    if (const auto* store = std::get_if<Store>(&effect)) {
      records[store->record.app.name] = store->record;
      return store->serial;
    }
    if (const auto* erase = std::get_if<Erase>(&effect)) {
      records.erase(erase->name);
      return erase->serial;
    }
    if (const auto* plan = std::get_if<StorePlan>(&effect)) {
      plans[plan->plan.id] = plan->plan;
      return plan->serial;
    }
    if (const auto* done = std::get_if<ErasePlan>(&effect)) {
      plans.erase(done->id);
      return done->serial;
    }
    if (const auto* group = std::get_if<StoreGroup>(&effect)) {
      groups[group->name] = group->versions;
      return group->serial;
    }
    if (const auto* begun = std::get_if<StoreIntent>(&effect)) {
      intents[begun->intent.change->id] = begun->intent;
      return begun->serial;
    }
    if (const auto* ended = std::get_if<EraseIntent>(&effect)) {
      intents.erase(ended->id);
      return ended->serial;
    }
    const auto* past = std::get_if<StorePast>(&effect);
    return past == nullptr ? 0 : past->serial;
  }

  Lead lead(const std::string& token) const {
    Lead event{Instant::from_millis(1), token, {}};
    for (const auto& [name, record] : records) {
      event.records.push_back(record);
    }
    for (const auto& [id, plan] : plans) {
      event.plans.push_back(plan);
    }
    event.groups = groups;
    for (const auto& [id, intent] : intents) {
      event.intents.push_back(intent);
    }
    return event;
  }
};

class Leader {
 public:
  Leader(Shelf& kept, const std::string& token, std::int64_t work_max)
      : core(PlantedTaskBug::none, nothing_kept(), {}, nullptr, work_max), kept_(kept) {
    hear(kept.lead(token), 1'000'000);
  }

  // Of what it wants stored the first `stored_max` are; then it falls.
  void hear(const Event& event, std::size_t stored_max) {
    Effects effects;
    core.step(event, effects);
    for (std::size_t i = 0; i < effects.size(); ++i) {
      const Effect effect = effects[i];
      if (std::holds_alternative<Continue>(effect)) {
        ++steps;
        core.step(GoOn{}, effects);
      } else if (const auto* reply = std::get_if<Reply>(&effect)) {
        answers.push_back(reply->error);
      } else if (stored < stored_max) {
        if (const std::uint64_t serial = kept_.take(effect); serial != 0) {
          ++stored;
          core.step(Stored{{}, serial}, effects);
        }
      }
      ASSERT_EQ(core.check(), "");
    }
  }

  Core core;
  std::vector<std::string> answers;
  std::size_t stored = 0;
  std::size_t steps = 0;

 private:
  Shelf& kept_;
};

// "a:old b:old*" with * for an app that begins anew.
std::string wanted(const Core& core) {
  std::string text;
  for (const auto& [name, entry] : core.apps()) {
    if (!entry.removed) {
      text += (text.empty() ? "" : " ") + name + ":" + entry.app.command +
              (entry.app.version > 1 && entry.app.command == "old" ? "*" : "");
    }
  }
  for (const auto& [name, dependencies] : core.groups()) {
    text += " /" + name;
  }
  return text;
}

Deploy change(const Core& core, const std::string& id) {
  return Deploy{Instant::from_millis(2), 7, id, core.next_version_ms()};
}

TEST(ServicesChanges, are_taken_whole_or_not_at_all_wherever_their_leader_falls) {
  for (const std::int64_t work_max : {without_limit, std::int64_t{500}}) {
    bool saw_before = false;
    for (std::size_t stored_max = 0;; ++stored_max) {
      SCOPED_TRACE("falls after " + std::to_string(stored_max) + " records");
      Shelf kept;
      Leader first(kept, "t", work_max);
      Deploy begun = change(first.core, "one");
      begun.apps = {app("a", "old"), app("b", "old"), app("c", "old"), app("e", "old")};
      first.hear(begun, 1'000'000);
      ASSERT_EQ(first.answers, std::vector<std::string>{""});
      ASSERT_TRUE(kept.intents.empty());
      Deploy next = change(first.core, "two");
      next.apps = {app("a", "new"), app("d", "new")};
      next.apps.front().dependencies = {"d"};
      next.removed = {"b"};
      next.restarted = {"c"};
      next.groups["team"] = std::vector<std::string>();
      next.force = true;
      first.hear(next, first.stored + stored_max);
      const bool is_answered = first.answers.size() == 2;
      Leader second(kept, "u", work_max);
      const std::string now = wanted(second.core);
      const std::string whole = "a:new c:old* d:new e:old /team";
      if (is_answered || now != "a:old b:old c:old e:old") {
        EXPECT_EQ(now, whole);
        EXPECT_EQ(second.core.apps().at("a").after.count("d"), 1U);
        EXPECT_EQ(second.core.apps().at("c").app.version, 2U);
      } else {
        saw_before = true;
      }
      // Nobody goes back to it later.
      Leader third(kept, "v", work_max);
      EXPECT_EQ(wanted(third.core), now);
      EXPECT_TRUE(kept.intents.empty());
      if (HasFailure() || is_answered) {
        break;
      }
    }
    EXPECT_TRUE(saw_before);
  }
}

// Others have their turns between. What they want of apps waits.
TEST(ServicesChanges, of_many_apps_take_many_steps) {
  Shelf kept;
  Leader leader(kept, "t", 2000);
  Deploy many = change(leader.core, "many");
  for (int i = 0; i < 100; ++i) {
    many.apps.push_back(app("app-" + std::to_string(i), "x"));
  }
  Effects effects;
  leader.core.step(many, effects);
  EXPECT_TRUE(leader.core.is_taking());
  EXPECT_TRUE(leader.core.apps().empty()) << "nothing is done before all is looked at";
  Deploy one = change(leader.core, "one");
  one.apps = {app("app-7", "y")};
  one.request = 8;
  one.force = true;
  leader.core.step(one, effects);
  EXPECT_TRUE(leader.core.apps().empty()) << "it waits for the first";
  leader.hear(GoOn{}, 1'000'000);
  for (std::size_t i = 0; i < effects.size(); ++i) {
    const std::uint64_t serial = kept.take(effects[i]);
    if (serial != 0) {
      leader.hear(Stored{{}, serial}, 1'000'000);
    }
  }
  EXPECT_GT(leader.steps, 20U);
  EXPECT_FALSE(leader.core.is_taking());
  EXPECT_EQ(leader.core.apps().size(), 100U);
  EXPECT_EQ(leader.core.apps().at("app-7").app.command, "y");
  EXPECT_EQ(leader.answers, (std::vector<std::string>{"", ""}));
  EXPECT_EQ(kept.records.size(), 100U);
  EXPECT_TRUE(kept.intents.empty());
}

TEST(ServicesChanges, of_many_apps_are_refused_whole) {
  Shelf kept;
  Leader leader(kept, "t", 2000);
  Deploy many = change(leader.core, "many");
  for (int i = 0; i < 100; ++i) {
    many.apps.push_back(app("app-" + std::to_string(i), i == 99 ? "" : "x"));
  }
  leader.hear(many, 1'000'000);
  ASSERT_EQ(leader.answers.size(), 1U);
  EXPECT_NE(leader.answers[0], "");
  EXPECT_TRUE(leader.core.apps().empty());
  EXPECT_TRUE(kept.records.empty());
}

// Stopped apps "g<layer>/<number>", each of which depends on all of the next layer.
Deploy layers(const Core& core, int depth, int width) {
  Deploy all = change(core, "layers");
  for (int i = 0; i < depth * width; ++i) {
    App& one = all.apps.emplace_back(
        app("g" + std::to_string(i / width) + "/" + std::to_string(i % width), "x"));
    one.instances = 0;
    one.dependencies = {"g" + std::to_string(i / width + 1)};
  }
  return all;
}

TEST(ServicesChanges, with_too_many_dependencies_are_refused) {
  for (const auto& [depth, width, refusal] :
       {std::tuple(200, 1, ""), std::tuple(20, 10, ""), std::tuple(300, 1, "levels"),
        std::tuple(2, 750, "more than 500000 dependencies")}) {
    SCOPED_TRACE(std::to_string(depth) + " layers of " + std::to_string(width));
    Core core;
    Effects effects;
    core.step(Shelf().lead("t"), effects);
    core.step(layers(core, depth, width), effects);
    std::string refused;
    for (const Effect& effect : effects) {
      if (const auto* reply = std::get_if<Reply>(&effect)) {
        refused = reply->error;
      }
    }
    EXPECT_TRUE(refused.contains(refusal)) << refused;
    EXPECT_EQ(core.apps().size(), *refusal == '\0' ? std::size_t(depth * width) : 0U);
    EXPECT_EQ(core.plans().size(), 0U) << "nothing is left waiting";
  }
}

// Twenty thousand instances are made, and taken away again, some at a time.
TEST(ServicesChanges, of_many_instances_take_many_steps) {
  Shelf kept;
  Leader leader(kept, "t", 12'000);
  Deploy large = change(leader.core, "large");
  large.apps = {app("web", "x")};
  large.apps.front().instances = 3000;
  Effects effects;
  leader.core.step(large, effects);
  EXPECT_LT(leader.core.apps().at("web").instances.size(), 2000U);
  leader.hear(GoOn{}, 1'000'000);
  EXPECT_EQ(leader.core.apps().at("web").instances.size(), 3000U);
  Deploy small = change(leader.core, "small");
  small.apps = {app("web", "x")};
  small.force = true;
  leader.hear(small, 1'000'000);
  EXPECT_EQ(leader.core.apps().at("web").instances.size(), 1U);
}

}  // namespace
}  // namespace synod::services::core
