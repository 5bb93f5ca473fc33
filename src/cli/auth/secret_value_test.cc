#include "cli/auth/secret_value.h"

#include <gtest/gtest.h>

namespace synod::cli {
namespace {

TEST(SecretValue, one_line_of_text_loses_its_whole_line_ending) {
  for (const std::string line : {"tiger", " a\tb ", "gr\xc3\xbc\xc3\x9f"}) {
    for (const char* ending : {"", "\n", "\r\n"}) {
      EXPECT_EQ(without_line_ending(line + ending), line);
    }
  }
}

TEST(SecretValue, anything_else_keeps_every_byte) {
  using namespace std::string_literals;
  for (const std::string& value : {"a\nb\n"s, "a\r\nb\r\n"s, "a\n\n"s, "a\r"s, "\x80\xc8\xc9\n"s,
                                   "k\0y\n"s, "\x01\x02\r\n"s}) {
    EXPECT_EQ(without_line_ending(value), value);
  }
}

}  // namespace
}  // namespace synod::cli
