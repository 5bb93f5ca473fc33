#include "orchestration/operations/release_gate.h"

#include <gtest/gtest.h>

namespace synod::operations {
namespace {

TEST(ReleaseGate, only_new_features_wait) {
  const auto waits = [](const char* path, const char* body) {
    http::Request request;
    request.path = path;
    request.body = body;
    EXPECT_EQ(why_wait_for_release(request, ""), "");
    return !why_wait_for_release(request, "h2").empty();
  };
  EXPECT_TRUE(waits("/v2/groups", R"({"apps":[{"minAvailable":2}]})"));
  EXPECT_TRUE(waits("/v1/jobs", R"({"run":{"stopAfterSeconds":15}})"));
  EXPECT_TRUE(waits("/synod/v1/apply/routes", "{}"));
  EXPECT_FALSE(waits("/v2/apps", R"({"minAvailable":0,"labels":{"minAvailable":"2"}})"));
  EXPECT_FALSE(waits("/v2/apps", R"({"unreachableStrategy":{"stopAfterSeconds":15}})"));
  EXPECT_FALSE(waits("/synod/v1/applies", R"({"minAvailable":2})"));
  EXPECT_FALSE(waits("/synod/v1/nodes", R"({"size":5})"));
}

}  // namespace
}  // namespace synod::operations
