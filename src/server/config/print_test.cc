#include "server/config/print.h"

#include <gtest/gtest.h>

#include <cstdio>

namespace synod::stdio {
namespace {

TEST(Print, leaves_a_failed_write_in_the_stream) {
  std::FILE* full = std::fopen("/dev/full", "we");
  ASSERT_NE(full, nullptr);
  stdio::println(full, "{:100000}", "more than a buffer");
  EXPECT_NE(std::ferror(full), 0);
  static_cast<void>(std::fclose(full));
}

}  // namespace
}  // namespace synod::stdio
