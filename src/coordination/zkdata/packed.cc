#include "coordination/zkdata/packed.h"

#include <snappy-c.h>
#include <zlib.h>

#include <array>
#include <string>

#include "coordination/zkwire/jute.h"

namespace synod::zkdata {
namespace {

// Magic, and two numbers of versions.
constexpr std::string_view snappy_magic("\x82SNAPPY\0", 8);
constexpr std::size_t snappy_header_size = 16;

Error not_whole() { return Error{ErrorCode::corrupt, "it is incomplete"}; }
Error too_large(std::size_t size_max) {
  return Error{ErrorCode::too_large, "more than " + std::to_string(size_max) + " bytes"};
}

}  // namespace

Result<Bytes> gunzip(ByteView file, std::size_t size_max) {
  constexpr int gzip_window = 16 + MAX_WBITS;
  z_stream stream{};
  if (inflateInit2(&stream, gzip_window) != Z_OK) {
    return Error{ErrorCode::internal, "cannot initialize zlib"};
  }
  Bytes out;
  std::array<char, 1 << 16> some;
  int state = Z_OK;
  while (state == Z_OK && out.size() <= size_max) {
    if (stream.avail_in == 0) {
      const ByteView next = file.substr(0, 1U << 30);
      file.remove_prefix(next.size());
      stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(next.data()));
      stream.avail_in = static_cast<uInt>(next.size());
    }
    stream.next_out = reinterpret_cast<Bytef*>(some.data());
    stream.avail_out = some.size();
    state = inflate(&stream, Z_NO_FLUSH);
    out.append(some.data(), some.size() - stream.avail_out);
  }
  inflateEnd(&stream);
  if (out.size() > size_max) {
    return too_large(size_max);
  }
  return state == Z_STREAM_END ? Result<Bytes>(std::move(out)) : Result<Bytes>(not_whole());
}

// Blocks, each behind its length.
Result<Bytes> unsnap(ByteView file, std::size_t size_max) {
  if (!file.starts_with(snappy_magic) || file.size() < snappy_header_size) {
    return Error{ErrorCode::corrupt, "it has no snappy-java header"};
  }
  file.remove_prefix(snappy_header_size);
  Bytes out;
  while (!file.empty()) {
    const auto size = static_cast<std::uint32_t>(zkwire::JuteReader(file).i32());
    if (file.size() < sizeof(size) || file.size() - sizeof(size) < size) {
      return not_whole();
    }
    const ByteView block = file.substr(sizeof(size), size);
    file.remove_prefix(sizeof(size) + size);
    std::size_t length = 0;
    if (snappy_uncompressed_length(block.data(), block.size(), &length) != SNAPPY_OK) {
      return not_whole();
    }
    if (length > size_max - out.size()) {
      return too_large(size_max);
    }
    const std::size_t at = out.size();
    out.resize(at + length);
    if (snappy_uncompress(block.data(), block.size(), out.data() + at, &length) != SNAPPY_OK) {
      return not_whole();
    }
  }
  return out;
}

}  // namespace synod::zkdata
