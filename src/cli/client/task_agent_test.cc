#include "cli/client/task_agent.h"

#include <gtest/gtest.h>

namespace synod::cli {
namespace {

ClusterView view_of(const std::string& tasks) {
  return ClusterView{json::parse("{\"tasks\":[" + tasks + "]}").value()};
}

std::string task(const std::string& id, const std::string& name, const std::string& state,
                 int started = 0) {
  return R"({"id":")" + id + R"(","name":")" + name + R"(","state":"TASK_)" + state +
         R"(","started_at_ms":)" + std::to_string(started) + "}";
}

// The id that is meant, or the error's text.
std::string found(const ClusterView& view, const std::string& typed, Living living = Living::only) {
  const auto one = find_task(view, typed, living);
  return one ? std::string((*one)["id"].as_string()) : one.error().message;
}

TEST(FindTask, people_name_tasks_in_many_ways) {
  const ClusterView view = view_of(
      task("web.1.aa-1", "web.1", "FAILED", 1) + "," + task("web.1.ab-2", "web.1", "RUNNING", 2) +
      "," + task("web.2.cc-1", "web.2", "RUNNING", 2) + "," + task("db.1.dd-1", "db.1", "RUNNING") +
      "," + task("17", "job", "FINISHED", 3) + "," + task("18", "job", "FINISHED", 4));
  EXPECT_EQ(found(view, "web.1"), "web.1.ab-2");
  EXPECT_EQ(found(view, "web.2.cc-1"), "web.2.cc-1");
  EXPECT_EQ(found(view, "web.2.c"), "web.2.cc-1");
  EXPECT_EQ(found(view, "db"), "db.1.dd-1");
  EXPECT_EQ(found(view, "d"), "db.1.dd-1");
  EXPECT_EQ(found(view, "web"), "\"web\" is ambiguous: web.1 web.2");
  EXPECT_EQ(found(view, "we"), "\"we\" is ambiguous: web.1 web.2");
  EXPECT_EQ(found(view, "job"), "no task \"job\" runs");
  EXPECT_EQ(found(view, "job", Living::preferred), "18");
  EXPECT_EQ(found(view, "17", Living::preferred), "17");
  EXPECT_EQ(found(view, "web.1.aa-1", Living::preferred), "web.1.aa-1");
  EXPECT_EQ(found(view, "", Living::preferred), "no task \"\" is known");
}

TEST(FindTask, tasks_of_one_name_are_told_by_their_ids) {
  const ClusterView view = view_of(task("1", "job", "RUNNING") + "," + task("2", "job", "RUNNING"));
  EXPECT_EQ(found(view, "job"), "\"job\" is ambiguous: 1 2");
}

}  // namespace
}  // namespace synod::cli
