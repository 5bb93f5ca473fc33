#include "orchestration/containerizer/seccomp/profiles.h"

#include <gtest/gtest.h>

namespace synod::containerizer {
namespace {

// Whatever its arguments are.
bool allows(const json::Value& profile, const std::string& call) {
  for (const json::Value& rule : profile["syscalls"].items()) {
    for (const json::Value& name : rule["names"].items()) {
      if (name.as_string() == call && rule["action"].as_string() == "SCMP_ACT_ALLOW" &&
          rule["args"].is_null()) {
        return true;
      }
    }
  }
  return false;
}

TEST(Seccomp, denies_what_it_does_not_list) {
  const json::Value profile = seccomp_profile({"CAP_CHOWN"});
  EXPECT_EQ(profile["defaultAction"].as_string(), "SCMP_ACT_ERRNO");
  for (const char* call : {"read", "execve", "futex", "epoll_wait", "mq_timedreceive_time64"}) {
    EXPECT_TRUE(allows(profile, call)) << call;
  }
  for (const char* call : {"unshare", "clone", "clone3", "mount", "keyctl", "bpf", "userfaultfd",
                           "io_uring_setup", "kexec_load", "socket", "chroot", ""}) {
    EXPECT_FALSE(allows(profile, call)) << call;
  }
}

TEST(Seccomp, a_capability_opens_its_calls_and_no_others) {
  const json::Value profile = seccomp_profile({"CAP_SYS_ADMIN", "CAP_SYS_CHROOT"});
  for (const char* call : {"unshare", "clone", "clone3", "mount", "chroot"}) {
    EXPECT_TRUE(allows(profile, call)) << call;
  }
  EXPECT_FALSE(allows(profile, "init_module"));
}

}  // namespace
}  // namespace synod::containerizer
