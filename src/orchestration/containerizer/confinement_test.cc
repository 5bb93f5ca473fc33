#include "orchestration/containerizer/confinement.h"

#include <gtest/gtest.h>

namespace synod::containerizer {
namespace {

TEST(Confinement, a_path_is_below_a_directory_by_whole_names) {
  EXPECT_EQ(path_below("a/b", "./a//b/c/d/"), "c/d");
  EXPECT_EQ(path_below("data", "data/"), "");
  EXPECT_EQ(path_below(".", "data"), "data");
  EXPECT_EQ(path_below("data", "database"), std::nullopt);
  EXPECT_EQ(path_below("data/a", "data"), std::nullopt);
  EXPECT_EQ(path_below("data", "data/../x"), std::nullopt);
}

TEST(Confinement, a_host_path_stays_below_the_widest_entry_that_allows_it) {
  access::Walls walls;
  walls.host_paths = {"/srv/shop/web", "/srv/shop", "/srv:ro"};
  Container container;
  container.image.file = "/srv/images/a.tar";
  container.mounts = {{"/srv/shop/x/../web/logs", "/a", false, false, {}},
                      {"/srv/shop/web", "/b", true, false, {}},
                      {"/w/volumes/db", "/c", false, true, {}}};
  confine_host_paths(walls, &container);
  EXPECT_EQ(container.confined_to, "/srv");
  EXPECT_EQ(container.mounts[0].source, "/srv/shop/web/logs");
  EXPECT_EQ(container.mounts[0].confined_to, "/srv/shop") << "/srv may only be read";
  EXPECT_EQ(container.mounts[1].confined_to, "/srv");
  EXPECT_EQ(container.mounts[2].confined_to, "");
}

TEST(Confinement, a_path_that_is_handed_over_stays_below_the_entry_that_says_so) {
  access::Walls walls;
  walls.host_paths = {"/srv", "/srv/shop:own"};
  Container container;
  container.mounts = {{"/srv/shop/db", "/a", false, false, {}},
                      {"/srv/shop/db", "/b", true, false, {}},
                      {"/srv/shop/../pay", "/c", false, false, {}}};
  confine_host_paths(walls, &container);
  EXPECT_TRUE(container.mounts[0].is_owned);
  EXPECT_EQ(container.mounts[0].confined_to, "/srv/shop");
  EXPECT_FALSE(container.mounts[1].is_owned);
  EXPECT_FALSE(container.mounts[2].is_owned);
}

}  // namespace
}  // namespace synod::containerizer
