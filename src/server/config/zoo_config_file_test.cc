// A zoo.cfg whose servers stand in a file of their own, before and after a change of members.
#include "server/config/zoo_config_file.h"

#include <gtest/gtest.h>

#include "sim/disk.h"

namespace synod::cli {
namespace {

constexpr char static_text[] =
    "# ours\r\ndataDir=/data\r\nclientPort=2181\r\n"
    "dynamicConfigFile = /conf/zoo.cfg.dynamic\r\n# the end\r\n";
constexpr char members[] = "server.1=a:1:2:participant;0.0.0.0:2181\n";

class DynamicConfig : public testing::Test {
 protected:
  DynamicConfig() {
    EXPECT_TRUE(disk_.make_directories("/conf") && disk_.make_directories("/data"));
    write("/conf/zoo.cfg", static_text);
    write("/data/myid", "1\n");
  }
  void write(const std::string& path, const std::string& text) {
    EXPECT_TRUE(ports::write_file_atomically(disk_, path, text));
  }
  std::string read(const std::string& path) {
    return ports::read_file(disk_, path, 1 << 20).value_or("none");
  }

  sim::ManualDiskClock clock_;
  sim::SimDisk disk_{clock_, 1};
};

TEST_F(DynamicConfig, IsReadWithTheFile) {
  const auto without = read_zoo_config(disk_, "/conf/zoo.cfg");
  ASSERT_FALSE(without);
  EXPECT_NE(without.error().message.find("dynamicConfigFile"), std::string::npos);
  write("/conf/zoo.cfg.dynamic", members);
  const auto config = read_zoo_config(disk_, "/conf/zoo.cfg");
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_EQ(config->servers.size(), 1U);
}

TEST_F(DynamicConfig, FollowsTheMembersAndKeepsTheRestOfTheFile) {
  const std::string changed = std::string(members) + "version=10000002a";
  const auto written = write_dynamic_config(disk_, "/conf/zoo.cfg", changed);
  ASSERT_TRUE(written) << written.error().message;
  EXPECT_TRUE(*written);
  EXPECT_EQ(read("/conf/zoo.cfg.dynamic.10000002a"), members);
  EXPECT_EQ(read("/conf/zoo.cfg"),
            "# ours\r\ndataDir=/data\r\nclientPort=2181\r\n"
            "dynamicConfigFile=/conf/zoo.cfg.dynamic.10000002a\r\n# the end\r\n");
  EXPECT_TRUE(read_zoo_config(disk_, "/conf/zoo.cfg"));
  EXPECT_FALSE(write_dynamic_config(disk_, "/conf/zoo.cfg", changed).value_or(true));
  // One that keeps its servers itself stays as it is.
  write("/conf/zoo.cfg", "dataDir=/data\n#dynamicConfigFile=/no\ndynamicConfigFiles=/no\n");
  EXPECT_FALSE(write_dynamic_config(disk_, "/conf/zoo.cfg", changed).value_or(true));
}

// write_dynamic_config() writes the new members, and then names them in zoo.cfg.
TEST_F(DynamicConfig, AServerKilledBetweenBothWritesStartsWithTheNewMembers) {
  const std::string others = "server.2=b:1:2:participant;0.0.0.0:2181\n";
  write("/conf/zoo.cfg", "dataDir=/data\ndynamicConfigFile=/conf/zoo.cfg.dynamic.10000002a\n");
  write("/conf/zoo.cfg.dynamic.10000002a", others);
  EXPECT_FALSE(read_zoo_config(disk_, "/conf/zoo.cfg"));
  write("/conf/zoo.cfg.dynamic.next", "left by ZooKeeper\n");
  write("/conf/zoo.cfg.dynamic.100000100", others + members);
  write("/conf/zoo.cfg.dynamic.9", others);
  const auto config = read_zoo_config(disk_, "/conf/zoo.cfg");
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_EQ(config->servers.size(), 2U);
}

TEST_F(DynamicConfig, InitializeCountsForOneStart) {
  coordinator::ZooConfig config;
  config.data_dir = "/data";
  EXPECT_FALSE(take_initialize_file(disk_, config).value_or(true));
  write("/data/initialize", "");
  EXPECT_TRUE(take_initialize_file(disk_, config).value_or(false));
  EXPECT_FALSE(take_initialize_file(disk_, config).value_or(true));
}

TEST(KeyStores, AreLookedAtBeforeAnythingIsFounded) {
  coordinator::ZooConfig config;
  EXPECT_TRUE(check_key_stores(config));
  config.secure_client_port = 2281;
  config.client_tls.files.certificate_path = "/no/such/store.jks";
  config.client_tls.client_auth = coordinator::TlsKeys::Certificates::none;
  EXPECT_EQ(check_key_stores(config).error().message,
            "/no/such/store.jks: No such file or directory");
}

}  // namespace
}  // namespace synod::cli
