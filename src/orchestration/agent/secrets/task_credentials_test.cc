// The shared life cycle on a real disk, by way of certificates.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "orchestration/agent/secrets/task_certificates.h"
#include "test/real/real.h"

namespace synod::agent {
namespace {

namespace fs = std::filesystem;

class TaskCredentialsTest : public testing::Test {
 protected:
  ~TaskCredentialsTest() override {
    real.on_lane([this] {
      certificates.reset();
      questions.reset();
    });
  }

  // What an earlier agent left of a container.
  void leave(const std::string& path) const {
    fs::create_directories(root.path() + "/" + path + "/files");
    std::ofstream(root.path() + "/" + path + "/held")
        << R"({"framework":"f","task":"t","owner":"","in_image":false})";
  }
  bool has(const std::string& path) const { return fs::exists(root.path() + "/" + path); }
  // Twice: the result of work on files comes back in a turn of its own.
  void settle() {
    real.on_lane([] {});
    real.on_lane([] {});
  }
  void start(const std::string& directory, const std::set<std::string>& running) {
    real.on_lane([&] {
      questions = std::make_unique<Questions>(real.lane(), real.machine().network(), ports::Tls(),
                                              [] { return Questions::Master{}; });
      certificates = std::make_unique<TaskCertificates>(
          LauncherPorts{real.lane(), real.lane(), real.machine().disk(),
                        real.machine().processes()},
          *questions, root.path() + "/" + directory, [] { return Options::KeyPair{}; });
      certificates->start(running);
    });
    settle();
  }

  test::TemporaryDirectory root;
  test::Real real;
  std::unique_ptr<Questions> questions;
  std::unique_ptr<TaskCertificates> certificates;
};

TEST_F(TaskCredentialsTest, files_are_recovered_for_running_containers_and_removed_with_them) {
  leave("memory/running");
  leave("memory/ended");
  start("memory", {"running"});
  EXPECT_TRUE(has("memory/running/held"));
  EXPECT_FALSE(has("memory/ended"));
  real.on_lane([this] { certificates->release("running"); });
  EXPECT_TRUE(real.eventually([this] { return !has("memory/running"); }));
}

TEST_F(TaskCredentialsTest, nothing_is_removed_behind_a_link_in_the_place_of_the_directory) {
  leave("elsewhere/data");
  fs::create_directory_symlink(root.path() + "/elsewhere", root.path() + "/memory");
  start("memory", {});
  EXPECT_TRUE(has("elsewhere/data/held"));
}

}  // namespace
}  // namespace synod::agent
