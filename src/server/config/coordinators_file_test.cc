#include "server/config/coordinators_file.h"

#include <gtest/gtest.h>

#include "test/real/real.h"

namespace synod::cli {
namespace {

TEST(CoordinatorsFile, the_next_server_and_commands_know_what_one_has_learned) {
  const test::TemporaryDirectory directory;
  const std::string zk = "zk://h1:2181/mesos?tls=/t.pem&login=/l";
  const auto given = zkclient::parse_connect_string(zk).value();
  test::Real real;
  const auto keep = [&](const zkclient::ConnectString& connect) {
    return keep_coordinators(real.lane(), directory.path() + "/work", connect);
  };
  keep(given)->learn({{"10.0.0.1", 2181}, {"fd00::2", 2182}});
  ASSERT_TRUE(real.eventually([&] { return !keep(given)->servers().empty(); }));
  EXPECT_EQ(keep(given)->servers(),
            (std::vector<ports::HostPort>{{"10.0.0.1", 2181}, {"fd00::2", 2182}}));
  EXPECT_EQ(with_kept_coordinators(zk, {directory.path() + "/work", "/nowhere"}),
            "zk://h1:2181,10.0.0.1:2181,[fd00::2]:2182/mesos?ca=/t.pem&tls=/t.pem&login=/l");
}

TEST(CoordinatorsFile, counts_for_the_servers_that_were_given_alone) {
  const test::TemporaryDirectory directory;
  test::Real real;
  const auto one = zkclient::parse_connect_string("zk://h1/mesos").value();
  const auto other = zkclient::parse_connect_string("zk://h2/mesos").value();
  keep_coordinators(real.lane(), directory.path(), one)->learn({{"10.0.0.1", 2181}});
  ASSERT_TRUE(real.eventually(
      [&] { return !keep_coordinators(real.lane(), directory.path(), one)->servers().empty(); }));
  EXPECT_TRUE(keep_coordinators(real.lane(), directory.path(), other)->servers().empty());
  EXPECT_EQ(with_kept_coordinators("zk://h2:2181/mesos", {directory.path()}), "zk://h2:2181/mesos");
  EXPECT_EQ(with_kept_coordinators("", {directory.path()}), "");
}

}  // namespace
}  // namespace synod::cli
