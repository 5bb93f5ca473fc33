#include "cli/duties/backup_groups.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace synod::cli {
namespace {

AppVolumes writing_to(const VolumesOnAgents& volumes) {
  AppVolumes owner;
  owner.volumes = owner.written = volumes;
  return owner;
}

TEST(BackupGroups, FollowWritersReadersAndJobsButNoDirectoryThatIsOnlyRead) {
  std::map<std::string, AppVolumes> owners = {{"db", writing_to({{"data", "h1"}})},
                                              {"elsewhere", writing_to({{"data", "h2"}})},
                                              {"report", writing_to({{"charts", "h1"}})},
                                              {"sums", writing_to({{"sums", "h1"}})},
                                              {"sidecar", writing_to({{"charts", "h1"}})},
                                              {"outer", writing_to({{"/srv/a", "h1"}})},
                                              {"inner", writing_to({{"/srv/a/b", "h1"}})},
                                              {"viewer", writing_to({{"cache", "h1"}})},
                                              {"persistent", {}}};
  owners["report"].volumes.emplace("data", "h1");
  owners["viewer"].volumes.emplace("/srv", "h1");
  owners["db"].jobs = owners["sums"].jobs = {{"sum", "h1"}};
  owners["sidecar"].saved_with = "report";
  using Group = std::set<std::string>;
  EXPECT_THAT(
      backup_groups(owners),
      testing::UnorderedElementsAre(Group{"db", "report", "sidecar", "sums"}, Group{"elsewhere"},
                                    Group{"inner", "outer"}, Group{"viewer"}, Group{"persistent"}));
}

}  // namespace
}  // namespace synod::cli
