// What is read from an app beside its definition: what it writes to, and how long it lingers.
#include <gtest/gtest.h>

#include "orchestration/services/records/record_json.h"
#include "orchestration/services/spec/app_json.h"

namespace synod::services {
namespace {

core::App read_app(const std::string& more) {
  const auto json = json::parse(R"({"id":"/db","cmd":"x")" + more + "}");
  EXPECT_TRUE(json);
  auto app = app_from_json(*json);
  EXPECT_TRUE(app) << app.error().message;
  return app ? *app : core::App();
}

core::Keeps keeps(const std::string& container) {
  return read_app(R"(,"container":{"docker":{"image":"a")" + container + "}").keeps;
}

std::string volume(const std::string& value) {
  return R"(,"parameters":[{"key":"volume","value":")" + value + R"("}]})";
}

TEST(Keeps, an_anonymous_volume_only_of_a_compose_service) {
  const std::string container = R"(,"container":{"docker":{"image":"a")" + volume("/data") + "}";
  const std::string service = R"(,"labels":{"compose.project":"p"})";
  const std::string stops_first = R"(,"upgradeStrategy":{"order":"stop-first"})";
  EXPECT_EQ(read_app(container + service + stops_first).keeps, core::Keeps::volumes);
  EXPECT_EQ(read_app(container + service).keeps, core::Keeps::volumes);
  EXPECT_EQ(read_app(container + stops_first).keeps, core::Keeps::nothing);
}

TEST(Keeps, says_what_a_container_writes_to_on_its_agent) {
  EXPECT_EQ(read_app("").keeps, core::Keeps::nothing);
  EXPECT_EQ(keeps("}"), core::Keeps::nothing);
  EXPECT_EQ(keeps(volume("data:/var/lib/db")), core::Keeps::volumes);
  EXPECT_EQ(keeps(volume("data:/var/lib/db:ro")), core::Keeps::nothing);
  EXPECT_EQ(keeps(volume("/srv/db:/var/lib/db")), core::Keeps::volumes);
  EXPECT_EQ(keeps(volume("/run/db.sock:/db.sock")), core::Keeps::folders);
  EXPECT_EQ(keeps(R"(,"parameters":[{"key":"mount","value":"source=data,target=/db"}]})"),
            core::Keeps::volumes);
  const auto host = [](const std::string& path, const std::string& mode) {
    return keeps(R"(},"volumes":[{"containerPath":"/d","hostPath":")" + path + R"(","mode":")" +
                 mode + R"("}])");
  };
  EXPECT_EQ(host("/srv/db", "RW"), core::Keeps::volumes);
  EXPECT_EQ(host("/srv/db", "RO"), core::Keeps::nothing);
  EXPECT_EQ(host("cache", "RW"), core::Keeps::nothing);  // in the sandbox
}

TEST(Lingers, is_a_label_or_two_seconds_where_there_are_ports) {
  EXPECT_EQ(read_app("").lingers, Duration::seconds(2));
  EXPECT_EQ(read_app(R"(,"portDefinitions":[])").lingers, Duration());
  const auto labelled = [](const std::string& text) {
    return read_app(R"(,"labels":{"discovery.drain":")" + text + R"("})").lingers;
  };
  EXPECT_EQ(labelled("5s"), Duration::seconds(5));
  EXPECT_EQ(labelled("500ms"), Duration::millis(500));
  EXPECT_EQ(labelled("0"), Duration());
  for (const char* wrong : {"", "soon", "5 s", "-1s", "61m", "5d"}) {
    const auto json = json::parse(R"({"id":"/db","cmd":"x","labels":{"discovery.drain":")" +
                                  std::string(wrong) + R"("}})");
    EXPECT_FALSE(app_from_json(*json)) << wrong;
  }
}

TEST(LabelledTime, is_read_or_refused_by_name) {
  const auto waits = [](const std::string& text) {
    return app_from_json(
        *json::parse(R"({"id":"/db","cmd":"x","labels":{"discovery.wait":")" + text + R"("}})"));
  };
  EXPECT_TRUE(waits("20s"));
  ASSERT_FALSE(waits("soon"));
  EXPECT_NE(waits("soon").error().message.find("discovery.wait"), std::string::npos);
}

TEST(Keeps, a_record_tells_the_next_leader_where_the_volumes_are) {
  core::Record record;
  record.app = read_app(R"(,"container":{"docker":{"image":"a")" + volume("data:/d") + "}");
  core::Instance waiting;
  waiting.index = 1;
  waiting.home = "S1";
  waiting.home_name = "a1";
  waiting.lost_task = "db.1.t-1";
  record.instances = {waiting};
  const auto read = record_from_json(record_to_json(record));
  ASSERT_TRUE(read) << read.error().message;
  ASSERT_EQ(read->instances.size(), 1U);
  EXPECT_EQ(read->instances[0].home, "S1");
  EXPECT_EQ(read->instances[0].home_name, "a1");
  EXPECT_EQ(read->instances[0].lost_task, "db.1.t-1");
  EXPECT_EQ(read->app.keeps, core::Keeps::volumes);
}

TEST(Keeps, each_writer_stays_with_its_host_path) {
  for (const std::string kind : {"compose.project", "other"}) {
    const auto of = [&](const std::string& path, int instances, const std::string& label = "a") {
      return read_app(R"(,"instances":)" + std::to_string(instances) + R"(,"labels":{")" + kind +
                      R"(":"p",")" + label +
                      R"(":"true"},"container":{"docker":{"image":"a"},)"
                      R"("volumes":[{"containerPath":"/d","hostPath":")" +
                      path + R"("}]})")
          .keeps;
    };
    EXPECT_EQ(of("/mnt/db", 1), core::Keeps::volumes) << kind;
    EXPECT_EQ(of("/devel", 0), core::Keeps::volumes) << kind;
    EXPECT_EQ(of("/mnt/db", 2), core::Keeps::volumes) << kind;
    EXPECT_EQ(of("/mnt/db", 1, "storage.shared"), core::Keeps::folders) << kind;
    EXPECT_EQ(of("/mnt/db", 2, "storage.shared"), core::Keeps::folders) << kind;
    EXPECT_EQ(of("/etc/localtime", 1), core::Keeps::folders) << kind;
  }
}

TEST(Keeps, a_stored_autoscaled_app_with_a_host_path_can_still_be_changed) {
  for (const char* instances : {"0", "1", "2"}) {
    EXPECT_TRUE(read_app(R"(,"instances":)" + std::string(instances) +
                         R"(,"autoscale":{"max":4,"cpuPercent":50},"container":{"docker":)"
                         R"({"image":"a"},"volumes":[{"containerPath":"/d","hostPath":"/log"}]})")
                    .autoscale);
  }
}

TEST(Keeps, an_app_that_is_replaced_when_it_is_silent_still_loads_with_a_host_path) {
  EXPECT_EQ(read_app(R"(,"unreachableStrategy":{"replaceAfterSeconds":5},"container":{"docker":)"
                     R"({"image":"a"},"volumes":[{"containerPath":"/d","hostPath":"/log"}]})")
                .keeps,
            core::Keeps::folders);
}

}  // namespace
}  // namespace synod::services
