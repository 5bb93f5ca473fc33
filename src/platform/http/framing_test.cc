#include "platform/http/framing.h"

#include <gtest/gtest.h>

namespace synod::http {
namespace {

std::string names_in(const Headers& headers) {
  std::string names;
  for (const auto& [name, value] : headers) {
    names += (names.empty() ? "" : " ") + name;
  }
  return names;
}

TEST(Framing, hop_by_hop_fields_and_those_that_connection_names_are_not_forwarded) {
  const Headers headers{
      {"A", "1"},         {"connection", "close,\tb "}, {"B", "2"},
      {"TE", "trailers"}, {"Connection", ",C"},         {"c", "3"},
      {"Keep-Alive", ""}, {"Content-Length", "1"},      {"Transfer_Encoding", "x"},
      {"Upgrade", "h2c"}, {"Proxy-Connection", "x"},    {"A", "4"}};
  EXPECT_EQ(names_in(end_to_end(headers)), "A A");
}

TEST(Framing, only_what_all_parsers_read_alike_is_accepted) {
  const std::string length = "Content-Length";
  const std::string coding = "Transfer-Encoding";
  const struct {
    Headers headers;
    const char* field;
  } cases[] = {
      {{}, ""},
      {{{length, "007"}}, "Content-Length: 7\r\n"},
      {{{length, "7, 7"}, {length, "7"}}, "Content-Length: 7\r\n"},
      {{{coding, "Chunked"}}, "Transfer-Encoding: chunked\r\n"},
      {{{length, "7, 8"}}, "rejected"},
      {{{length, "7,"}}, "rejected"},
      {{{length, ""}}, "rejected"},
      {{{length, "+7"}}, "rejected"},
      {{{length, "-1"}}, "rejected"},
      {{{length, "0x7"}}, "rejected"},
      {{{length, "9223372036854775808"}}, "rejected"},
      {{{coding, ""}}, "rejected"},
      {{{coding, "gzip, chunked"}}, "rejected"},
      {{{coding, "chunked"}, {coding, "chunked"}}, "rejected"},
      {{{coding, "identity"}, {length, "7"}}, "rejected"},
      {{{coding, "chunked"}, {length, "7"}}, "rejected"},
  };
  for (const auto& one : cases) {
    const auto framing = framing_of(one.headers, false);
    EXPECT_EQ(framing ? framing_field(*framing) : "rejected", one.field) << &one - cases;
  }
  EXPECT_FALSE(framing_of({{coding, "chunked"}}, true));
}

TEST(Framing, an_empty_piece_does_not_end_a_chunked_body) {
  EXPECT_EQ(framed(Framing::Kind::chunked, ""), "");
  EXPECT_EQ(framed(Framing::Kind::chunked, "0123456789"), "a\r\n0123456789\r\n");
}

TEST(Framing, bodies_that_could_pass_as_requests) {
  for (const char* body : {"GET /x HTTP/1.1\r\n", "a=1\nPUT /x\thttp/1.0", "GET /x\r\n"}) {
    EXPECT_TRUE(could_pass_as_request(body)) << body;
  }
  for (const char* body : {"", "/", R"({"url": "http://a/b", "method": "GET"})", "a\nb\n"}) {
    EXPECT_FALSE(could_pass_as_request(body)) << body;
  }
}

}  // namespace
}  // namespace synod::http
