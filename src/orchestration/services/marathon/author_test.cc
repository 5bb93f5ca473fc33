#include "orchestration/services/marathon/author.h"

#include <gtest/gtest.h>

namespace synod::services {
namespace {

std::string author(const std::string& user, const std::string& agent) {
  http::Request request;
  request.peer.address.host = "10.0.0.7";
  if (!user.empty()) {
    request.headers.set(author_header, user);
  }
  if (!agent.empty()) {
    request.headers.set("User-Agent", agent);
  }
  return author_of(request);
}

TEST(Author, a_name_that_is_told_counts) { EXPECT_EQ(author("ann@desk", "synod"), "ann@desk"); }

TEST(Author, else_the_program_and_its_address) {
  EXPECT_EQ(author("", "curl/7.88.1"), "curl/7.88.1 at 10.0.0.7");
  EXPECT_EQ(author("", "python-requests/2.28 (x86)"), "python-requests/2.28 at 10.0.0.7");
  EXPECT_EQ(author("", "Mozilla/5.0 (X11; Linux x86_64)"), "a browser at 10.0.0.7");
  EXPECT_EQ(author("", ""), "10.0.0.7");
}

TEST(Author, a_proven_name_stands_before_what_is_told) {
  const auto by = [](const std::string& said) {
    http::Request request;
    request.pass = access::Pass(access::Who{.name = "ci"}, std::make_shared<access::Book>(), 0);
    request.headers.set("User-Agent", "curl/7.88.1");
    if (!said.empty()) {
      request.headers.set(author_header, said);
    }
    return author_of(request);
  };
  EXPECT_EQ(by(""), "ci");
  EXPECT_EQ(by("ci@desk"), "ci");
  EXPECT_EQ(by("ann"), "ci (says: ann)");
  EXPECT_EQ(by("ci (says: ann)"), "ci (says: ann)") << "handed on by another scheduler";
}

TEST(Author, is_one_short_line_of_whole_characters) {
  EXPECT_EQ(author("ann\t\x1b[31m", ""), "ann[31m");
  std::string long_name = "a";
  while (long_name.size() < 200) {
    long_name += "\xc3\xa9";  // two bytes each
  }
  EXPECT_EQ(author(long_name, ""), long_name.substr(0, 99));
}

}  // namespace
}  // namespace synod::services
