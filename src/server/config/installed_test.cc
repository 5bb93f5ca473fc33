#include "server/config/installed.h"

#include <gtest/gtest.h>

namespace synod::cli {
namespace {

TEST(Installed, commands_read_settings_as_systemd_does) {
  const std::string text =
      "#A=no\nA=plain\nB=\"zk://h1:2181/mesos\"\nC = 'x y' \nD=a\\ "
      "b\\\"\nE=\nA=last\nF=\"a\"b'c'\n";
  EXPECT_EQ(setting_in(text, "A"), "last");
  EXPECT_EQ(setting_in(text, "B"), "zk://h1:2181/mesos");
  EXPECT_EQ(setting_in(text, "C"), "x y");
  EXPECT_EQ(setting_in(text, "D"), "a b\"");
  EXPECT_EQ(setting_in(text, "E"), "");
  EXPECT_EQ(setting_in(text, "F"), "abc");
  EXPECT_EQ(setting_in(text, "G"), "");
}

}  // namespace
}  // namespace synod::cli
