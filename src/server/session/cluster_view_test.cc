#include "server/session/cluster_view.h"

#include <gtest/gtest.h>

namespace synod::cli {
namespace {

TEST(Table, a_row_of_empty_cells_is_an_empty_line) {
  EXPECT_EQ(table({{"PORTS"}, {""}}), " PORTS\n\n");
  EXPECT_EQ(table({{"A", "B"}, {"", ""}, {"a", ""}}), " A  B\n\n a\n");
}

}  // namespace
}  // namespace synod::cli
