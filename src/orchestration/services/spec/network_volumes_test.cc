#include "orchestration/services/spec/storage/claims.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "orchestration/services/spec/app_json.h"
#include "orchestration/services/spec/container.h"
#include "orchestration/services/spec/walls.h"
#include "platform/access/limits.h"

namespace synod::services {
namespace {

std::string container_with_share(const std::string& type, const std::string& device,
                                 const std::string& options) {
  const std::string mount = "type=volume,target=/d,volume-opt=type=" + type +
                            ",volume-opt=device=" + device + ",\"volume-opt=o=" + options + "\"";
  return R"({"type":"DOCKER","docker":{"image":"a","parameters":[{"key":"mount","value":)" +
         json::to_string(mount) + "}]}}";
}

core::App app_with_share(const std::string& device, const std::string& options) {
  const std::string container = container_with_share("nfs", device, options);
  return app_from_json(*json::parse(R"({"id":"/shop/a","container":)" + container + "}")).value();
}

TEST(NetworkVolumes, a_single_writer_gets_a_lease_and_no_home) {
  const core::App writer = app_with_share(":/x", "addr=nas,nfsvers=4");
  EXPECT_EQ(writer.stops_after, Duration::seconds(30));
  EXPECT_TRUE(core::replaces_in_turn(writer));
  EXPECT_FALSE(core::is_bound_to_home(writer));
  EXPECT_EQ(share_modules_of(writer), "nfs");
  EXPECT_EQ(app_with_share(":/x", "addr=nas,ro").stops_after, Duration());
}

TEST(NetworkVolumes, the_limits_judge_the_server_that_is_contacted) {
  access::Walls walls;
  walls.place = "/shop";
  walls.host_paths = {"/net/nas/shop", "/net/nas/all:ro"};
  EXPECT_FALSE(why_beyond(walls, app_with_share("nas:/shop/a", "")));
  EXPECT_FALSE(why_beyond(walls, app_with_share(":/all", "addr=nas,ro,rw")));
  EXPECT_TRUE(why_beyond(walls, app_with_share(":/all", "addr=nas")));
  EXPECT_TRUE(why_beyond(walls, app_with_share("nas:/shop2", "")));
  EXPECT_TRUE(why_beyond(walls, app_with_share("nas:/shop", "addr=nas,addr=other")));
}

TEST(NetworkVolumes, what_is_not_supported_is_named) {
  for (const auto& [type, device, options, named] : std::vector<std::array<std::string, 4>>{
           {"ext4", "/dev/sda", "", "type"},
           {"nfs", "/x", "addr=nas", "device"},
           {"nfs", "", "addr=nas", "device"},
           {"nfs", ":/x/../y", "addr=nas", "device"},
           {"nfs", ":/x", "", "addr"},
           {"nfs", ":/x", "addr=nas/shop", "addr"},
           {"nfs", ":/x", "addr=nas,suid", "suid"},
           {"nfs", ":/x", "addr=nas,sec=krb5", "sec"},
           {"cifs", "//nas", "", "device"},
           {"cifs", "//nas/a", "ip=10.0.0.9", "ip"},
           {"cifs", "//nas/a", "credentials=/root/smb", "credentials"},
           {"cifs", "//nas/a", "password=swordfish", "passwordfile"}}) {
    const Status checked = check_for_agents(container_with_share(type, device, options), false);
    ASSERT_FALSE(checked) << device << " " << options;
    EXPECT_THAT(checked.error().message, testing::HasSubstr(named));
    EXPECT_THAT(checked.error().message, testing::Not(testing::HasSubstr("swordfish")));
  }
}

}  // namespace
}  // namespace synod::services
