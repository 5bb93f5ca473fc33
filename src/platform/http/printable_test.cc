#include "platform/http/printable.h"

#include <gtest/gtest.h>

#include <random>

#include "platform/json/value.h"

namespace synod::http {
namespace {

TEST(Printable, escapes_what_steers_a_terminal_or_is_no_utf8) {
  EXPECT_EQ(printable("a\x1b[2J\r\n\x7f"), R"(a\x1b[2J\x0d\x0a\x7f)");
  EXPECT_EQ(printable("\xc2\x9b"), R"(\xc2\x9b)");
  EXPECT_EQ(printable("\xff\xc0\x80\xed\xa0\x80"), R"(\xff\xc0\x80\xed\xa0\x80)");
  EXPECT_EQ(printable("größe 漢 😀"), "größe 漢 😀");
}

TEST(Printable, cuts_between_characters) {
  EXPECT_EQ(printable("aö", 2), "a");
  EXPECT_EQ(printable("a\n", 4), "a");
}

TEST(Printable, any_bytes_become_text_that_json_carries_unchanged) {
  std::mt19937 chance(1);
  for (int round = 0; round < 5000; ++round) {
    std::string bytes(chance() % 40, ' ');
    for (char& byte : bytes) {
      byte = static_cast<char>(chance());
    }
    const std::string text = printable(bytes, 60);
    ASSERT_LE(text.size(), 60U);
    ASSERT_EQ(printable(text), text);
    const auto again = json::parse(json::to_string(json::Value(text)));
    ASSERT_TRUE(again) << text;
    ASSERT_EQ(again->as_string(), text);
  }
}

}  // namespace
}  // namespace synod::http
