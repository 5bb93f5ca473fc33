#include "orchestration/master/api/lowest_release.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "orchestration/mesos/internal.pb.h"

namespace synod::master {
namespace {

TEST(LowestRelease, an_agent_shows_its_release_by_its_features) {
  mesos::internal::Versions versions;
  versions.add_features("0.7.0");
  EXPECT_EQ(release_of(versions), "");
  versions.add_features(previous_release);
  EXPECT_EQ(release_of(versions), previous_release);
  versions.add_features(gated_release);
  EXPECT_EQ(release_of(versions), gated_release);
}

TEST(LowestRelease, an_unreachable_agent_counts_with_its_last_release) {
  core::View view;
  view.gone.push_back({.id = {"S0"}, .since = {}, .release = "0.5.0"});
  view.unreachable.push_back({.id = {"S1"}, .since = {}, .release = gated_release});
  EXPECT_EQ(lowest_release(view).outdated, "");
  view.unreachable.push_back({.id = {"S2"}, .since = {}, .ip = "10.0.0.2"});
  EXPECT_EQ(lowest_release(view).release, previous_release);
  EXPECT_THAT(lowest_release(view).outdated, testing::HasSubstr("10.0.0.2 is unreachable"));

  core::AgentInfo info;
  info.release = "0.5.0";
  core::AgentView connected;
  connected.info = std::make_shared<const core::AgentInfo>(info);
  view.agents.push_back(std::make_shared<const core::AgentView>(connected));
  EXPECT_EQ(lowest_release(view).release, "0.5.0");
}

}  // namespace
}  // namespace synod::master
