#include "coordination/zkdata/packed.h"

#include <gtest/gtest.h>
#include <snappy-c.h>
#include <zlib.h>

#include <array>
#include <string>

#include "coordination/zkwire/jute.h"

namespace synod::zkdata {
namespace {

TEST(Packed, gzip_is_undone) {
  const std::string text(100'000, 'x');
  std::array<char, 4096> packed;
  z_stream stream{};
  ASSERT_EQ(deflateInit2(&stream, 9, Z_DEFLATED, 16 + MAX_WBITS, 8, Z_DEFAULT_STRATEGY), Z_OK);
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = packed.size();
  ASSERT_EQ(deflate(&stream, Z_FINISH), Z_STREAM_END);
  const ByteView file(packed.data(), stream.total_out);
  deflateEnd(&stream);
  EXPECT_EQ(gunzip(file, text.size()).value(), text);
  EXPECT_EQ(gunzip(file, text.size() - 1).error().code, ErrorCode::too_large);
  EXPECT_EQ(gunzip(file.substr(0, file.size() / 2), text.size()).error().code, ErrorCode::corrupt);
  EXPECT_FALSE(gunzip("", 10));
}

// As snappy-java's SnappyOutputStream writes it; interop/moving-in has a file of its own making.
TEST(Packed, snappy_blocks_are_undone) {
  const std::string text = std::string(70'000, 'x') + "end";
  zkwire::JuteWriter out(Bytes("\x82SNAPPY\0", 8));
  out.i32(1);
  out.i32(1);
  for (const std::string& part : {text.substr(0, 32'768), text.substr(32'768)}) {
    Bytes packed(snappy_max_compressed_length(part.size()), '\0');
    std::size_t size = packed.size();
    ASSERT_EQ(snappy_compress(part.data(), part.size(), packed.data(), &size), SNAPPY_OK);
    packed.resize(size);
    out.string(packed);
  }
  const Bytes file = out.take();
  EXPECT_EQ(unsnap(file, text.size()).value(), text);
  EXPECT_EQ(unsnap(file, text.size() - 1).error().code, ErrorCode::too_large);
  EXPECT_EQ(unsnap("plain", 10).error().code, ErrorCode::corrupt);
  for (std::size_t size = 0; size < file.size(); size += 7) {
    const auto cut = unsnap(ByteView(file).substr(0, size), text.size());
    EXPECT_TRUE(!cut || cut->size() < text.size()) << size;
  }
}

}  // namespace
}  // namespace synod::zkdata
