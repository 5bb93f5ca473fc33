#include "coordination/coordinator/zookeeper/authentication.h"

#include <gtest/gtest.h>

namespace synod::coordinator {
namespace {

// What ZooKeeper 3.8 makes of "ann:geheim" with each digestAlg.
TEST(Authentication, passwords_by_the_algorithm_that_is_configured) {
  const auto id = [](const std::string& algorithm, const zkwire::Buffer& auth) {
    AuthenticationOptions options;
    options.algorithm = algorithm;
    const auto ids = authenticate({0, "digest", auth}, "10.0.0.1", options);
    return ids.has_value() ? ids->back().id : "nobody";
  };
  EXPECT_EQ(id("SHA1", "ann:geheim"), "ann:90vZV9VKO9O8eZ8AHS2H+Lkz2iY=");
  EXPECT_EQ(id("SHA256", "ann:geheim"), "ann:DFCjm0Qj6Acc/La0paHTyiar1Qj9zCuRq0ycwmMnLLw=");
  EXPECT_EQ(id("SHA3-256", "ann:geheim"), "ann:ea70oGfq34tOD96H41ZBvLSBLEkjB43rUmhCUNBKeAc=");
  EXPECT_EQ(
      id("SHA512", "ann:geheim"),
      "ann:NqtsTCsxfI1broDReoPDaCarIR9cnoEzTjNzvlQ3oifQHJahR9TAHwSZzNzPbAxsqtEF4lXlDifwGb1MrDoLtA"
      "==");
  EXPECT_EQ(id("MD5", "ann:geheim"), "ann:lkWFczSmaCAqVP1G1DnBQQ==");
  EXPECT_EQ(id("no such", "ann:geheim"), "nobody");
  EXPECT_EQ(id("SHA1", std::nullopt), "nobody") << "addauth digest, and nothing behind it";
}

}  // namespace
}  // namespace synod::coordinator
