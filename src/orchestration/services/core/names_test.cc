#include "orchestration/services/core/names.h"

#include <gtest/gtest.h>

namespace synod::services::core {
namespace {

TEST(Names, are_paths_of_names_of_hosts) {
  for (const char* good : {"web", "a/b/c", "v2.web", "a-b/0"}) {
    EXPECT_EQ(wrong_with_name(good), std::nullopt) << good;
  }
  for (const char* bad : {"", "Web", "a//b", "/a", "a_b", "-a", "a-", "a..b", "a/tasks", "ü"}) {
    EXPECT_NE(wrong_with_name(bad), std::nullopt) << bad;
  }
  EXPECT_NE(wrong_with_name(std::string(64, 'a')), std::nullopt);
}

TEST(Names, are_found_from_where_they_are_written) {
  EXPECT_EQ(absolute_name("/a/b", "x"), "a/b");
  EXPECT_EQ(absolute_name("b", "a"), "a/b");
  EXPECT_EQ(absolute_name("../db", "shop/web"), "shop/db");
  EXPECT_EQ(absolute_name("//web/", ""), "web");
  EXPECT_EQ(app_of_task("team_web.v2.1.5f3a1c22-7"), "team/web.v2");
  EXPECT_EQ(app_of_task("web.1.5f3a1c22-7"), "web");
  EXPECT_TRUE(is_within("a/b/c", "a/b"));
  EXPECT_FALSE(is_within("a/bc", "a/b"));
}

}  // namespace
}  // namespace synod::services::core
