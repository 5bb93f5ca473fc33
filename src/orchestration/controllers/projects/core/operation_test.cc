#include <gmock/gmock.h>

#include "orchestration/controllers/projects/core/network_scopes.h"
#include "orchestration/controllers/projects/core/networks.h"
#include "orchestration/controllers/projects/core/operation_json.h"

namespace synod::projects {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

json::Value parsed(std::string_view text) { return json::parse(text).value_or({}); }

class ProjectOperations : public testing::Test {
 protected:
  // What it deletes. A new leader takes over before each step.
  std::vector<std::string> play(const Request& request, int status_of_checks = 200) {
    std::vector<std::string> deleted;
    for (auto one = begin(request, apps_, &projects_); one && !one->steps.empty();
         one = operation_from(to_json(*one))) {
      const Step step = one->steps.front();
      const bool checks = step.kind == Step::Kind::check_volume;
      if (next_call(*one).method == "DELETE" && !checks) {
        deleted.push_back(step.object);
      }
      EXPECT_FALSE(advance(&*one, &projects_, 503, {}));
      EXPECT_TRUE(advance(&*one, &projects_, checks ? status_of_checks : 200, answer_));
    }
    return deleted;
  }

  const Key key_{"/a-b", "a_b"};
  const json::Value::Array apps_ = parsed(R"([
    {"id": "/a-b/db", "labels": {"compose.project": "a_b", "compose.secrets": "old=1"}},
    {"id": "/a-b/web", "labels": {"compose.project": "a_b"}, "dependencies": ["/a-b/db"]},
    {"id": "/a-b/other",
     "container": {"docker": {"parameters": [{"key": "volume", "value": "shared:/s"}]}}}])")
                                       .items();
  json::Value answer_ = parsed(R"({"state": "succeeded", "volumes": [
    {"type": "named", "path": "p", "name": "data", "project": "/a-b"},
    {"type": "named", "path": "p", "name": "former", "project": "/a-b"},
    {"type": "named", "path": "p", "name": "shared", "project": "/a-b"},
    {"type": "named", "path": "p", "name": "own", "project": "/a-b:db", "project_name": "a_b"},
    {"type": "named", "path": "p", "name": "alike", "project": "/a-b:db", "project_name": "a-b"}]})");
  const Request down_{.project = key_,
                      .remove = {"/a-b/db", "/a-b/web"},
                      .prunes = true,
                      .volumes = {"data", "shared"},
                      .anonymous_of = {"/a-b/db"}};
  Projects projects_;
};

TEST_F(ProjectOperations, down_deletes_only_what_is_owned_and_unused) {
  EXPECT_THAT(play(down_), ElementsAre("a-b/web", "a-b/db", "/a-b/old", "data", "own"));
  EXPECT_EQ(projects_[key_], (Project{.volumes = {"former", "shared"}}));
  EXPECT_EQ(group_for(projects_, "a_b"), "/a-b");
  EXPECT_THAT(group_for(projects_, "a-b"), HasSubstr("/a-b/p"));
  EXPECT_FALSE(begin({.project = {"/a-b", "a-b"}}, {}, &projects_));
  EXPECT_FALSE(begin({.project = key_, .remove = {"/a-b/other"}}, apps_, &projects_));
}

TEST_F(ProjectOperations, a_missing_permission_deletes_nothing) {
  EXPECT_THAT(play(down_, 403), ElementsAre());
}

TEST_F(ProjectOperations, a_secret_stays_if_it_is_external_or_the_deployment_fails) {
  const Request up{.project = key_, .deploy = {apps_[1]}, .prunes = true};
  EXPECT_THAT(play(up), ElementsAre("/a-b/old"));
  EXPECT_THAT(play({.project = key_, .external = {"/a-b/old"}, .prunes = true}), ElementsAre());
  answer_.set("state", "rolled_back");
  EXPECT_THAT(play(up), ElementsAre());
}

