#include "platform/http/packed.h"

#include <array>
#include <boost/beast/zlib/deflate_stream.hpp>

#include "platform/base/check.h"

namespace synod::http {

namespace {

namespace zlib = boost::beast::zlib;

constexpr int window_bits = 15;
constexpr int memory_level = 8;
// What is packed here repeats itself: more effort hardly makes it shorter.
constexpr int level_of_pieces = 3;
constexpr int level_of_bodies = 6;

Bytes deflated(ByteView bytes, int level, zlib::Flush flush) {
  zlib::deflate_stream stream;
  stream.reset(level, window_bits, memory_level, zlib::Strategy::normal);
  constexpr std::size_t marks = 16;  // of a flush
  Bytes out(stream.upper_bound(bytes.size()) + marks, '\0');
  zlib::z_params at;
  at.next_in = bytes.data();
  at.avail_in = bytes.size();
  at.next_out = out.data();
  at.avail_out = out.size();
  boost::beast::error_code error;
  stream.write(at, flush, error);
  SYNOD_CHECK(at.avail_in == 0 && at.avail_out > 0);  // upper_bound() is one
  out.resize(at.total_out);
  return out;
}

// Of a gzip member's content (RFC 1952, section 8).
std::uint32_t crc_of(ByteView bytes) {
  static const auto table = [] {
    std::array<std::uint32_t, 256> made{};
    for (std::uint32_t i = 0; i < made.size(); ++i) {
      std::uint32_t value = i;
      for (int bit = 0; bit < 8; ++bit) {
        value = (value & 1) != 0 ? 0xedb88320U ^ (value >> 1) : value >> 1;
      }
      made[i] = value;
    }
    return made;
  }();
  std::uint32_t crc = 0xffffffffU;
  for (const char c : bytes) {
    crc = table[(crc ^ static_cast<unsigned char>(c)) & 0xffU] ^ (crc >> 8);
  }
  return crc ^ 0xffffffffU;
}

void append_little_endian(Bytes& out, std::uint32_t value) {
  for (int shift = 0; shift < 32; shift += 8) {
    out.push_back(static_cast<char>((value >> shift) & 0xffU));
  }
}

}  // namespace

bool takes_packed(const Request& request) {
  std::string_view left = request.headers.get("Accept-Encoding");
  while (!left.empty()) {
    const std::size_t end = std::min(left.find(','), left.size());
    std::string_view coding = left.substr(0, end);
    left.remove_prefix(std::min(end + 1, left.size()));
    coding.remove_prefix(std::min(coding.find_first_not_of(" \t"), coding.size()));
    const std::size_t name_end = std::min(coding.find_first_of(" \t;"), coding.size());
    if (equals_ignoring_case(coding.substr(0, name_end), "gzip")) {
      const std::size_t quality = coding.find("q=");
      return quality == std::string_view::npos ||
             coding.substr(quality + 2).find_first_of("123456789") != std::string_view::npos;
    }
  }
  return false;
}

Bytes packed_head() {
  // Deflated, no name, no time, of no particular system.
  return Bytes("\x1f\x8b\x08\0\0\0\0\0\0\xff", 10);
}

// Ends at a whole byte, and is not the last.
Bytes packed_piece(ByteView piece) { return deflated(piece, level_of_pieces, zlib::Flush::sync); }

Bytes packed(ByteView body) {
  Bytes out = packed_head();
  out += deflated(body, level_of_bodies, zlib::Flush::finish);
  append_little_endian(out, crc_of(body));
  append_little_endian(out, static_cast<std::uint32_t>(body.size()));
  return out;
}

}  // namespace synod::http
