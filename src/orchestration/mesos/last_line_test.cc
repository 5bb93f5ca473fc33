#include "orchestration/mesos/last_line.h"

#include <gtest/gtest.h>

namespace synod::mesos {
namespace {

TEST(LastLine, some_more_are_told_in_their_order) {
  EXPECT_EQ(last_lines_in("1\n2\n\n3\r\n4\n5\n6\n"),
            (std::vector<std::string>{"2", "3", "4", "5", "6"}));
  EXPECT_EQ(last_lines_in("alone"), std::vector<std::string>{"alone"});
  EXPECT_TRUE(last_lines_in("\n\n").empty());
}

TEST(LastLineTest, is_the_last_that_says_something) {
  const std::pair<std::string, std::string> cases[] = {
      {"", ""},
      {"\n\r\n \n", ""},
      {"one", "one"},
      {"one\ntwo\n", "two"},
      {"one\r\ntwo\r\n\r\n", "two"},
      {"10 %\r50 %\r", "50 %"},
      {"one\n\x1b[31mno such table\x1b[0m: x\n\x1b[0m\n", "no such table: x"},
      {"\x1b[", ""},
      {"a\tb\x07", "a b"},
      {"caf\xc3\xa9 \xff\xc3", "caf\xc3\xa9"},
  };
  for (const auto& [text, line] : cases) {
    EXPECT_EQ(last_line_in(text), line) << text;
  }
}

TEST(LastLineTest, is_cut_between_characters) {
  std::string text;
  std::string cut;
  for (int i = 0; i < 300; ++i) {
    text += "\xe2\x82\xac";
    cut += i < 200 ? "\xe2\x82\xac" : "";
  }
  EXPECT_EQ(last_line_in("x\n" + text + "\n"), cut + "...");
}

TEST(LastLineTest, is_read_from_the_status_that_says_it) {
  ::mesos::v1::TaskStatus status;
  EXPECT_EQ(last_line_of(status), "");
  set_last_lines({}, &status);
  EXPECT_FALSE(status.has_labels());
  set_last_lines({"opens the database", "no such table"}, &status);
  EXPECT_EQ(last_lines_of(status), "opens the database\nno such table");
  EXPECT_EQ(last_line_of(status), "no such table");
}

}  // namespace
}  // namespace synod::mesos
