// Each checker accepts a right history and rejects a wrong one.
#include "sim/placement/checkers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace synod::sim::placement {
namespace {

using testing::Contains;
using testing::IsEmpty;
using testing::StartsWith;

Instant second(std::int64_t count) { return Instant() + Duration::seconds(count); }
auto finds(const char* what) { return Contains(StartsWith(what)); }

// Two nodes with room for two instances each.
class Checkers : public testing::Test {
 protected:
  Checkers() {
    history.nodes["a1"] = {"", "r1", 2000};
    history.nodes["a2"] = {"", "r2", 2000};
  }

  App& add(const std::string& name, int instances, int priority = default_priority) {
    App& app = history.apps[name];
    app.cpus_milli = 1000;
    app.revisions = {{Instant(), instances, priority}};
    return app;
  }

  void start(const std::string& app, int instance, const std::string& node, std::int64_t when = 1) {
    const int port = first_port + static_cast<int>(history.runs.size());
    history.runs.push_back({app, instance, node, port, second(when), second(when), {}, {}});
  }

  void stop(std::size_t run, std::int64_t when) {
    history.runs.at(run).stopped = second(when);
    history.runs.at(run).ended = second(when + 1);
  }

  void crowd() {
    add("web", 2);
    start("web", 1, "a1");
    start("web", 2, "a1");
  }

