#include "server/roles/conversion.h"

#include <gtest/gtest.h>

namespace synod::cli {
namespace {

TEST(Conversion, keeps_the_operators_settings_and_can_be_repeated) {
  const std::string generated = "# join\ntickTime=1000\nsslQuorum=true\nserver.1=a:1:2;;3\n";
  const std::string merged = with_own_settings(
      generated, "# join\r\n tickTime = 500\r\nclientPort=2181\r\nserver.1=a:1:2;3\r\nsnapCount=9");
  EXPECT_EQ(merged, "# join\n tickTime = 500\nsnapCount=9\nsslQuorum=true\nserver.1=a:1:2;;3\n");
  EXPECT_EQ(with_own_settings(generated, merged), merged);
}

TEST(Conversion, takes_only_coordinators_of_join) {
  const auto members = members_with_tls(
      "server.1=a:2888:3888:participant;a:2181\nserver.2=b:2888:3888:participant;;b:2181\nversion="
      "1");
  ASSERT_TRUE(members);
  EXPECT_EQ(joining_list(*members),
            "server.1=a:2888:3888:participant;;a:2181,server.2=b:2888:3888:participant;;b:2181");
  EXPECT_FALSE(members_with_tls("server.1=a:31001:31002:participant;a:31000\nversion=1"));
}

}  // namespace
}  // namespace synod::cli
