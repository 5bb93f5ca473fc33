#include <fmt/format.h>
#include <gmock/gmock.h>

#include "orchestration/controllers/projects/core/operation_json.h"

namespace synod::projects {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class ProjectLifecycle : public testing::Test {
 protected:
  static json::Value read(std::string_view text) { return json::parse(text).value_or({}); }

  // Its changes. A new leader takes over before each step.
  std::vector<std::string> play(const Request& request) {
    std::vector<std::string> changes;
    Projects projects;
    operation_ = *begin(request, apps_, &projects);
    while (!operation_.steps.empty()) {
      operation_ = *operation_from(to_json(operation_));
      const Call call = next_call(operation_);
      const std::string app = operation_.steps.front().object;
      json::Value answer = json::Value::object({{"deploymentId", "d"}});
      if (call.path == "/synod/v1/services") {
        const json::Value entry = json::Value(entry_).set("name", call.query.at("app"));
        answer.set("apps", json::Value::array().push(entry));
      } else if (call.method == "GET") {
        EXPECT_EQ(call.path, "/synod/v1/deployments/d");
        answer = deployment_;
      } else {
        std::string& line = changes.emplace_back(call.method + " " + app + " " + call.body);
        for (const char* name : {"gracePeriodSeconds", "ignoreConditions"}) {
          line += call.query.contains(name) ? fmt::format("?{}={}", name, call.query.at(name)) : "";
        }
        entry_ = call.method == "DELETE" ? running_ : entry_;
      }
      if (!advance(&operation_, &projects, app == rejected_ ? 422 : 200, answer)) {
        break;
      }
    }
    return changes;
  }

  const Key key_{"/p", "p"};
  const Names all_{"/p/db", "/p/web"};
  const json::Value::Array apps_ = read(R"([
    {"id": "/p/db", "labels": {"compose.project": "p"}},
    {"id": "/p/other"},
    {"id": "/p/web", "labels": {"compose.project": "p"}, "dependencies": ["/p/db"]}])")
                                       .items();
  const json::Value running_ = read(R"({"instances": 2, "tasks": [
    {"name": "p/db.1", "phase": "running", "ready": true},
    {"name": "p/db.2", "phase": "running", "ready": true}]})");
  const json::Value stopped_ = read(R"({"instances": 0,
    "versions": [{"changes": [{"field": "instances", "from": "2", "to": "0"}]}]})");
  json::Value entry_ = running_;
  json::Value deployment_ = read(R"({"state": "succeeded"})");
  std::string rejected_;
  Operation operation_;
};

TEST_F(ProjectLifecycle, APauseLastsUntilOneOfItsAppsIsTakenOver) {
  Projects projects;
  Operation paused =
      *begin({.project = key_, .stop = all_, .start = all_, .pause_seconds = 9}, apps_, &projects);
  for (int step = 0; step < 4; ++step) {
    EXPECT_FALSE(is_paused(paused));
    ASSERT_TRUE(advance(&paused, &projects, 200, deployment_));
  }
  paused = *operation_from(to_json(paused));
  EXPECT_TRUE(is_paused(paused));
  EXPECT_EQ(paused.request.pause_seconds, 9);
  EXPECT_TRUE(is_superseded(paused, {.project = key_, .start = all_}));
  EXPECT_FALSE(is_superseded(paused, {.project = key_, .start = {"/p/cache"}}));
  EXPECT_FALSE(notice_start(&paused, apps_[1]));
  EXPECT_TRUE(notice_start(&paused, apps_[2]));
  EXPECT_FALSE(is_paused(paused));
  ASSERT_FALSE(paused.steps.empty()) << "the other one would stay stopped";
  EXPECT_EQ(paused.steps.front().object, "p/db");
}

TEST_F(ProjectLifecycle, ASuspensionChangesNoAppAndEndsWithItsPause) {
  Projects projects;
  const Request asked{.project = key_, .stop = all_, .pause_seconds = 9, .suspends = true};
  Operation paused = *operation_from(to_json(*begin(asked, apps_, &projects)));
  ASSERT_EQ(paused.steps.size(), 2U);
  EXPECT_EQ(paused.steps.front().kind, Step::Kind::suspend);
  EXPECT_TRUE(keeps_suspended(paused));
  const Request stops_one{.project = key_, .stop = {"/p/web"}};
  EXPECT_TRUE(is_superseded(paused, stops_one));
  EXPECT_FALSE(strands_paused_service(paused, stops_one));
  Operation cancelled = paused;
  abort(&cancelled, "cancelled");
  EXPECT_FALSE(keeps_suspended(cancelled));
  EXPECT_TRUE(notice_start(&paused, apps_[2]));
  EXPECT_TRUE(paused.steps.empty());

  const Operation scaled =
      *begin({.project = key_, .stop = all_, .start = all_, .pause_seconds = 9}, apps_, &projects);
  EXPECT_TRUE(strands_paused_service(scaled, asked));
}

