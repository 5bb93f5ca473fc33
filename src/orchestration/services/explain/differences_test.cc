#include "orchestration/services/explain/differences.h"

#include <gtest/gtest.h>

namespace synod::services {
namespace {

std::string between(const std::string& before, const std::string& after) {
  std::string all;
  for (const Difference& one : differences(*json::parse(before), *json::parse(after))) {
    all += (all.empty() ? "" : ", ") + one.path + " " + json::to_string(one.before) + ">" +
           json::to_string(one.after);
  }
  return all;
}

TEST(Differences, name_the_smallest_field_that_is_another) {
  EXPECT_EQ(between(R"({"a":1,"b":{"c":[1,2]}})", R"({"a":1,"b":{"c":[1,2]}})"), "");
  EXPECT_EQ(between(R"({"env":{"A":"1","B":"2"}})", R"({"env":{"A":"3","C":"4"}})"),
            R"(env.A "1">"3", env.C null>"4", env.B "2">null)");
  EXPECT_EQ(between(R"({"c":[{"p":"/","n":1}]})", R"({"c":[{"p":"/x","n":1}]})"),
            R"(c.0.p "/">"/x")");
  EXPECT_EQ(between(R"({"c":[{"p":1}]})", R"({"c":[]})"), R"(c [{"p":1}]>[])");
  EXPECT_EQ(between(R"({"args":["a","b"]})", R"({"args":["a","c"]})"),
            R"(args ["a","b"]>["a","c"])");
  EXPECT_EQ(between(R"({})", R"({"container":{"docker":{"image":"x"}}})"),
            R"(container.docker.image null>"x")");
  EXPECT_EQ(between(R"({"u":"disabled"})", R"({"u":{"x":0}})"), R"(u "disabled">{"x":0})");
}

}  // namespace
}  // namespace synod::services
