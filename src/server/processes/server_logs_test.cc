#include "server/processes/server_logs.h"

#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include "test/real/real.h"

namespace synod::cli {
namespace {

std::string text_of(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

TEST(ServerLogs, are_emptied_while_their_server_writes_on) {
  const test::TemporaryDirectory directory;
  test::Real real;
  ports::Disk& disk = real.machine().disk();
  const std::string path = directory.path() + "/m1.log";
  std::ofstream server(path, std::ios::app);
  server << "first\n" << std::flush;
  ASSERT_TRUE(keep_log_small(disk, path, 10));
  EXPECT_EQ(text_of(path), "first\n") << "it is small";
  server << "second\n" << std::flush;
  ASSERT_TRUE(keep_log_small(disk, path, 10));
  server << "third\n" << std::flush;
  EXPECT_EQ(text_of(path), "third\n");
  EXPECT_EQ(text_of(path + ".1"), "first\nsecond\n");
  server << "and some more\n" << std::flush;
  ASSERT_TRUE(keep_log_small(disk, path, 10));
  EXPECT_EQ(text_of(path + ".1"), "third\nand some more\n");
  EXPECT_FALSE(keep_log_small(disk, directory.path() + "/none.log", 10));
}

}  // namespace
}  // namespace synod::cli
