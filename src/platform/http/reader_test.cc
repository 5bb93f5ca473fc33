#include "platform/http/reader.h"

#include <gtest/gtest.h>

namespace synod::http {
namespace {

constexpr ReadBounds unbounded_body{64 << 10, SIZE_MAX, true};
constexpr char chunked_post[] = "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";

// The status of the refusal, or 0.
int feed_all(RequestReader& reader, ByteView input) {
  while (!input.empty() && !reader.is_done()) {
    const auto used = reader.feed(input);
    if (!used || *used == 0) {
      return used ? 0 : used.error().status;
    }
    input.remove_prefix(*used);
  }
  return 0;
}

bool is_readable_response(ByteView input) {
  ResponseReader reader(ResponseReader::Expect::body, [](ByteView) {});
  while (!reader.is_done()) {
    const auto used = reader.feed(input);
    if (!used || *used == 0) {
      return false;
    }
    input.remove_prefix(*used);
  }
  return true;
}

TEST(Readers, a_trailer_adds_no_header_field) {
  RequestReader reader({4096, 4096});
  ASSERT_EQ(feed_all(reader, std::string(chunked_post) + "0\r\nAuthorization: x\r\n\r\n"), 0);
  ASSERT_TRUE(reader.is_done());
  EXPECT_FALSE(reader.take().headers.has("Authorization"));
}

TEST(Readers, a_huge_trailer_is_rejected) {
  const std::string end = "0\r\nX: " + std::string(70'000, 'x') + "\r\n\r\n";
  RequestReader reader(unbounded_body);
  EXPECT_EQ(feed_all(reader, chunked_post + end), 431);
  EXPECT_FALSE(is_readable_response("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n" + end));
}

TEST(Readers, an_empty_chunked_body_may_come_byte_by_byte) {
  RequestReader reader({4096, 4096});
  ASSERT_EQ(feed_all(reader, chunked_post), 0);
  for (const char* so_far : {"0", "0\r", "0\r\n", "0\r\n\r", "0\r\n\r\n"}) {
    ASSERT_EQ(feed_all(reader, so_far), 0);
  }
  EXPECT_TRUE(reader.is_done());
}

TEST(Readers, a_claimed_length_takes_no_memory) {
  RequestReader reader(unbounded_body);
  EXPECT_EQ(feed_all(reader, "POST / HTTP/1.1\r\nContent-Length: 999999999999999999\r\n\r\nab"), 0);
  EXPECT_EQ(reader.take_piece(), "ab");
}

TEST(Readers, a_head_is_bounded_even_if_it_comes_line_by_line) {
  RequestReader reader({1000, 1000});
  Bytes input = "GET / HTTP/1.1\r\n";
  int status = 0;
  for (int i = 0; i < 100 && status == 0; ++i) {
    const auto used = reader.feed(input);
    status = used ? 0 : used.error().status;
    input.erase(0, used ? *used : 0);
    input += (i == 0 ? "X" : "") + std::string(": 0123456789012345678901234567890\r\nX");
  }
  EXPECT_EQ(status, 431);
}

TEST(Readers, an_unknown_transfer_coding_is_rejected_for_good) {
  RequestReader reader({4096, 4096});
  EXPECT_EQ(feed_all(reader, "POST / HTTP/1.1\r\nTransfer-Encoding: gzip\r\n\r\n"), 400);
  EXPECT_FALSE(reader.feed("GET / HTTP/1.1\r\n\r\n"));
}

TEST(Readers, a_status_needs_no_reason) {
  EXPECT_TRUE(is_readable_response("HTTP/1.1 204\r\n\r\n"));
}

TEST(Readers, a_response_may_have_a_head_of_64_kib) {
  const auto with = [](std::size_t size) {
    return "HTTP/1.1 200 OK\r\nX: " + std::string(size, 'x') + "\r\nContent-Length: 0\r\n\r\n";
  };
  EXPECT_TRUE(is_readable_response(with(65'000)));
  EXPECT_FALSE(is_readable_response(with(66'000)));
}

}  // namespace
}  // namespace synod::http