TEST_F(ProjectOperations, up_deploys_after_a_move_and_restarts_the_service_if_that_fails) {
  const auto step_after = [this](int status, std::string_view outcome) {
    auto one =
        begin({.project = key_, .deploy = {apps_[0]}, .moves = parsed(R"({"/a-b/db":"S1"})")},
              apps_, &projects_);
    const json::Value copying = parsed(R"({"id": "m", "step": "copying", "state": "succeeded"})");
    while (advance(&*one, &projects_, 200, copying)) {
      one = operation_from(to_json(*one));
    }
    EXPECT_EQ(next_call(*one).path, "/synod/v1/volume-operations/m");
    EXPECT_TRUE(advance(&*one, &projects_, status, parsed(outcome)));
    EXPECT_EQ(one->steps.size(), 1U);
    return std::pair(one->steps.front().kind, one->failure.empty());
  };
  const std::pair restarts(Step::Kind::start_app, false);
  EXPECT_EQ(step_after(200, R"({"step": "done"})"), std::pair(Step::Kind::deploy, true));
  EXPECT_EQ(step_after(200, R"({"step": "done", "failure": {"message": "full"}})"), restarts);
  EXPECT_EQ(step_after(404, "{}"), restarts);
  EXPECT_FALSE(
      begin({.project = key_, .moves = parsed(R"({"/a-b/other":"S1"})")}, apps_, &projects_));
}

TEST_F(ProjectOperations, the_later_of_up_and_down_wins) {
  const Request up{.project = key_, .deploy = {apps_[0]}};
  for (const Request* first : {&up, &down_}) {
    for (const Request* second : {&up, &down_}) {
      EXPECT_EQ(is_superseded(*begin(*first, apps_, &projects_), *second), first != second);
    }
  }
}

TEST_F(ProjectOperations, a_request_stays_in_its_group) {
  for (const char* field : {"remove", "secrets", "anonymous_of", "deploy", "unknown", "prune"}) {
    for (const char* path : {"/pay/db", "/a-b/../pay", "/a-b/x/db", "/a-b", "/a-b/.."}) {
      EXPECT_FALSE(request_from(to_json(down_).set(field, list_of({path})))) << field << path;
    }
  }
}

TEST(ProjectNetworks, a_name_of_two_projects_is_reported_unless_one_is_nearer) {
  json::Value site = parsed(R"({"labels": {"compose.project": "s", "discovery.names": "n:db"}})");
  json::Value tool =
      parsed(R"({"labels": {"discovery.names": "x:t", "discovery.networks": "x=s_n"}})");
  const json::Value::Array apps = {site.set("id", "/prod/s/db"), site.set("id", "/test/s/db")};
  EXPECT_THAT(ambiguous_networks({{}, {tool.set("id", "/t/t")}}, apps),
              ElementsAre(HasSubstr("/prod/s and /test/s")));
  EXPECT_THAT(ambiguous_networks({{}, {tool.set("id", "/test/t/t")}}, apps), ElementsAre());
}

TEST(ProjectNetworks, a_project_keeps_the_scope_in_which_it_found_a_network) {
  const auto app = [](const char* id, const char* labels) {
    return json::Value::object({{"id", id}, {"labels", parsed(labels)}});
  };
  const auto scopes = [](const json::Value& one, const json::Value::Array& deployed) {
    return std::string(
        with_network_scopes(one, deployed)["labels"]["compose.network_scopes"].as_string());
  };
  const char* owner = R"({"compose.project": "s", "discovery.names": "n:db"})";
  const char* guest = R"({"discovery.names": "x:t", "discovery.networks": "x=s_n"})";
  const json::Value prod = app("/prod/s/db", owner);
  const json::Value test = app("/test/s/db", owner);
  const json::Value tool = app("/test/t/t", guest);
  EXPECT_EQ(scopes(tool, {prod, test}), "s_n=test/");
  EXPECT_EQ(scopes(tool, {prod}), "");
  EXPECT_EQ(scopes(tool, {prod, test, tool}), "") << "it would restart";
  const json::Value scoped = with_network_scopes(tool, {prod, test});
  EXPECT_EQ(scopes(tool, {prod, scoped}), "s_n=test/");
  EXPECT_EQ(scopes(app("/test/t/t-run-1", guest), {prod, scoped}), "s_n=test/");
}

}  // namespace
}  // namespace synod::projects
