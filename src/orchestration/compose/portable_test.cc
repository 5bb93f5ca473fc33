#include <gtest/gtest.h>

#include "orchestration/compose/portable/paths.h"
#include "orchestration/compose/project_for_tests.h"

namespace synod::compose {
namespace {

// "TARGET=TYPE:PATH[SUBPATH] ..."
std::string portable_mounts(const std::string& mounts, const VolumePaths& known = {}) {
  TestProject test("services: {a: {image: x, volumes: [" + mounts + "]}}");
  test.files.contents["/p/a.conf"] = "";
  Project project = *test.load();
  const PortablePaths paths = make_portable(&project, "/shop/p", known, test.files);
  std::string text;
  for (const Node& mount : project.model["services"]["a"]["volumes"].children) {
    for (const auto& [path, one] : paths) {
      if (mount["source"].text == (one.volume.empty() ? path : one.volume)) {
        text += (text.empty() ? "" : " ") + mount["target"].text + "=" + mount["type"].text + ":" +
                path + "[" + mount["volume"]["subpath"].text + "]";
      }
    }
  }
  return text;
}

TEST(ComposePortable, only_paths_inside_the_project_travel) {
  EXPECT_EQ(portable_mounts("'./www:/w:ro', './data:/d', './a.conf:/c'"),
            "/w=content:./www[] /d=volume:./data[] /c=volume:./a.conf[a.conf]");
  EXPECT_EQ(portable_mounts("'../p2:/a:ro', '/p/../etc:/b:ro'").find("content"), std::string::npos);
}

TEST(ComposePortable, nested_mounts_see_the_same_files) {
  EXPECT_EQ(portable_mounts("'./d/logs:/l:ro', './d:/d', './d2:/e'"),
            "/l=volume:./d[logs] /d=volume:./d[] /e=volume:./d2[]");
  EXPECT_EQ(portable_mounts("'.:/all:ro', './d:/d'"),
            "/all=content:.[] /d=volume:./d[] /all/d=volume:./d[]");
}

TEST(ComposePortable, a_volume_stays_when_the_mounts_around_it_change) {
  const VolumePaths known = {{"./d/db", false}};
  EXPECT_EQ(portable_mounts("'./d/db:/d:ro'", known), "/d=volume:./d/db[]");
  EXPECT_EQ(portable_mounts("'./d/db/17:/d'", known), "/d=volume:./d/db[17]");
  EXPECT_EQ(portable_mounts("'./d:/d'", known), "/d=volume:./d[] /d/db=volume:./d/db[]");
}

}  // namespace
}  // namespace synod::compose
