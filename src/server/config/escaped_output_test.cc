#include "server/config/escaped_output.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace synod::cli {
namespace {

TEST(EscapedOutput, escapes_controls_and_keeps_text) {
  EXPECT_EQ(escape_controls("a\x1b[31m\r\x7f\n\t"), "a\\u001b[31m\\u000d\\u007f\n\t");
  EXPECT_EQ(escape_controls("\xc2\x9b"), "\\u009b");
  EXPECT_EQ(escape_controls("£ 数据 Û"), "£ 数据 Û");
  EXPECT_EQ(escape_to_one_line("a\nb"), "a\\u000ab");
}

TEST(EscapedOutput, escapes_what_reorders_a_line) {
  for (const unsigned code :
       {0x202aU, 0x202bU, 0x202cU, 0x202dU, 0x202eU, 0x2066U, 0x2067U, 0x2068U, 0x2069U}) {
    const std::string text{'a', '\xe2', static_cast<char>(0x80 | (code >> 6 & 0x3f)),
                           static_cast<char>(0x80 | (code & 0x3f)), 'b'};
    EXPECT_EQ(escape_controls(text), fmt::format("a\\u{:04x}b", code));
  }
  EXPECT_EQ(escape_controls("… – ⁰ שלום"), "… – ⁰ שלום");
}

TEST(EscapedOutput, spells_out_the_controls_of_json_strings) {
  EXPECT_EQ(escape_json_strings(R"({"a\n":"\u001b\t"})"), R"({"a\\n":"\\u001b\\t"})");
  EXPECT_EQ(escape_json_strings(R"(["\\n","\"","\u00e9"])"), R"(["\\n","\"","\u00e9"])");
  EXPECT_EQ(escape_json_strings("\\"), "\\");
}

TEST(EscapedOutput, a_failed_write_stays_in_the_stream) {
  std::FILE* full = std::fopen("/dev/full", "we");
  ASSERT_NE(full, nullptr);
  stdio::println(full, "{:100000}", "more than a buffer");
  EXPECT_NE(std::ferror(full), 0);
  static_cast<void>(std::fclose(full));
}

}  // namespace
}  // namespace synod::cli
