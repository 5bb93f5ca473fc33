#include "server/config/content.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace synod::cli {
namespace {

TEST(Content, is_whole_or_an_error) {
  char folder[] = "/tmp/synod_content_XXXXXX";
  ASSERT_NE(::mkdtemp(folder), nullptr);
  const std::string path = std::string(folder) + "/file";
  const std::string text(10'000, 'x');
  std::ofstream(path) << text;
  EXPECT_EQ(read_content(path).value(), text);
  const limits::Limit limit{"small", text.size() - 1, "bytes", "a file", "rejected"};
  EXPECT_EQ(read_content(path, limit).error().code, ErrorCode::too_large);
  EXPECT_EQ(read_content(path, limit, 1).value(), text);
  std::ofstream(path) << "";
  EXPECT_EQ(read_content(path).value(), "");
  EXPECT_EQ(read_content(folder).error().message,
            std::string(folder) + " is a directory, not a file");
  EXPECT_EQ(read_content(path + "s").error().code, ErrorCode::not_found);
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace synod::cli
