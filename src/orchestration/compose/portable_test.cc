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
  const auto real_path = [](const std::string& path) {
    return path.starts_with("/p/current") ? "/p/d" + path.substr(10) : path;
  };
  const PortablePaths paths = make_portable(&project, "/shop/p", known, test.files, real_path);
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

TEST(ComposePortable, a_link_and_its_target_are_one_volume) {
  EXPECT_EQ(portable_mounts("'./current:/a', './d:/b'"), "/a=volume:./d[] /b=volume:./d[]");
  EXPECT_EQ(portable_mounts("'./current:/a', './d/x:/b:ro'"),
            "/a=volume:./current[] /b=volume:./current[x]");
  EXPECT_EQ(portable_mounts("'./current:/a:ro', './d/x:/b'"),
            "/a=content:./d[] /b=volume:./d/x[] /a/x=volume:./d/x[]");
}

}  // namespace
}  // namespace synod::compose