TEST_F(ProjectLifecycle, stop_takes_dependents_first_and_goes_on_after_a_failure) {
  rejected_ = "p/web";
  EXPECT_THAT(play({.project = key_, .stop = all_, .grace_seconds = 1}),
              ElementsAre(R"(PATCH p/web {"instances":0}?gracePeriodSeconds=1)",
                          R"(PATCH p/db {"instances":0}?gracePeriodSeconds=1)"));
  EXPECT_THAT(operation_.notes, ElementsAre("p/db is stopped"));
  EXPECT_THAT(operation_.failure, HasSubstr("p/web"));
}

TEST_F(ProjectLifecycle, only_restart_ignores_conditions) {
  EXPECT_THAT(play({.project = key_, .start = all_}), ElementsAre());
  EXPECT_THAT(play({.project = key_, .restart = all_}),
              ElementsAre("POST p/db ?ignoreConditions=true", "POST p/web ?ignoreConditions=true"));
  entry_ = stopped_;
  EXPECT_THAT(play({.project = key_, .start = {"/p/web"}}),
              ElementsAre(R"(PATCH p/web {"instances":2})"));
  EXPECT_THAT(play({.project = key_, .restart = {"/p/web"}}),
              ElementsAre(R"(PATCH p/web {"instances":2}?ignoreConditions=true)"));
}

TEST_F(ProjectLifecycle, an_edit_restarts_once_and_an_exited_replica_starts_alone) {
  EXPECT_THAT(
      play({.project = key_, .restart = {"/p/db"}, .changes = read(R"({"/p/db": {"files": []}})")}),
      ElementsAre(R"(PATCH p/db {"files":[]}?ignoreConditions=true)"));
  entry_ = read(R"({"instances": 2, "tasks": [
    {"name": "p/db.1", "phase": "running"}, {"name": "p/db.2", "phase": "failed"}]})");
  EXPECT_THAT(
      play(
          {.project = key_, .start = {"/p/db"}, .changes = read(R"({"/p/db": {"instances": 3}})")}),
      ElementsAre("DELETE p/db ", R"(PATCH p/db {"instances":3})"));
}

TEST_F(ProjectLifecycle, a_dependent_starts_only_after_a_success) {
  entry_ = stopped_;
  deployment_ = read(R"({"state": "running", "reason": "Starting"})");
  EXPECT_EQ(play({.project = key_, .start = all_}).size(), 1U);
  EXPECT_EQ(view_of(operation_)["wait"]["reason"].as_string(), "Starting");
  deployment_.set("apps", read(R"([{"failure": {"instance": "p/db.1", "message": "exit 3"}}])"));
  EXPECT_EQ(play({.project = key_, .start = all_}).size(), 1U);
  EXPECT_EQ(operation_.failure, "p/db: p/db.1 failed: exit 3");
}

TEST_F(ProjectLifecycle, rm_deletes_nothing_that_was_started_meanwhile) {
  EXPECT_THAT(play({.project = key_, .remove = all_, .only_ended = true}), ElementsAre());
  EXPECT_THAT(operation_.failure, HasSubstr("started meanwhile"));
}

TEST_F(ProjectLifecycle, the_later_of_opposite_commands_wins) {
  const Request stop{.project = key_, .stop = all_};
  const Request start{.project = key_, .start = all_};
  const Request up{.project = key_, .deploy = {apps_[0]}};
  const auto ends = [this](const Request& first, const Request& second) {
    Projects projects;
    return is_superseded(*begin(first, apps_, &projects), second);
  };
  EXPECT_TRUE(ends(stop, start) && ends(start, stop) && ends(stop, up) && ends(up, stop));
  EXPECT_TRUE(ends(start, {.project = key_, .remove = all_}));
  EXPECT_FALSE(ends(stop, stop) || ends(start, start));
  EXPECT_FALSE(ends({.project = key_, .stop = {"/p/web"}}, up));
}

TEST_F(ProjectLifecycle, it_reaches_only_the_projects_own_apps) {
  Projects projects;
  EXPECT_FALSE(begin({.project = key_, .stop = {"/p/other"}}, apps_, &projects));
  for (const char* field : {"stop", "start", "restart"}) {
    EXPECT_FALSE(request_from(to_json(Request{key_}).set(field, list_of({"/q/db"}))));
  }
  EXPECT_FALSE(request_from(to_json(Request{key_}).set("changes", read(R"({"/p/db": {}})"))));
}

}  // namespace
}  // namespace synod::projects
