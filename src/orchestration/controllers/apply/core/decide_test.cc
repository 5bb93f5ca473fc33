#include "orchestration/controllers/apply/core/decide.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "platform/base/prng.h"

namespace synod::applies {
namespace {

// Applies of one directory overlap in any order. The oracle is what the last one says of each app.
class Overlap {
 public:
  Overlap(std::uint64_t seed, bool has_failures) : prng_(seed), has_failures_(has_failures) {}

  void run() {
    for (int turn = 0; turn < 800; ++turn) {
      if (applies_.empty() || (applies_.size() < 4 && turn < 100 && prng_.below(6) == 0)) {
        begin();
      }
      advance(applies_[prng_.below(applies_.size())]);
    }
    for (const Apply& apply : applies_) {
      EXPECT_NE(apply.status.state, State::running);
    }
    if (!has_failures_) {
      EXPECT_EQ(applies_.back().status.state, State::succeeded);
      EXPECT_EQ(deployed_, desired_);
    }
  }

 private:
  void begin() {
    Apply apply{std::to_string(applies_.size()), {}};
    Prune prune{"set"};
    desired_.clear();
    for (const std::string path : {"/a", "/b", "/c", "/d"}) {
      if (prng_.below(4) != 0) {
        desired_[path] = std::to_string(prng_.below(3));
        apply.steps.push_back({Kind::app, {path}, "set", desired_[path]});
      } else if (deployed_.contains(path)) {
        prune.apps.insert(path);
      }
    }
    apply.prune = prune;
    for (Apply& earlier : applies_) {
      supersede(earlier, apply, [](const std::string&) { return true; });
    }
    applies_.push_back(std::move(apply));
  }

  void act(const Apply& apply) {
    if (action_of(apply) == Action::submit) {
      const Step& step = apply.steps[apply.status.current];
      EXPECT_EQ(step.definition, desired_[step.paths.front()]);
      deployed_[step.paths.front()] = step.definition;
      return;
    }
    EXPECT_EQ(succeeded_[apply.id].size(), apply.steps.size());
    const Prune prune = apply.prune.value_or(Prune());
    for (const std::string& path : prune.apps) {
      EXPECT_FALSE(desired_.contains(path));
      deployed_.erase(path);
    }
  }

  void advance(Apply& apply) {
    View view;
    if (action_of(apply) != Action::none) {
      act(apply);
      if (prng_.below(3) == 0) {
        return;  // the leader dies before it stores that
      }
      view.answer = "";
    }
    for (const std::size_t step : watched_steps(apply.status)) {
      const auto phase = static_cast<Rollout::Phase>(prng_.below(has_failures_ ? 4 : 3));
      view.rollouts[step].phase = phase;
      if (phase == Rollout::Phase::succeeded) {
        succeeded_[apply.id].insert(step);
      }
    }
    apply.status = decide(apply, view);
  }

  Prng prng_;
  bool has_failures_;
  std::vector<Apply> applies_;
  std::map<std::string, std::string> desired_;
  std::map<std::string, std::string> deployed_;
  std::map<std::string, std::set<std::size_t>> succeeded_;
};

TEST(Applies, the_last_one_wins_and_prunes_only_after_success) {
  for (std::uint64_t seed = 0; seed < 200 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Overlap(seed, seed % 3 == 0).run();
  }
}

// web needs db by way of api, and other needs nothing. Returns the steps that were submitted.
std::string submitted_beside(const Rollout& db, const std::set<std::string>& unchanged,
                             Apply* apply) {
  apply->steps = {{Kind::app, {"/data/db"}},
                  {Kind::app, {"/api"}, "", "", {"/data"}},
                  {Kind::app, {"/other"}},
                  {Kind::app, {"/web"}, "", "", {"/api"}}};
  std::string submitted;
  for (int turn = 0; turn < 20; ++turn) {
    const std::size_t current = apply->status.current;
    const std::string name =
        current < apply->steps.size() ? apply->steps[current].paths[0] : " prune";
    View view{.is_held_unchanged = unchanged.contains(name)};
    if (action_of(*apply) != Action::none) {
      submitted += name;
      view.answer = "";
    }
    for (const std::size_t step : watched_steps(apply->status)) {
      view.rollouts[step] = step == 0 ? db : Rollout{Rollout::Phase::succeeded};
    }
    apply->status = decide(*apply, view);
  }
  return submitted;
}

TEST(Applies, an_unchanged_object_or_a_canary_holds_up_only_changed_dependents_and_the_prune) {
  using enum Rollout::Phase;
  for (const Rollout& db : {Rollout{running, "", true}, Rollout{paused}}) {
    Apply apply{"1", {}, Prune{"set"}};
    EXPECT_EQ(submitted_beside(db, {"/api"}, &apply), "/data/db/api/other");
    EXPECT_EQ(submitted_beside(db, {"/web"}, &apply), "/web");
    EXPECT_EQ(submitted_beside({succeeded}, {}, &apply), " prune");
  }
}

TEST(Applies, an_unchanged_object_fails_an_apply_only_after_all_that_can_do_without_it) {
  const Rollout db{Rollout::Phase::failed, "", true};
  Apply independent{"1", {}, Prune{"set"}};
  EXPECT_EQ(submitted_beside(db, {"/api", "/web"}, &independent), "/data/db/api/other/web");
  EXPECT_EQ(independent.status.state, State::failed);
  Apply dependent;
  EXPECT_EQ(submitted_beside(db, {}, &dependent), "/data/db");
  EXPECT_EQ(dependent.status.state, State::failed);
}

TEST(Applies, the_name_of_a_set_gives_no_power_over_it) {
  Apply earlier{"1", {{Kind::app, {"/shop/web"}, "ci", "{}"}}};
  EXPECT_FALSE(
      supersede(earlier, {"2", {}, Prune{"ci"}}, [](const std::string&) { return false; }));
}

}  // namespace
}  // namespace synod::applies
