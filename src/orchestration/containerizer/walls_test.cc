#include "orchestration/containerizer/walls.h"

#include <gmock/gmock.h>

namespace synod::containerizer {
namespace {

using testing::HasSubstr;
using testing::Optional;

using Names = std::vector<std::string>;

Mount mount_of(const std::string& source, bool read_only = false) {
  Mount mount;
  mount.source = source;
  mount.target = "/x";
  mount.read_only = read_only;
  mount.is_named = !source.starts_with('/');
  return mount;
}

access::Walls shop() {
  access::Walls walls;
  walls.place = "/shop/web";
  walls.user = "70000";
  return walls;
}

TEST(Walls, NobodyIsSomebodyElse) {
  EXPECT_FALSE(why_beyond(shop(), "", nullptr));
  EXPECT_FALSE(why_beyond(shop(), "70000", nullptr));
  EXPECT_FALSE(why_beyond(shop(), "70000:70000", nullptr));
  for (const char* user : {"root", "0", "pay-user", "70001", "70000:0", "70000:disk"}) {
    EXPECT_THAT(why_beyond(shop(), user, nullptr),
                Optional(HasSubstr("not as " + std::string(user))));
  }
  access::Walls with_root = shop();
  with_root.root = true;
  EXPECT_FALSE(why_beyond(with_root, "root", nullptr));
  EXPECT_EQ(user_within(shop(), "", nullptr), "70000");
}

TEST(Walls, AnyNamespaceReadsTheTimeZone) {
  Container container;
  container.mounts = {mount_of("/etc/localtime", true), mount_of("/etc/timezone", true)};
  EXPECT_FALSE(why_beyond(shop(), "", &container));
  for (const Mount& mount : {mount_of("/etc/localtime"), mount_of("/etc/localtime/..", true)}) {
    container.mounts = {mount};
    EXPECT_THAT(why_beyond(shop(), "", &container), Optional(HasSubstr("may not mount")));
  }
}

TEST(Walls, OtherUsersNeedAUserNamespace) {
  using Userns = Container::Userns;
  access::Walls walls = shop();
  Container container;
  EXPECT_EQ(userns_within(walls, "", container), Userns::none);
  walls.userns = walls.privileged = true;
  EXPECT_EQ(userns_within(walls, "", container), Userns::preferred);
  EXPECT_EQ(userns_within(walls, "root", container), Userns::required);
  EXPECT_FALSE(why_beyond(walls, "root", &container));
  EXPECT_TRUE(why_beyond(walls, "root", nullptr));
  container.groups = {"disk"};
  EXPECT_EQ(userns_within(walls, "", container), Userns::required);
  EXPECT_TRUE(why_beyond(walls, "70000", &container));
  container.groups = {};
  container.user = "70000";
  EXPECT_TRUE(why_beyond(walls, "root", &container));
  container.user = "0";
  container.privileged = true;
  EXPECT_THAT(why_beyond(walls, "", &container), Optional(HasSubstr("root=yes")));
}

TEST(Walls, TakingHardeningBackNeedsALimit) {
  Container unconfined;
  unconfined.seccomp = Container::Seccomp::off;
  Container with_pids;
  with_pids.share_pid = true;
  Container with_ipc;
  with_ipc.share_ipc = true;
  Container real_time;
  real_time.limits = {{"RLIMIT_RTPRIO", 99, 99}};
  access::Walls privileged = shop();
  privileged.privileged = true;
  for (const Container* container : {&unconfined, &with_pids, &with_ipc, &real_time}) {
    EXPECT_TRUE(why_beyond(shop(), "", container));
    EXPECT_FALSE(why_beyond(privileged, "", container));
  }
}

TEST(Walls, TheGroupOfRootIsForContainersWithoutFilesOfTheMachine) {
  access::Walls walls = shop();
  walls.host_paths = {"/srv"};
  Container container;
  container.groups = {"0"};
  container.mounts = {mount_of("data")};
  EXPECT_FALSE(why_beyond(walls, "", &container));
  container.mounts = {mount_of("/srv")};
  EXPECT_THAT(why_beyond(walls, "", &container), Optional(HasSubstr("group 0")));
}

TEST(Walls, ContainersHaveNoMoreThanTheirPlace) {
  const auto refused = [](const access::Walls& walls, auto wish) {
    Container container;
    container.is_docker = true;
    wish(container);
    return why_beyond(walls, "", &container).value_or("");
  };
  const access::Walls none = shop();
  EXPECT_EQ(refused(none, [](Container&) {}), "");
  EXPECT_EQ(refused(none, [](Container& c) { c.mounts = {mount_of("data")}; }), "");
  EXPECT_THAT(refused(none,
                      [](Container& c) {
                        c.user = "0";
                        c.share_pid = true;
                      }),
              HasSubstr("as root on every agent: synod acl limit /shop root=yes"));
  EXPECT_THAT(refused(none, [](Container& c) { c.user = "1000"; }), HasSubstr("userns=yes"));
  EXPECT_THAT(refused(none, [](Container& c) { c.groups = Names{"disk"}; }),
              HasSubstr("group disk"));
  EXPECT_THAT(refused(none, [](Container& c) { c.image.file = "/srv/app.tar"; }),
              HasSubstr("host_paths+=/srv/app.tar:ro"));
  EXPECT_THAT(refused(none, [](Container& c) { c.privileged = true; }),
              HasSubstr("privileged=yes"));
  EXPECT_THAT(refused(none,
                      [](Container& c) {
                        c.devices = {Device{"/dev/sda", "/dev/sda"}};
                      }),
              HasSubstr("privileged=yes"));
  EXPECT_THAT(refused(none, [](Container& c) { c.capabilities_added = Names{"SYS_ADMIN"}; }),
              HasSubstr("capabilities+=SYS_ADMIN"));
  EXPECT_THAT(refused(none,
                      [](Container& c) {
                        c.capabilities = Names{"CHOWN", "SYS_ADMIN"};
                      }),
              HasSubstr("capabilities+=SYS_ADMIN"));

  access::Walls some = shop();
  some.host_paths = Names{"/srv/shop", "/etc/ssl:ro"};
  some.capabilities = Names{"SYS_TIME"};
  EXPECT_EQ(refused(some, [](Container& c) { c.capabilities_added = Names{"SYS_TIME"}; }), "");
  EXPECT_EQ(refused(some, [](Container& c) { c.mounts = {mount_of("/srv/shop/x")}; }), "");
  EXPECT_EQ(refused(some, [](Container& c) { c.mounts = {mount_of("/etc/ssl", true)}; }), "");
  EXPECT_THAT(refused(some, [](Container& c) { c.mounts = {mount_of("/etc/ssl")}; }),
              HasSubstr("host_paths+=/etc/ssl"));
  EXPECT_THAT(refused(some, [](Container& c) { c.mounts = {mount_of("/srv/shop/../pay")}; }),
              HasSubstr("host_paths"));
}

}  // namespace
}  // namespace synod::containerizer
