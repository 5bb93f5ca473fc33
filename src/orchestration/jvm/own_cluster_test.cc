#include "orchestration/jvm/own_cluster.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace synod::jvm {
namespace {

class OwnClusterTest : public testing::Test {
 protected:
  OwnClusterTest() { EXPECT_NE(::mkdtemp(folder.data()), nullptr); }
  ~OwnClusterTest() override { std::filesystem::remove_all(folder); }

  void put(const std::string& name, const std::string& text) const {
    const std::filesystem::path path = folder + "/" + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text;
  }

  std::string folder = testing::TempDir() + "own_cluster.XXXXXX";
  const ports::HostPort any{"leader.master.synod", 5050};
};

TEST_F(OwnClusterTest, a_task_follows_its_files) {
  put("authority.pem", "CA");
  const std::map<std::string, std::string> variables{{"SYNOD_IDENTITY_FILE", folder + "/identity"}};
  EXPECT_FALSE(own_cluster({"other", 5050}, variables));
  const OwnCluster cluster = own_cluster(any, variables).value_or(OwnCluster());
  ASSERT_EQ(cluster.tls.authority_path, folder + "/authority.pem");
  EXPECT_TRUE(cluster.masters().empty());
  put("master", "https://10.0.0.2:5050\n");
  put("identity", "renewed");
  EXPECT_EQ(cluster.masters(), (std::vector<ports::HostPort>{{"10.0.0.2", 5050}}));
  EXPECT_EQ(cluster.token(), "renewed");
}

TEST_F(OwnClusterTest, a_login_goes_only_to_its_own_masters) {
  put(".config/synod/context.json", R"({"masters":["h1:5050","h2:5050"],"tls":"/ca.pem"})");
  put(".config/synod/logins/a", R"({"servers":["other:5050"],"token":"foreign"})");
  put(".config/synod/logins/b", R"({"servers":["h2:5050"],"token":"own"})");
  EXPECT_FALSE(own_cluster({"other", 5050}, {{"HOME", folder}}));
  for (const ports::HostPort& named : {any, ports::HostPort{"h1", 5050}}) {
    const OwnCluster cluster = own_cluster(named, {{"HOME", folder}}).value_or(OwnCluster());
    ASSERT_EQ(cluster.tls.authority_path, "/ca.pem");
    EXPECT_EQ(cluster.masters().size(), 2U);
    EXPECT_EQ(cluster.token(), "own");
  }
}

}  // namespace
}  // namespace synod::jvm
