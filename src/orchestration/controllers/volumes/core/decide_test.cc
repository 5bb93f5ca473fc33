#include "orchestration/controllers/volumes/core/decide.h"

#include <gtest/gtest.h>

namespace synod::services::volume_ops {
namespace {

using Do = Action::Kind;

// A move of db.2 from a2 to a3, whose actions take effect at once.
class VolumeSteps : public testing::Test {
 protected:
  VolumeSteps() {
    operation_.kind = Kind::move;
    operation_.app = "db";
    operation_.stops = view_.holds_locks = app_.is_stateful = true;
    operation_.instances = app_.instances = 2;
    operation_.parts = {{.instance = 2, .from_agent = "a2", .left_path = "v", .to_agent = "a3"}};
    operation_.after = {{2, "a3", "a3"}};
    app_.homes = {{1, "a1"}, {2, "a2"}};
  }

  // Returns the actions.
  std::vector<Do> run(std::optional<Do> failing = {}) {
    std::vector<Do> done;
    for (int round = 0; round < 50; ++round) {
      const Decision decision = decide(operation_, view_);
      operation_ = decision.store.value_or(operation_);
      const operations::Outcomes before = std::exchange(view_.outcomes, {});
      for (const Action& action : decision.actions) {
        view_.outcomes[action.name()] =
            action.kind == failing ? operations::Outcome{.error = Error{ErrorCode::io, "no"}}
                                   : operations::Outcome{"id"};
        if (!before.contains(action.name())) {
          done.push_back(action.kind);
          apply(action);
        }
      }
    }
    return done;
  }

  void apply(const Action& action) {
    AppView& app = action.app.empty() ? app_ : view_.others.at(action.app);
    switch (action.kind) {
      case Do::suspend: app.suspended = instances_to_stop(operation_, app); break;
      case Do::keep_suspended: app.stays_suspended = true; break;
      case Do::resume: app.suspended.reset(); break;
      case Do::pin: app.pin = operation_.pins.at("db"); break;
      case Do::scale: app_.instances = static_cast<std::uint32_t>(action.number); break;
      default: break;
    }
  }

