#include "platform/http/packed.h"

#include <gtest/gtest.h>

#include <boost/beast/zlib/inflate_stream.hpp>

namespace synod::http {
namespace {

constexpr std::size_t head_size = 10;

// What a client makes of the bytes behind the head, as far as they go.
Bytes unpacked(ByteView packed) {
  boost::beast::zlib::inflate_stream stream;
  Bytes out(1 << 20, '\0');
  boost::beast::zlib::z_params at;
  at.next_in = packed.data() + head_size;
  at.avail_in = packed.size() - head_size;
  at.next_out = out.data();
  at.avail_out = out.size();
  boost::beast::error_code error;
  stream.write(at, boost::beast::zlib::Flush::sync, error);
  out.resize(at.total_out);
  return out;
}

TEST(PackedTest, pieces_follow_one_another_in_any_order) {
  const Bytes one = "data: {\"set\": {\"apps\": {}}}\n\n";
  const Bytes other(70'000, 'x');
  const Bytes first = packed_piece(one);
  const Bytes second = packed_piece(other);
  EXPECT_LT(second.size(), 1000U);
  EXPECT_EQ(unpacked(packed_head() + first + second + first), one + other + one);
  EXPECT_EQ(unpacked(packed_head() + second + packed_piece("") + first), other + one);
}

TEST(PackedTest, a_whole_body_ends_with_its_sum_and_size) {
  const Bytes body = packed("123456789");
  EXPECT_EQ(unpacked(body), "123456789");
  EXPECT_EQ(body.substr(body.size() - 8), Bytes("\x26\x39\xf4\xcb\x09\0\0\0", 8));
}

TEST(PackedTest, only_who_takes_it_gets_it) {
  const auto takes = [](const std::string& encodings) {
    Request request;
    request.headers.set("Accept-Encoding", encodings);
    return takes_packed(request);
  };
  EXPECT_FALSE(takes_packed(Request()));
  for (const char* some : {"gzip", "deflate, GZIP", "br;q=1.0, gzip;q=0.8, *;q=0.1", " gzip "}) {
    EXPECT_TRUE(takes(some)) << some;
  }
  for (const char* none : {"", "identity", "gzip;q=0", "br, gzip; q=0.000", "xgzip", ",,;"}) {
    EXPECT_FALSE(takes(none)) << none;
  }
}

}  // namespace
}  // namespace synod::http
