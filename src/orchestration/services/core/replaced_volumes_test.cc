#include <fmt/format.h>
#include <gmock/gmock.h>

#include "orchestration/services/core/workloads_test.h"
#include "platform/base/checksum.h"

namespace synod::services::core {
namespace {

// The app "db" runs on a1, and its image has the VOLUME /lib/data.
class ReplacedVolumes : public Workloads {
 protected:
  using Kind = volumes::Kind;

  ReplacedVolumes() {
    plain_.container = "plain";
    plain_.constraints = {{"name", Constraint::Operator::is, "a1"}};
    reports_[plain_.container] = former_;
    EXPECT_EQ(apply(plain_), "");
  }
  App mounting(Kind kind, const std::string& name, const std::string& target = "/lib/data") {
    App made = plain_;
    made.container = name + ":" + target;
    made.keeps = kind == Kind::named || kind == Kind::directory ? Keeps::volumes : Keeps::folders;
    made.claims = {{kind, name, true, {target}}};
    if (target != "/lib/data") {
      reports_[made.container] =
          target == "/lib" ? fmt::format("_{:08x}.{}", crc32c(0, target), former_) : former_;
    }
    return made;
  }
  // Why it is rejected.
  std::string apply(const App& one) {
    deploy({one});
    pass(10);
    return std::exchange(refusal_, "");
  }
  void delete_app() {
    const std::int64_t at_ms = core_.next_version_ms();
    step(Deploy{now_, 1, "e" + std::to_string(at_ms), at_ms, true, {}, {"db"}});
    pass(1);
  }
  // The node is then listed, and another scheduler leads.
  void remove(const std::string& name) {
    step(ChangeVolumes{now_, {volumes::Marked{{"a1", name}, std::nullopt}}});
    step(ChangeVolumes{now_, {volumes::Listed{{"a1", "a1"}, core_.volumes().revision(), {}}}});
    fail_over();
    pass(1);
  }
  static auto names(const std::string& newer) {
    return testing::HasSubstr(newer + " has newer data for /lib");
  }

  const std::string former_ = fmt::format("db.1.anonymous.data-{:08x}", crc32c(0, "/lib/data"));
  App plain_ = app("db");
};

TEST_F(ReplacedVolumes, the_mount_stays_when_the_former_volume_is_removed) {
  ASSERT_EQ(apply(mounting(Kind::named, "kv")), "");
  remove(former_);
  const std::size_t launches = launches_["db"].size();
  EXPECT_THAT(apply(plain_), names("kv"));
  EXPECT_EQ(launches_["db"].size(), launches);
  delete_app();
  EXPECT_THAT(apply(plain_), testing::HasSubstr("`synod volume rm kv --agent a1 --yes`"));
  remove("kv");
  EXPECT_THAT(volumes_, testing::IsEmpty());
  EXPECT_EQ(apply(plain_), "");
  EXPECT_EQ(where("db"), "1@a1");
}

TEST_F(ReplacedVolumes, a_later_mount_at_that_path_stays_too) {
  ASSERT_EQ(apply(mounting(Kind::named, "kv")), "");
  remove(former_);
  ASSERT_EQ(apply(mounting(Kind::directory, "/srv/kv")), "");
  remove("kv");
  EXPECT_THAT(apply(plain_), names("/srv/kv"));
}

TEST_F(ReplacedVolumes, the_mount_of_disposable_data_may_go) {
  ASSERT_EQ(apply(mounting(Kind::named, "kv")), "");
  remove(former_);
  EXPECT_THAT(apply(plain_), testing::HasSubstr("storage.image_volumes=disposable"));
  plain_.labels["storage.image_volumes"] = "disposable";
  EXPECT_EQ(apply(plain_), "");
}

TEST_F(ReplacedVolumes, no_task_is_stopped_for_a_start_that_its_node_would_refuse) {
  for (const auto& [mounted, name] :
       {std::pair(mounting(Kind::host_path, "/nfs/kv"), "/nfs/kv"),
        std::pair(mounting(Kind::host_path, "/nfs/all", "/lib"), "/nfs/all"),
        std::pair(mounting(Kind::share, "nfs"), "its network volume")}) {
    ASSERT_EQ(apply(mounted), "");
    EXPECT_THAT(apply(plain_), names(name));
    delete_app();
    ASSERT_EQ(apply(plain_), "");
  }
  ASSERT_EQ(apply(mounting(Kind::named, "all", "/lib")), "");
  EXPECT_THAT(apply(plain_), names("all"));
}

TEST_F(ReplacedVolumes, a_mount_that_hides_nothing_or_was_never_used_may_go) {
  ASSERT_EQ(apply(mounting(Kind::host_path, "/nfs/kv")), "");
  delete_app();
  ASSERT_EQ(apply(plain_), "");
  ASSERT_EQ(apply(mounting(Kind::named, "logs", "/logs")), "");
  EXPECT_EQ(apply(plain_), "");
  unfit_ = {"a1"};
  ASSERT_EQ(apply(mounting(Kind::host_path, "/nfs/kv")), "");
  EXPECT_EQ(apply(plain_), "");
}

}  // namespace
}  // namespace synod::services::core
