#include "cli/upgrade/changed_defaults.h"

#include <gmock/gmock.h>

namespace synod::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::vector<std::string> texts_for_app(const std::string& members) {
  std::vector<std::string> texts;
  for (const DefaultChange& one :
       changes_for_app(*json::parse(R"({"id":"/shop/db","cmd":"x")" + members + "}"))) {
    EXPECT_FALSE(one.explicit_setting) << "it would restart the app";
    texts.push_back(one.text);
  }
  return texts;
}

TEST(ChangedDefaults, NameTheAppsThatWillBehaveDifferentlyAndNoOthers) {
  const auto mounts = [](const std::string& mode) {
    return R"(,"user":"app","container":{"docker":{"image":"a"},"volumes":[{"containerPath":"/d",)"
           R"("hostPath":"/srv/db","mode":")" +
           mode + R"("}]})";
  };
  const std::string scales = R"(,"autoscale":{"max":4,"memoryPercent":70})";
  EXPECT_THAT(texts_for_app(""), IsEmpty());
  EXPECT_THAT(texts_for_app(mounts("RO")), IsEmpty());
  EXPECT_THAT(texts_for_app(mounts("RW")),
              ElementsAre(HasSubstr("without its /srv/db"), HasSubstr("backup.mode=off"),
                          HasSubstr("within /srv/db is missing")));
  EXPECT_THAT(texts_for_app(mounts("RW") + R"(,"labels":{"storage.shared":"true"})"),
              ElementsAre(HasSubstr("within /srv/db is missing")));
  EXPECT_THAT(texts_for_app(mounts("RW") + R"(,"labels":{"storage.shared":"disposable"})"),
              IsEmpty());
  EXPECT_THAT(texts_for_app(mounts("RO").substr(mounts("RO").find(R"(,"container")"))),
              ElementsAre(HasSubstr("its image's USER")));
  EXPECT_THAT(texts_for_app(scales), ElementsAre(HasSubstr("memoryPercent")));
  EXPECT_THAT(texts_for_app(mounts("RW") + scales), testing::Contains(HasSubstr("cannot be set")));
  EXPECT_THAT(texts_for_app(mounts("RW") + R"(,"instances":0)"),
              testing::Contains(HasSubstr("which node has its /srv/db")));
  EXPECT_THAT(texts_for_app(mounts("RO") + scales),
              ElementsAre(HasSubstr("its next task will not start"), HasSubstr("memoryPercent")));
  EXPECT_THAT(
      texts_for_app(mounts("RO") + scales + R"(,"labels":{"storage.image_volumes":"disposable"})"),
      ElementsAre(HasSubstr("memoryPercent")));
  EXPECT_THAT(texts_for_app(R"(,"labels":{"discovery.caller":"/pay"})"),
              ElementsAre(HasSubstr("discovery.caller")));
}

TEST(ChangedDefaults, OneRowStandsForAllImages) {
  const auto rows = [](const std::string& app) {
    return changes_for_images(*json::parse("[" + app + "," + app + "]")).size();
  };
  const std::string image = R"({"container":{"docker":{"image":"a"}})";
  EXPECT_EQ(rows(R"({"cmd":"x"})"), 0U);
  EXPECT_EQ(rows(image + "}"), 1U);
  EXPECT_EQ(rows(image + R"(,"labels":{"storage.image_volumes":"disposable"}})"), 0U);
}

TEST(ChangedDefaults, AJobWaitsForTheDisksOfItsHostPath) {
  const auto changes = [](const std::string& shared) {
    return changes_for_job(*json::parse(
        R"({"id":"a","run":{"docker":{"image":"a"},"volumes":[{"hostPath":"/mnt","mode":"RW"}]},)"
        R"("labels":{"storage.shared":")" +
        shared + R"("}})"));
  };
  EXPECT_THAT(changes("true"), ElementsAre(testing::Field(&DefaultChange::text,
                                                          HasSubstr("within /mnt is missing"))));
  EXPECT_THAT(changes("disposable"), IsEmpty());
}

TEST(ChangedDefaults, AScheduleKeepsItsMeaning) {
  const auto changes = [](const std::string& cron) {
    return changes_for_job(
        *json::parse(R"({"id":"a","schedules":[{"id":"s","cron":")" + cron + R"("}]})"));
  };
  EXPECT_THAT(changes("0 3 13 * *"), IsEmpty());
  EXPECT_THAT(changes("0 3 13 * +5"), IsEmpty());
  const auto found = changes("0 3 13 * 5 ");
  ASSERT_EQ(found.size(), 1U);
  const http::Request request = found[0].explicit_setting.value_or(http::Request());
  EXPECT_EQ(request.target, "/v1/jobs/a/schedules/s");
  EXPECT_THAT(request.body, HasSubstr("0 3 13 * +5"));
}

TEST(ChangedDefaults, FindARejectedFlagInEachOfItsForms) {
  for (const char* settings :
       {"SYNOD_MASTER_FLAGS=--whitelist=/etc/agents", "MESOS_WHITELIST=/etc/agents",
        "SYNOD_MASTER_FLAGS=\"--quiet --whitelist /etc/agents\"",
        "SYNOD_MASTER_FLAGS=--require-agent-domain", "SYNOD_AGENT_FLAGS=--hooks=a"}) {
    EXPECT_EQ(rejected_settings(settings).size(), 1U) << settings;
  }
  EXPECT_THAT(rejected_settings("# MESOS_WHITELIST=a\nSYNOD_MASTER_FLAGS=--authorizers local"),
              IsEmpty());
}

}  // namespace
}  // namespace synod::cli
