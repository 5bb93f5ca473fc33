#include "orchestration/master/views/part_rows.h"

#include <gtest/gtest.h>

#include "test/real/callers.h"

namespace synod::master {
namespace {

std::string why_text_for(const std::string& caller, const std::string& why) {
  json::Rows all("life");
  json::Rows seen("life");
  all.put("apps", "shop/web", R"({"why":)" + why + "}");
  AppsSeen().take(test::pass_of(caller), all, seen);
  const json::Value row = json::parse(*seen.find("apps", "shop/web")).value_or({});
  return std::string(row["why"]["text"].as_string());
}

TEST(PartRows, output_is_for_readers_however_it_is_worded) {
  const std::string why = R"({"kind":"fails","text":"exit 3, saying key=7","summary":"exit 3"})";
  EXPECT_EQ(why_text_for("ann", why), "exit 3, saying key=7");
  EXPECT_EQ(why_text_for("gil", why), "exit 3");
}

TEST(PartRows, a_text_without_output_is_for_everybody) {
  EXPECT_EQ(why_text_for("gil", R"({"kind":"fails","text":"exit 3","summary":null})"), "exit 3");
}

TEST(PartRows, the_text_of_an_older_scheduler_is_withheld) {
  EXPECT_EQ(why_text_for("gil", R"({"kind":"fails","text":"exit 3, saying key=7"})"), "fails");
}

}  // namespace
}  // namespace synod::master