  Operation operation_;
  View view_;
  AppView& app_ = view_.app;
};

TEST_F(VolumeSteps, it_waits_for_its_locks_the_eviction_rule_and_only_its_own_instance) {
  app_.with_task = {1, 2};
  view_.holds_locks = false;
  EXPECT_TRUE(run().empty());
  view_.holds_locks = true;
  view_.eviction_wait = "db needs 2";
  EXPECT_TRUE(run().empty());
  EXPECT_EQ(decide(operation_, view_).waits_for, "db needs 2");
  operation_.force = true;
  EXPECT_EQ(run(), (std::vector{Do::check_agents, Do::suspend}));
  app_.with_task = {1};
  EXPECT_EQ(run(), (std::vector{Do::copy, Do::commit, Do::place, Do::clean, Do::resume}));
  EXPECT_EQ(operation_.step, Step::done);
}

TEST_F(VolumeSteps, a_restored_cluster_neither_copies_nor_deletes_for_an_old_record) {
  view_.may_be_outdated = true;
  const Operation stored = operation_;
  for (const Step step : {Step::stopping, Step::copying, Step::cleaning}) {
    operation_ = stored;
    operation_.step = step;
    app_.suspended = Instances{2};
    EXPECT_EQ(run(), (std::vector{Do::discard, Do::resume}));
    EXPECT_TRUE(operation_.failure);
  }
}

TEST_F(VolumeSteps, instances_that_could_mount_its_named_volume_stop_too) {
  operation_.parts.front().kind = "named";
  app_.homes.insert({{3, "a3"}, {4, ""}});
  EXPECT_EQ(instances_to_stop(operation_, app_), (Instances{2, 3, 4}));
}

TEST_F(VolumeSteps, one_that_was_stored_with_its_app_scaled_to_0_restores_the_count) {
  operation_.suspends = false;
  app_.instances = 0;
  EXPECT_EQ(run(), (std::vector{Do::check_agents, Do::suspend, Do::copy, Do::commit, Do::place,
                                Do::clean, Do::resume, Do::scale}));
  EXPECT_EQ(app_.instances, 2U);
}

TEST_F(VolumeSteps, an_instance_that_returns_to_its_old_node_does_not_count_as_restored) {
  operation_.kind = Kind::restore;
  operation_.stops = false;
  operation_.parts = {{.instance = 2, .to_agent = "a3", .upload = "id"}};
  app_.with_task = {2};
  const Operation planned = operation_;
  EXPECT_EQ(run(), std::vector{Do::discard});
  EXPECT_TRUE(operation_.failure && !operation_.is_half_done);
  operation_ = planned;
  operation_.step = Step::committing;
  run(Do::place);
  EXPECT_TRUE(operation_.failure);
}

TEST_F(VolumeSteps, a_move_that_cannot_commit_resumes_at_its_source) {
  EXPECT_EQ(run(Do::commit).back(), Do::resume);
  EXPECT_TRUE(operation_.failure && !operation_.is_half_done);
}

TEST_F(VolumeSteps, a_restore_that_cannot_commit_stays_suspended) {
  operation_.kind = Kind::restore;
  operation_.parts.front().upload = "id";
  EXPECT_EQ(run(Do::commit).back(), Do::keep_suspended);
  EXPECT_TRUE(operation_.is_half_done && operation_.step == Step::done);
}

TEST_F(VolumeSteps, a_restore_swaps_once_its_znodes_are_written_and_keeps_the_old_data) {
  operation_.kind = Kind::restore;
  operation_.restore = {.id = "r",
                        .state_in = {"/shop"},
                        .awaits_state = true,
                        .repairs = {"earlier"},
                        .keep_ms = 70};
  operation_.parts = {{.instance = 2, .to_agent = "a2", .upload = "id", .copy = "c"}};
  view_.wall_ms = 100;
  EXPECT_EQ(run(), (std::vector{Do::check_agents, Do::suspend}));
  EXPECT_TRUE(needs_client(operation_) && !operation_.restore.has_replaced);
  EXPECT_TRUE(failed(operation_, {}, 100).is_half_done);
  operation_ = after_state(operation_);
  EXPECT_EQ(run(), (std::vector{Do::swap, Do::place, Do::release, Do::resume}));
  EXPECT_EQ(operation_.restore.expires_ms, 170);
  EXPECT_EQ(copies_left(operation_, operation_.parts.front()), std::set<std::string>{"r"});
}

TEST_F(VolumeSteps, an_undo_writes_its_znodes_and_then_copies_from_the_former_node) {
  operation_.kind = Kind::restore;
  operation_.restore = {.id = "u", .state_in = {"/shop"}, .awaits_state = true, .undoes = "r"};
  EXPECT_EQ(run(), (std::vector{Do::check_agents, Do::suspend}));
  operation_ = after_state(operation_);
  EXPECT_FALSE(needs_client(operation_));
  EXPECT_TRUE(failed(operation_, {}, 0).is_half_done);
  EXPECT_EQ(run(), (std::vector{Do::copy, Do::swap, Do::place, Do::resume}));
}

TEST_F(VolumeSteps, a_restore_that_fails_early_drops_only_its_upload) {
  operation_.kind = Kind::restore;
  operation_.restore = {.id = "r", .keep_ms = 70};
  operation_.parts = {
      {.instance = 2, .to_agent = "a2", .upload = "id", .copy = "c", .is_kept = true}};
  view_.wall_ms = 100;
  run(Do::check_agents);
  EXPECT_EQ(operation_.restore.expires_ms, 100);
  EXPECT_EQ(copies_left(operation_, operation_.parts.front()), std::set<std::string>{"c"});
}

TEST_F(VolumeSteps, all_users_stop_after_a_running_job_and_move_together) {
  operation_.parts.front().kind = "named";
  operation_.others = {{1, "a3", "a3", "web"}};
  operation_.pins = {{"db", "name=a3"}};
  app_.pin = "name=a2";
  view_.others["web"].with_task = {1};
  view_.running_job = "report";
  EXPECT_TRUE(run().empty());
  EXPECT_FALSE(holds_volumes(operation_, view_));
  view_.running_job.clear();
  EXPECT_EQ(run(), (std::vector{Do::check_agents, Do::suspend, Do::suspend}));
  EXPECT_TRUE(holds_volumes(operation_, view_));
  view_.others["web"].with_task.clear();
  EXPECT_EQ(run(), (std::vector{Do::copy, Do::commit, Do::place, Do::place, Do::pin, Do::record,
                                Do::clean, Do::resume, Do::resume}));
  EXPECT_FALSE(holds_volumes(operation_, view_));
}

TEST_F(VolumeSteps, a_user_that_the_plan_lacks_ends_it_before_anything_stops) {
  view_.new_user = "web";
  EXPECT_EQ(run(), std::vector{Do::discard});
  EXPECT_TRUE(operation_.failure);
}

TEST_F(VolumeSteps, a_conditional_import_compares_once_its_tasks_have_ended) {
  operation_.kind = Kind::import;
  operation_.if_stopped = true;
  operation_.parts = {{.instance = 2, .to_agent = "a2", .upload = "id"}};
  app_.with_task = {2};
  EXPECT_EQ(run(), (std::vector{Do::check_agents, Do::suspend}));
  app_.with_task.clear();
  EXPECT_EQ(run(Do::compare), (std::vector{Do::compare, Do::discard, Do::resume}));
  EXPECT_TRUE(operation_.failure && !operation_.is_half_done);
}

}  // namespace
}  // namespace synod::services::volume_ops
