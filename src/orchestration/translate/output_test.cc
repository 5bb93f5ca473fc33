#include "orchestration/translate/output.h"

#include <gtest/gtest.h>

namespace synod::translate {
namespace {

TEST(KeptOutput, is_a_number_of_files_of_a_size) {
  EXPECT_EQ(*kept_output_from("default"), (KeptOutput{10 << 20, 10}));
  EXPECT_EQ(*kept_output_from("1GB"), (KeptOutput{1 << 30, 10}));
  EXPECT_EQ(*kept_output_from("5x100KB"), (KeptOutput{100 << 10, 5}));
  EXPECT_EQ(kept_output_from("off")->file_size_max, 0U);
  for (const char* wrong : {"", "on", "10", "0x10MB", "x10MB", "-1x10MB", "2000x10MB", "5x",
                            "10x3B", "1e300GB", "nanMB", "5x10MBx"}) {
    EXPECT_FALSE(kept_output_from(wrong)) << wrong;
  }
}

TEST(KeptOutput, sizes_are_those_of_mesos) {
  EXPECT_EQ(*size_from_text("10MB"), 10U << 20);
  EXPECT_EQ(*size_from_text("1.5KB"), 1536U);
  EXPECT_FALSE(size_from_text("10mb"));
  EXPECT_FALSE(size_from_text("MB"));
}

}  // namespace
}  // namespace synod::translate
