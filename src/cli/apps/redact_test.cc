#include "cli/apps/redact.h"

#include <gtest/gtest.h>

namespace synod::cli {
namespace {

TEST(Redact, passwords_leave_addresses) {
  EXPECT_EQ(without_passwords("postgres://ann:s3cret@db:5432/shop"),
            "postgres://ann:...@db:5432/shop");
  EXPECT_EQ(without_passwords("a http://h:80/x@y, http://u:p@h/"),
            "a http://h:80/x@y, http://u:...@h/");
  EXPECT_EQ(without_passwords("http://ann@h/"), "http://ann@h/");
  EXPECT_EQ(without_passwords("plain: text"), "plain: text");
}

TEST(Redact, variables_are_judged_by_their_names) {
  EXPECT_TRUE(is_secret("env.DB_PASSWORD"));
  EXPECT_TRUE(is_secret("env.github_token"));
  EXPECT_FALSE(is_secret("env.COLOUR"));
  EXPECT_FALSE(is_secret("cmd"));
}

TEST(Redact, values_keep_their_form) {
  const auto env = json::parse(
      R"({"DB_PASSWORD":"s3cret","KEYS":["a"],"HOME":"/srv","DB":"pg://ann:s3cret@db/","N":3,"TOKEN":null})");
  ASSERT_TRUE(env);
  EXPECT_EQ(json::to_string(without_secrets("env", *env)),
            R"json({"DB_PASSWORD":"(not shown)","KEYS":["(not shown)"],"HOME":"/srv",)json"
            R"json("DB":"pg://ann:...@db/","N":3,"TOKEN":null})json");
  EXPECT_EQ(without_secrets("env.API_KEY", "s3cret").as_string(), "(not shown)");
  EXPECT_EQ(without_secrets("instances", 3).as_int(), 3);
}

}  // namespace
}  // namespace synod::cli