  History history;
  Tally tally;
};

TEST_F(Checkers, locations_break_each_rule) {
  crowd();
  EXPECT_THAT(check_locations(history), IsEmpty());
  const auto changed = [this](const auto& change) {
    History copy = history;
    change(copy.apps.at("web"), copy.runs.back());
    return check_locations(copy);
  };
  EXPECT_THAT(changed([](App& app, auto&) { app.cpus_milli = 1001; }), finds("capacity"));
  EXPECT_THAT(changed([](App& app, auto&) { app.is_unique = true; }), finds("UNIQUE"));
  EXPECT_THAT(changed([](App& app, auto&) { app.is_grouped = true; }), finds("GROUP_BY"));
  EXPECT_THAT(changed([](App& app, auto&) { app.uses_reserved = true; }), finds("role"));
  EXPECT_THAT(changed([](App& app, auto&) { app.fixed_port = first_port; }), finds("port"));
  EXPECT_THAT(changed([](App&, auto& run) { run.port = first_port; }), finds("port"));
  history.runs.back().node = "a2";
  EXPECT_THAT(changed([](App& app, auto&) { app.is_colocated = true; }), finds("colocate"));
  stop(0, 5);
  start("web", 1, "a2", 9);
  EXPECT_THAT(changed([](App& app, auto&) { app.has_volume = true; }), finds("volume"));
}

TEST_F(Checkers, an_instance_waits_only_if_it_fits_nowhere) {
  crowd();
  add("batch", 1);
  EXPECT_THAT(check_nothing_waits(history, second(9)), finds("waiting"));
  history.nodes.at("a2").is_up = false;
  EXPECT_THAT(check_nothing_waits(history, second(9)), IsEmpty());
}

TEST_F(Checkers, rebalancing_spreads_and_then_ends) {
  crowd();
  EXPECT_THAT(check_spread(history, second(9)), finds("spread"));
  start("web", 2, "a2", 60);
  stop(1, 70);
  EXPECT_THAT(check_spread(history, second(80)), IsEmpty());
  EXPECT_THAT(check_moves(history), IsEmpty());
  EXPECT_THAT(check_stops(history), IsEmpty());
  history.apps.at("web").rebalances = false;
  EXPECT_THAT(check_moves(history), finds("move: it may not"));
  history.apps.at("web").rebalances = true;
  start("web", 2, "a1", 90);
  EXPECT_THAT(check_moves(history), finds("move: from a2 it improves nothing"));
}

TEST_F(Checkers, a_move_waits_until_the_new_instance_is_ready) {
  crowd();
  start("web", 2, "a2", 60);
  history.runs.back().ready = second(71);
  stop(1, 70);
  EXPECT_THAT(check_stops(history), finds("availability"));
}

TEST_F(Checkers, only_a_higher_priority_preempts_and_only_what_it_needs) {
  crowd();
  App& urgent = add("urgent", 1, default_priority + 1);
  stop(0, 10);
  EXPECT_THAT(check_stops(history), finds("availability"));
  start("urgent", 1, "a1", 12);
  EXPECT_THAT(check_stops(history), IsEmpty());
  urgent.revisions.back().priority = default_priority;
  EXPECT_THAT(check_stops(history), finds("availability"));
  urgent.revisions.back().priority = default_priority + 1;
  history.apps.at("web").shutdown = Duration::seconds(2);
  EXPECT_THAT(check_stops(history), finds("grace period"));
  stop(1, 10);
  EXPECT_THAT(check_stops(history), finds("preempted in vain"));
}

TEST_F(Checkers, two_preemptors_may_swap_the_rooms_of_their_victims) {
  add("low", 1, 10);
  add("mid", 2, 30);
  add("high", 1, 50);
  start("low", 1, "a1");
  start("mid", 1, "a1");
  stop(0, 100);
  start("high", 1, "a1", 101);
  stop(1, 102);
  EXPECT_THAT(check_stops(history), finds("preempted in vain"));
  start("mid", 2, "a1", 103);
  EXPECT_THAT(check_stops(history), IsEmpty());
}

TEST_F(Checkers, a_prediction_equals_what_happens) {
  crowd();
  history.nodes.at("a2").cpus_milli = 1000;
  for (auto& run : history.runs) {
    run.ended = second(10);
    run.lost_power = true;
  }
  start("web", 1, "a2", 15);
  const auto check = [this](const Prediction& prediction) {
    return check_prediction(history, prediction, "a1", second(9), second(30), &tally);
  };
  EXPECT_THAT(check({{"web", {.lost = 2, .restarted = 1, .goes_down = true}}}), IsEmpty());
  EXPECT_THAT(check({{"web", {.lost = 2, .restarted = 2, .goes_down = true}}}),
              finds("prediction"));
  EXPECT_THAT(check({{"web", {.lost = 2, .restarted = 1}}}), finds("prediction"));
  EXPECT_THAT(check({}), finds("prediction"));

  const Prediction elsewhere{{"web",
                              {.lost = 2,
                               .restarted = 2,
                               .goes_down = true,
                               .targets = {"a3", "a3"},
                               .is_uncertain = true}}};
  EXPECT_THAT(check(elsewhere), finds("prediction"));
  add("edge", 1).uses_reserved = true;
  EXPECT_THAT(check(elsewhere), IsEmpty());
  EXPECT_THAT(check({{"web",
                      {.lost = 2,
                       .restarted = 2,
                       .goes_down = true,
                       .targets = {"a2", "a2"},
                       .is_uncertain = true}}}),
              finds("prediction"));
}

TEST_F(Checkers, a_race_excuses_only_the_apps_that_the_forecast_calls_uncertain) {
  for (const std::string race : {"none", "pending", "victims", "trade", "role"}) {
    SCOPED_TRACE(race);
    history.runs.clear();
    history.apps.clear();
    crowd();
    for (auto& run : history.runs) {
      run.ended = second(10);
    }
    start("web", 1, "a2", 15);
    Prediction prediction{
        {"web", {.lost = 2, .restarted = 2, .goes_down = true, .targets = {"a3"}}}};
    add("other", race == "none" ? 0 : 2).uses_reserved = race == "role";
    if (race == "pending") {
      start("other", 1, "a2", 15);
    } else if (race == "victims") {
      start("other", 1, "a2");
      start("other", 2, "a3");
      stop(3, 12);
      stop(4, 12);
      prediction["other"] = {.preempted = 2, .goes_down = true};
    } else if (race == "trade") {
      start("other", 1, "a1");
      history.runs.back().ended = second(10);
      start("other", 1, "a2", 15);
      prediction["other"] = {.lost = 1, .goes_down = true, .is_uncertain = true};
    }
    const auto check = [&] {
      tally = {};
      return check_prediction(history, prediction, "a1", second(9), second(30), &tally);
    };
    EXPECT_THAT(check(), finds("prediction"));
    prediction["web"].is_uncertain = true;
    EXPECT_EQ(check().empty(), race != "none");
    EXPECT_EQ(tally.excused, race == "none" ? 0 : 1);
    prediction["web"].lost = 1;
    EXPECT_THAT(check(), finds("prediction"));
  }
}

TEST_F(Checkers, no_stop_takes_an_app_below_its_minimum) {
  crowd();
  history.apps.at("web").revisions.back().min_available = 1;
  stop(0, 20);
  EXPECT_THAT(check_minimums(history), IsEmpty());
  stop(1, 30);
  EXPECT_THAT(check_minimums(history), finds("minAvailable"));
  start("web", 1, "a2", 25);
  EXPECT_THAT(check_minimums(history), IsEmpty());
}

}  // namespace
}  // namespace synod::sim::placement
