#include "cli/client/named.h"

#include <gtest/gtest.h>

namespace synod::cli {
namespace {

Known known() {
  const auto json = json::parse(R"({
    "apps": [
      {"name": "web", "tasks": [
        {"name": "web.1", "task_id": "web.1.aa-1", "old": true},
        {"name": "web.1", "task_id": "web.1.aa-2", "old": false},
        {"name": "web.2", "task_id": "", "old": false}]},
      {"name": "team/db", "tasks": [{"name": "team/db.1", "task_id": "team_db.1.bb-1"}]},
      {"name": "job.backup-2026", "tasks": []}],
    "jobs": [{"job": {"id": "backup"}}],
    "tasks": [
      {"id": "web.1.aa-1", "name": "web.1", "state": "TASK_KILLING", "framework": "synod-services"},
      {"id": "web.1.aa-2", "name": "web.1", "state": "TASK_RUNNING", "framework": "synod-services"},
      {"id": "driver-7f", "name": "spark", "state": "TASK_RUNNING", "framework": "spark"},
      {"id": "driver-7a", "name": "pi", "state": "TASK_RUNNING", "framework": "spark"},
      {"id": "driver-1", "name": "pi", "state": "TASK_FINISHED", "framework": "spark"}]})");
  return {(*json)["apps"], (*json)["jobs"], (*json)["tasks"]};
}

// "kind name app task", or the error's text.
std::string read(const std::string& typed) {
  const auto found = find_named(known(), typed);
  if (!found) {
    return found.error().message;
  }
  constexpr const char* kinds[] = {"app", "job", "instance", "task"};
  return std::string(kinds[static_cast<int>(found->kind)]) + " " + found->name + " " + found->app +
         " " + found->task_id;
}

TEST(Named, all_ways_to_write_a_name) {
  for (const char* typed : {"web", "/web", "web/"}) {
    EXPECT_EQ(read(typed), "app web web ");
  }
  EXPECT_EQ(read("/team/db"), "app team/db team/db ");
  EXPECT_EQ(read("/backup"), "job backup  ");
  EXPECT_EQ(read("/web.1"), "instance web.1 web web.1.aa-2");
  EXPECT_EQ(read("web.2"), "instance web.2 web ");
  EXPECT_EQ(read("team_db.1.bb-1"), "instance team/db.1 team/db team_db.1.bb-1");
  EXPECT_EQ(read("web.1.aa-2"), "instance web.1 web web.1.aa-2");
  EXPECT_EQ(read("driver-7f"), "task driver-7f  driver-7f");
  EXPECT_EQ(read("pi"), "task driver-7a  driver-7a");
  EXPECT_EQ(read("driver-1"), "task driver-1  driver-1");
}

TEST(Named, a_beginning_counts_if_it_fits_one_task) {
  EXPECT_EQ(read("driver-7f"), "task driver-7f  driver-7f");
  EXPECT_EQ(read("driver-7"), "\"driver-7\" is ambiguous: driver-7f driver-7a");
  EXPECT_EQ(read("web.1.a"), "instance web.1 web web.1.aa-2");
  // Of an app's task it tells more than the instance's name.
  EXPECT_EQ(read("we"), "there is no app, job or task \"we\"; did you mean web?");
}

TEST(Named, unknown_names_get_the_nearest_ones) {
  EXPECT_EQ(read("db"), "there is no app, job or task \"db\"; did you mean team/db?");
  EXPECT_EQ(read("wbe"), "there is no app, job or task \"wbe\"; did you mean web?");
  EXPECT_EQ(read("bakcup"), "there is no app, job or task \"bakcup\"; did you mean backup?");
  EXPECT_EQ(read("web.7"), "there is no app, job or task \"web.7\"; did you mean web?");
  EXPECT_EQ(read("entirely-else"), "there is no app, job or task \"entirely-else\"");
  EXPECT_EQ(read("/"), "\"/\" is not a valid name");
}

}  // namespace
}  // namespace synod::cli
