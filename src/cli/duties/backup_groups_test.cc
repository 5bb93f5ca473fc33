#include "cli/duties/backup_groups.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace synod::cli {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Key;

struct SharingApps : testing::Test {
  void add(const std::string& name, const std::vector<std::string>& written,
           std::string_view definition = R"({"instances": 1})") {
    AppVolumes& volumes = owners[name];
    volumes.path = "/" + name;
    volumes.instances["1"] = {.is_in_use = true, .agent = "a1"};
    for (const std::string& volume : written) {
      volumes.volumes.emplace(volume, "a1");
    }
    volumes.written = volumes.volumes;
    apps[name] = *json::parse(definition);
    with_job.insert(name);
  }
  BackupGroups find() const { return find_backup_groups(owners, apps, with_job); }

  static constexpr std::string_view dumps =
      R"({"instances": 1, "labels": {"backup.command": "true"}})";
  static constexpr std::string_view keeps_running =
      R"({"instances": 1, "minAvailable": 1, "labels": {"backup.command": "true"}})";
  std::map<std::string, AppVolumes> owners;
  std::map<std::string, json::Value> apps;
  std::set<std::string> with_job;
};

TEST_F(SharingApps, nested_directories_link_them_and_siblings_do_not) {
  add("blog/outer", {"/srv/data"});
  add("blog/inner", {"/srv/data/db/main"});
  add("blog/other", {"/srv/data2"});
  EXPECT_THAT(find().groups, ElementsAre(ElementsAre(ElementsAre("blog/inner", "blog/outer"))));
  EXPECT_THAT(find().apart, IsEmpty());
}

TEST_F(SharingApps, a_reader_whose_backup_has_only_its_files_is_no_warning) {
  add("blog/php", {"site", "cache"});
  add("blog/proxy", {"site"});
  AppVolumes& proxy = owners["blog/proxy"];
  proxy.written.clear();
  proxy.is_read_only = true;
  proxy.target = json::Value::object();
  EXPECT_THAT(find().groups, IsEmpty());
  EXPECT_THAT(find().apart, IsEmpty());
}

TEST_F(SharingApps, any_number_of_namespaces_are_one_group_with_a_part_for_each) {
  add("ops/tool", {"data", "bills"});
  add("pay/db", {"bills", "own"});
  add("shop/db", {"data", "spool"});
  add("shop/web", {"spool", "web"});
  EXPECT_THAT(find().groups, ElementsAre(ElementsAre(ElementsAre("ops/tool"), ElementsAre("pay/db"),
                                                     ElementsAre("shop/db", "shop/web"))));
  EXPECT_THAT(find().apart, IsEmpty());
}

TEST_F(SharingApps, a_job_links_the_holders_of_its_volumes_and_an_app_leads_them) {
  add("shop/a@job", {"state"}, "null");
  owners["shop/a@job"].idle_ids = {"1-1"};
  owners["shop/a@job"].target = json::Value::object();
  add("shop/db", {"data"});
  add("shop/other", {"other"});
  owners["shop/a@job"].jobs = owners["shop/db"].jobs = {{"shop.a", "a1"}};
  EXPECT_THAT(find().groups,
              ElementsAre(ElementsAre(ElementsAre("shop/db"), ElementsAre("shop/a@job"))));
  EXPECT_THAT(find().apart, IsEmpty());
}

TEST_F(SharingApps, a_dump_links_an_app_that_cannot_stop_to_one_without_a_dump) {
  add("shop/always", {"left"}, keeps_running);
  add("shop/between", {"left", "right"}, dumps);
  add("shop/plain", {"right", "own"});
  EXPECT_THAT(find().groups,
              ElementsAre(ElementsAre(ElementsAre("shop/always", "shop/between", "shop/plain"))));
  EXPECT_THAT(find().apart, IsEmpty());
}

TEST_F(SharingApps, one_that_cannot_be_copied_with_the_others_is_named) {
  add("shop/always", {"left"}, keeps_running);
  add("shop/between", {"left", "right"}, dumps);
  add("shop/plain", {"left", "own"});
  add("shop/global", {"right", "more"}, R"({"instances": 1, "mode": "global"})");
  EXPECT_THAT(find().groups,
              ElementsAre(ElementsAre(ElementsAre("shop/always", "shop/between", "shop/global"))));
  EXPECT_THAT(find().apart, ElementsAre(Key("shop/plain")));
}

}  // namespace
}  // namespace synod::cli
