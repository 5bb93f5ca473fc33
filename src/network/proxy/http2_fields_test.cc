#include "network/proxy/http2_fields.h"

#include <gtest/gtest.h>

#include "network/proxy/http2_fields_for_tests.h"
#include "platform/base/prng.h"

namespace synod::proxy {
namespace {

const char* mostly_first(Prng& prng, std::initializer_list<const char*> choices) {
  return choices.begin()[prng.chance(3, 4) ? 0 : prng.below(choices.size())];
}

TEST(Http2Fields, an_http1_server_reads_the_request_that_the_proxy_read) {
  const std::pair<const char*, const char*> others[] = {{"content-length", "5"},
                                                        {"content-length", "0"},
                                                        {"transfer-encoding", "chunked"},
                                                        {"host", "h"},
                                                        {"host", "other"},
                                                        {"cookie", "a=1"},
                                                        {"x", "a\r\nHost: b"},
                                                        {"x: a\r\ncontent-length", "0"},
                                                        {"x-forwarded-for", "6.6.6.6"},
                                                        {"x", "a\nb"},
                                                        {"connection", "content-length"},
                                                        {"x", "plain"}};
  int accepted = 0;
  for (std::uint64_t seed = 0; seed < 5000; ++seed) {
    Prng prng(seed);
    http::Headers fields{
        {":method", mostly_first(prng, {"POST", "GET /x", "", "GET\r\n"})},
        {":path", mostly_first(prng, {"/a/../b?c", "/ HTTP/1.1\r\n\r\nGET /", "http://o/", "*"})},
        {":authority", mostly_first(prng, {"h", "h\r\nX: 1", "u@h", ""})}};
    for (std::uint64_t left = prng.below(3); left > 0; --left) {
      const auto& [name, value] = others[prng.below(std::size(others))];
      fields.add(name, value);
    }
    accepted += check_http2_request(fields, prng.chance(1, 2) ? "hello" : "") ? 1 : 0;
  }
  EXPECT_GT(accepted, 1000);
}

TEST(Http2Fields, a_response_loses_its_connection_fields_and_cannot_split) {
  const http::Headers fields = fields_of_response(
      {200, {{"Connection", "X"}, {"X", "1"}, {"Transfer-Encoding", "chunked"}, {"Y", "2"}}, {}});
  EXPECT_EQ(fields.size(), 2U);
  EXPECT_EQ(fields.get("y"), "2");
  EXPECT_TRUE(response_of_fields({{":status", "200"}, {"x", "a"}}));
  EXPECT_FALSE(response_of_fields({{":status", "200"}, {"x", "a\r\nb: c"}}));
  EXPECT_FALSE(response_of_fields({{":status", "101"}}));
  EXPECT_FALSE(response_of_fields({}));
}

}  // namespace
}  // namespace synod::proxy
