#include "platform/http/target.h"

#include <gtest/gtest.h>

namespace synod::http {
namespace {

TEST(Target, is_read_one_way) {
  const struct {
    const char* written;
    const char* path;
    const char* plain;
  } rows[] = {
      {"/", "/", "/"},
      {"", "/", "/"},
      {"/a/b?x=%20&y", "/a/b", "/a/b?x=%20&y"},
      {"/slave(1)/state", "/slave(1)/state", "/slave(1)/state"},
      {"/a//b///", "/a/b", "/a/b"},
      {"/a/./b/../c", "/a/c", "/a/c"},
      {"/../../a", "/a", "/a"},
      {"/a/..", "/", "/"},
      {"/a/%2e%2E/b", "/b", "/b"},
      {"/a%2Fb", "/a/b", "/a/b"},
      {"/a/%2e%2e%2fb?q=/../", "/b", "/b?q=/../"},
      {"/a%20b%3Fc", "/a b?c", "/a%20b%3Fc"},
      {"/%252e%252e/b", "/%2e%2e/b", "/%252e%252e/b"},
      {"/.well-known/x", "/.well-known/x", "/.well-known/x"},
      {"/a/...", "/a/...", "/a/..."},
      {"http://host:80/a/b?c", "/a/b", "/a/b?c"},
      {"http://host?c=/d", "/", "/?c=/d"},
      {"http://host", "/", "/"},
      {"/a?u=http://host/b", "/a", "/a?u=http://host/b"},
      {"@host/a", "/@host/a", "/%40host/a"},
      {"*", "/*", "/%2A"},
  };
  for (const auto& row : rows) {
    Request request;
    request.target = row.written;
    ASSERT_TRUE(settle_target(request)) << row.written;
    EXPECT_EQ(request.path, row.path) << row.written;
    EXPECT_EQ(request.target, row.plain) << row.written;
    Request again;
    again.target = request.target;
    ASSERT_TRUE(settle_target(again));
    EXPECT_EQ(again.path, request.path) << row.written;
    EXPECT_EQ(again.target, request.target) << row.written;
  }
  for (const char* malformed : {"/%", "/a/%4", "/%zz?x"}) {
    Request request;
    request.target = malformed;
    EXPECT_FALSE(settle_target(request)) << malformed;
  }
}

}  // namespace
}  // namespace synod::http
