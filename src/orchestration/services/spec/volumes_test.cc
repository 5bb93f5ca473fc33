#include "orchestration/services/spec/volumes.h"

#include <gtest/gtest.h>

namespace synod::services {
namespace {

// As Marathon's documentation has it.
constexpr char postgres[] =
    R"({"id": "/postgres", "cmd": "postgres -D pgdata", "cpus": 1, "mem": 64,
  "container": {"type": "MESOS", "volumes": [
    {"containerPath": "pgdata", "mode": "RW", "persistent": {"size": 100}}]},
  "residency": {"taskLostBehavior": "WAIT_FOREVER"}, "upgradeStrategy": {"minimumHealthCapacity": 0,
  "maximumOverCapacity": 0}})";

Result<core::App> read(const std::string& text) { return app_from_json(json::parse(text).value()); }

TEST(Volumes, each_instance_has_its_own) {
  const auto app = read(postgres);
  ASSERT_TRUE(app) << app.error().message;
  EXPECT_EQ(app->volumes, (std::vector<core::Volume>{{"pgdata", 100'000}}));
  EXPECT_EQ(app->keeps, core::Keeps::volumes);
  EXPECT_EQ(app->container, "");
  const auto again = app_from_json(app_to_json(*app));
  ASSERT_TRUE(again) << again.error().message;
  EXPECT_EQ(*again, *app);
}

TEST(Volumes, an_image_may_have_them_beside_others) {
  const auto app = read(R"({"id": "/db", "container": {"type": "MESOS", "docker": {"image": "db"},
    "volumes": [{"containerPath": "/etc/db", "hostPath": "/etc/db", "mode": "RO"},
                {"containerPath": "data", "mode": "RW", "persistent": {"size": 1}}]}})");
  ASSERT_TRUE(app) << app.error().message;
  EXPECT_EQ(app->volumes.size(), 1u);
  EXPECT_NE(app->container.find("hostPath"), std::string::npos);
  EXPECT_EQ(app->container.find("persistent"), std::string::npos);
  EXPECT_EQ(*app_from_json(app_to_json(*app)), *app);
}

TEST(Volumes, names_that_a_master_rejects_are_rejected_but_stored_ones_are_read) {
  const auto with = [](const std::string& name) {
    return R"({"id": "/db", "cmd": "x", "container": {"type": "MESOS", "volumes": [
      {"persistent": {"size": 1}, "containerPath": ")" +
           name + R"("}]}})";
  };
  for (const std::string& name : std::vector<std::string>{R"(a\\b)", R"(data\n)", R"(a\u0000)",
                                                          R"(a\u007f)", std::string(230, 'x')}) {
    EXPECT_FALSE(read(with(name))) << name;
    Faults faults;
    restored_from(new_app(), json::parse(with(name)).value(), &faults);
    EXPECT_EQ(in_words(faults), "");
  }
  EXPECT_TRUE(read(with("my data.é")));
  EXPECT_TRUE(read(with(std::string(229, 'x'))));
}

TEST(Volumes, what_is_not_supported_is_named) {
  const auto why = [](const std::string& volume, const std::string& more = "") {
    const auto app =
        read(R"({"id": "/db", "cmd": "x", "container": {"type": "MESOS", "volumes": [)" + volume +
             "]}" + more + "}");
    return app ? "" : app.error().message;
  };
  EXPECT_EQ(why(R"({"containerPath": "a/b", "persistent": {"size": 1}})"),
            "container.volumes(0).containerPath of a persistent volume must be a single directory "
            "name in the sandbox");
  EXPECT_EQ(why(R"({"containerPath": "a", "persistent": {"size": 1, "type": "tape"}})"),
            "container.volumes(0).persistent.type must be root, path or mount");
  EXPECT_EQ(why(R"({"containerPath": "a", "persistent": {"type": "root"}})"),
            "container.volumes(0).persistent.size must be at least 1 MiB");
  EXPECT_EQ(why(R"({"containerPath": "a", "persistent": {"size": 1}})",
                R"(, "residency": {"taskLostBehavior": "RELAUNCH_AFTER_TIMEOUT"})"),
            "residency.taskLostBehavior must be WAIT_FOREVER: an instance never leaves its volume");
}

Result<core::App> with_replicas(const std::string& count, const std::string& mounted = "data/pg",
                                const std::string& type = "DOCKER") {
  return read(R"({"id": "/shop/db", "labels": {"team": "shop"}, "container": {"type": ")" + type +
              R"(", "docker": {"image": "db"}, "volumes": [
    {"containerPath": "data", "persistent": {"size": "1Gi", "replicas": )" +
              count + R"(}}, {"containerPath": "/var/db", "hostPath": ")" + mounted + R"("}]}})");
}

TEST(Volumes, one_with_two_replicas_is_a_replicated_named_volume) {
  const auto app = with_replicas("2");
  ASSERT_TRUE(app) << app.error().message;
  EXPECT_TRUE(app->volumes.empty());
  EXPECT_NE(app->container.find("source=shop_db__data,target=/var/db,volume-subpath=pg"),
            std::string::npos);
  EXPECT_EQ(app->labels.at("synod.storage.replicas"), "2");
  EXPECT_EQ(app->labels.at("synod.storage.size"), "1024");
  EXPECT_EQ(app->labels.at("team"), "shop");
  EXPECT_EQ(*app_from_json(app_to_json(*app)), *app);
  EXPECT_EQ(with_replicas("1")->volumes, (std::vector<core::Volume>{{"data", 1'024'000}}));
}

TEST(Volumes, replicas_that_cannot_be_honoured_are_rejected_by_name) {
  for (const auto& app :
       {with_replicas("3"), with_replicas("\"2\""), with_replicas("2", "database"),
        with_replicas("2", "data/a,type=bind"), with_replicas("2", "data", "MESOS")}) {
    ASSERT_FALSE(app);
    EXPECT_NE(app.error().message.find("replicas"), std::string::npos) << app.error().message;
  }
}

}  // namespace
}  // namespace synod::services
