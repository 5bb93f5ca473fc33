#include "orchestration/compose/volume_names.h"

#include <gmock/gmock.h>

#include "orchestration/compose/project_for_tests.h"

namespace synod::compose {
namespace {

json::Value app_mounting(const std::string& id, const std::string& volume,
                         const std::string& former = "") {
  return json::parse(R"({"id":")" + id + R"(","labels":{"compose.project":"p",
      "compose.former_volumes":")" +
                     former + R"("},"container":{"docker":{"parameters":[
      {"key":"volume","value":")" +
                     volume + R"(:/d:rw"}]}}})")
      .value();
}

// The name of the volume `v`, and its former name if an agent is to look for that.
std::string chosen_name(const VolumeFacts& facts, const std::string& group = "/pay/site",
                        Unowned unowned = Unowned::adopt, const std::string& keys = "") {
  Project project =
      TestProject("services: {a: {image: x, volumes: ['v:/d']}}\nvolumes: {v: {" + keys + "}}")
          .load()
          .value();
  const auto former = name_volumes(&project, group, facts, unowned);
  const std::string& name = project.model["volumes"]["v"]["name"].text;
  return former.contains(name) ? name + " was " + former.at(name) : name;
}

TEST(VolumeNames, only_a_default_name_in_another_group_begins_with_the_group) {
  EXPECT_EQ(chosen_name({}), "pay_site.p_v");
  EXPECT_EQ(chosen_name({}, "/p"), "p_v");
  EXPECT_EQ(chosen_name({}, "/pay/site", Unowned::adopt, "name: p_v"), "p_v");
  EXPECT_EQ(chosen_name({}, "/pay/site", Unowned::adopt, "external: true"), "v");
}

TEST(VolumeNames, a_project_keeps_the_volume_of_an_earlier_release) {
  EXPECT_EQ(chosen_name({{app_mounting("/pay/site/a", "p_v")}, {}, false}), "p_v");
  EXPECT_EQ(chosen_name({{}, {{"a1", "p_v", "", ""}}}), "p_v");
  EXPECT_EQ(chosen_name({{}, {{"a1", "p_v", "", "/pay"}}}), "p_v");
  EXPECT_EQ(chosen_name({{}, {{"a1", "p_v", "/pay/site", ""}}}, "/pay/site", Unowned::leave),
            "p_v");
}

TEST(VolumeNames, another_projects_volume_is_not_taken) {
  const HeldVolume unowned{"a1", "p_v", "", ""};
  EXPECT_EQ(chosen_name({{app_mounting("/shop/site/a", "p_v")}, {unowned}, false}), "pay_site.p_v");
  EXPECT_EQ(chosen_name({{}, {{"a1", "p_v", "/p", ""}}}), "pay_site.p_v");
  EXPECT_EQ(chosen_name({{}, {{"a1", "p_v", "", "/pa"}}}), "pay_site.p_v");
  EXPECT_EQ(chosen_name({{}, {unowned, {"a1", "pay_site.p_v", "", ""}}}), "pay_site.p_v");
  EXPECT_EQ(chosen_name({{}, {unowned}}, "/pay/site", Unowned::leave), "pay_site.p_v");
}

TEST(VolumeNames, the_agent_looks_for_the_former_name_if_the_caller_cannot) {
  EXPECT_EQ(chosen_name({{}, {}, false}), "pay_site.p_v was p_v");
  EXPECT_EQ(chosen_name({{app_mounting("/pay/site/a", "pay_site.p_v")}, {}, false}),
            "pay_site.p_v");
  EXPECT_EQ(chosen_name({{app_mounting("/pay/site/a", "pay_site.p_v", "pay_site.p_v=p_v")}, {}}),
            "pay_site.p_v was p_v");
}

TEST(VolumeNames, a_mount_is_read_as_its_agent_reads_it) {
  const json::Value app = json::parse(R"({"container":{"docker":{"parameters":[
      {"key":"mount","value":"\"source=data\",\"target=/a,src=b\""}]}}})")
                              .value();
  EXPECT_THAT(volumes_of_app(app), testing::ElementsAre("data"));
}

TEST(VolumeNames, a_file_of_the_content_store_is_no_volume) {
  const json::Value app = json::parse(R"({"container":{"docker":{"parameters":[
      {"key":"mount","value":"type=content,source=store/shop@sha256:5f3a,target=/web.conf"},
      {"key":"mount","value":"type=volume,source=data,target=/data"},
      {"key":"volume","value":"/srv:/srv"}]}}})")
                              .value();
  EXPECT_THAT(volumes_of_app(app), testing::ElementsAre("data"));
}

}  // namespace
}  // namespace synod::compose
