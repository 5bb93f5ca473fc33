#include "server/dataplane/task_finder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <csignal>
#include <filesystem>
#include <fstream>

#include "platform/machine/posix/descriptor.h"
#include "platform/machine/posix/proc.h"
#include "platform/machine/posix/socket_address.h"
#include "test/real/real.h"

namespace synod::cli {
namespace {

// Executors and callers are siblings here, so only a cgroup can connect them.
class TaskFinderTest : public testing::Test {
 protected:
  void SetUp() override {
    const std::string unified = "/sys/fs/cgroup/unified";
    const std::string mount = std::filesystem::exists(unified) ? unified : "/sys/fs/cgroup";
    root_ = mount + directory_.path().substr(directory_.path().rfind('/'));
    std::error_code error;
    if (!std::filesystem::exists(mount + "/cgroup.controllers") ||
        !std::filesystem::create_directory(root_, error)) {
      GTEST_SKIP() << "needs root and cgroups v2";
    }
    groups_.push_back(root_);
    const auto at = machine::to_socket_address({"127.0.0.1", 0}).value();
    ASSERT_EQ(::bind(listener_.get(), at.get(), at.size), 0);
    ASSERT_EQ(::listen(listener_.get(), 1), 0);
  }
  void TearDown() override {
    for (const pid_t child : children_) {
      ::kill(child, SIGKILL);
      ::waitpid(child, nullptr, 0);
    }
    for (; !groups_.empty(); groups_.pop_back()) {
      ::rmdir(groups_.back().c_str());
    }
  }

  // Starts a process there, which connects. Returns whose task it is.
  std::string caller_in(const std::string& group) {
    std::filesystem::create_directory(groups_.emplace_back(root_ + group));
    const ports::Address to = machine::local_address_of(listener_.get());
    const auto at = machine::to_socket_address(to).value();
    const std::string members = root_ + group + "/cgroup.procs";
    const pid_t child = ::fork();
    if (child == 0) {
      std::ignore = ::write(::open(members.c_str(), O_WRONLY), "0", 1);
      std::ignore = ::connect(::socket(AF_INET, SOCK_STREAM, 0), at.get(), at.size);
      ::pause();
      ::_exit(0);
    }
    if (child < 0) {
      return "no process";
    }
    children_.push_back(child);
    sockaddr from{};
    socklen_t size = sizeof(from);
    const machine::Descriptor accepted(::accept(listener_.get(), &from, &size));
    return task_behind(identities_, machine::from_socket_address(&from), to).container;
  }

  void start_executor(const std::string& container) {
    caller_in("/" + container);
    std::filesystem::create_directories(identities_ + "/" + container);
    std::ofstream(identities_ + "/" + container + "/executor")
        << fmt::format(R"({{"pid":{},"start_time":{}}})", children_.back(),
                       machine::stat_of(children_.back())->start_time);
  }

 private:
  const test::TemporaryDirectory directory_;
  const std::string identities_ = directory_.path() + "/identities";
  const machine::Descriptor listener_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::string root_;
  std::vector<std::string> groups_;
  std::vector<pid_t> children_;
};

TEST_F(TaskFinderTest, TheSocketsCgroupNamesTheTask) {
  start_executor("shop");
  start_executor("pay");
  EXPECT_EQ(caller_in("/pay"), "pay");
  EXPECT_EQ(caller_in("/shop/task"), "shop");
  EXPECT_EQ(caller_in("/shop/task/pay"), "shop");
  EXPECT_EQ(caller_in("/user"), "");
  EXPECT_EQ(caller_in("/user/pay"), "");
}

}  // namespace
}  // namespace synod::cli
