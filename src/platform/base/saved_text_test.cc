#include "platform/base/saved_text.h"

#include <gtest/gtest.h>

namespace synod {
namespace {

using namespace std::string_view_literals;

TEST(SavedText, marks_go_and_the_text_stays) {
  EXPECT_EQ(to_utf8("a=1\n"), "a=1\n");
  EXPECT_EQ(to_utf8("\xef\xbb\xbf"
                    "a=1"),
            "a=1");
  EXPECT_EQ(to_utf8("\xff\xfe"
                    "a\0=\0\xe9\0"sv),
            "a=\xc3\xa9");
  EXPECT_EQ(to_utf8("\xfe\xff\0a\x20\xac\xd8\x3d\xde\x00"sv), "a\xe2\x82\xac\xf0\x9f\x98\x80");
}

TEST(SavedText, what_is_no_utf16_is_replaced) {
  EXPECT_EQ(to_utf8("\xfe\xff\xd8\x3d\0a"sv),
            "\xef\xbf\xbd"
            "a");
  EXPECT_EQ(to_utf8("\xfe\xff\xdc\x00\0"sv), "\xef\xbf\xbd\xef\xbf\xbd");
  EXPECT_EQ(to_utf8("\xff\xfe"), "");
}

}  // namespace
}  // namespace synod
