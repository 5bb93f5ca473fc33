#include "orchestration/replication/core/member.h"

#include <gtest/gtest.h>

namespace synod::replication {
namespace {

Steps steps_of_member(const std::string& self, Sync sync, const Device& device) {
  const Resource record{.stage = Stage::serving, .sync = sync, .primary = {"a"}, .standby = {"b"}};
  return device_steps(record, self, {device, {.is_attached = true}});
}

TEST(ReplicationMember, OnlyACurrentStandbyMayThawThePrimaryByReconnecting) {
  const Steps disconnect = {Step::disconnect};
  EXPECT_EQ(steps_of_member("b", Sync::current, {Link::connecting, Disk::failed}), disconnect);
  EXPECT_EQ(
      steps_of_member("a", Sync::current, {Link::connected, Disk::up_to_date, Disk::failed, true}),
      disconnect);
  Device frozen{Link::connecting, Disk::up_to_date, Disk::unknown, true, true};
  EXPECT_EQ(steps_of_member("a", Sync::current, frozen), Steps());
  EXPECT_EQ(steps_of_member("a", Sync::syncing, frozen), disconnect);
  frozen.link = Link::standalone;
  EXPECT_EQ(steps_of_member("a", Sync::syncing, frozen), Steps());
}

}  // namespace
}  // namespace synod::replication
