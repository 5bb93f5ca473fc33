#include "platform/http/packed.h"

#include <array>
#include <boost/beast/zlib/deflate_stream.hpp>
#include <boost/beast/zlib/inflate_stream.hpp>
#include <boost/crc.hpp>
#include <optional>

#include "platform/base/check.h"
#include "platform/base/input_limits.h"
#include "platform/base/text/strings.h"

namespace synod::http {

namespace {

namespace zlib = boost::beast::zlib;

constexpr int window_bits = 15;
constexpr int memory_level = 8;
// Rows repeat in long runs, which the lower levels do not search for.
constexpr int level_of_pieces = 8;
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
  for (const std::string_view coding :
       text::split_trimmed(request.headers.get("Accept-Encoding"), ',')) {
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

namespace {

constexpr std::size_t tail_size = 8;  // checksum and size
constexpr std::size_t packed_piece_size = 64 << 10;

Error damaged() { return Error{ErrorCode::malformed, "the body is not valid gzip"}; }

std::uint32_t little_endian(ByteView four) {
  std::uint32_t value = 0;
  for (std::size_t i = 4; i > 0; --i) {
    value = value << 8 | static_cast<std::uint8_t>(four[i - 1]);
  }
  return value;
}

// Behind the head of a member; nullopt if it is none.
std::optional<ByteView> skip_head(ByteView packed) {
  constexpr std::size_t fixed_size = 10;
  if (packed.size() < fixed_size || !packed.starts_with("\x1f\x8b\x08")) {
    return std::nullopt;
  }
  const auto flags = static_cast<std::uint8_t>(packed[3]);
  packed.remove_prefix(fixed_size);
  if ((flags & 4) != 0) {  // extra fields
    if (packed.size() < 2) {
      return std::nullopt;
    }
    const std::size_t size = static_cast<std::uint8_t>(packed[0]) |
                             std::size_t{static_cast<std::uint8_t>(packed[1])} << 8;
    packed.remove_prefix(std::min(size + 2, packed.size()));
  }
  for (const int text : {8, 16}) {  // its file's name, a comment
    if ((flags & text) != 0) {
      const std::size_t end = packed.find('\0');
      if (end == ByteView::npos) {
        return std::nullopt;
      }
      packed.remove_prefix(end + 1);
    }
  }
  packed.remove_prefix((flags & 2) != 0 ? std::min<std::size_t>(2, packed.size()) : 0);
  return packed;
}

// Appends one member to `out`; returns what follows it.
Result<ByteView> unpack_member(ByteView packed, std::size_t size_bytes_max, Bytes* out) {
  const auto data = skip_head(packed);
  if (!data) {
    return damaged();
  }
  const std::size_t begin = out->size();
  zlib::inflate_stream stream;
  zlib::z_params at;
  at.next_in = data->data();
  at.avail_in = data->size();
  boost::system::error_code fault;
  while (fault != zlib::error::end_of_stream) {
    const std::size_t before = out->size();
    // One byte above the bound shows that there is more.
    const std::size_t room = std::min(packed_piece_size, size_bytes_max + 1 - before);
    out->resize(before + room);
    at.next_out = out->data() + before;
    at.avail_out = room;
    const std::size_t left = at.avail_in;
    fault = {};
    stream.write(at, zlib::Flush::sync, fault);
    out->resize(before + room - at.avail_out);
    if (out->size() > size_bytes_max) {
      return Error{ErrorCode::too_large, limits::past(limits::http_body_size, size_bytes_max)};
    }
    const bool goes_on = out->size() > before || at.avail_in < left;
    if (fault != zlib::error::end_of_stream && (fault || !goes_on)) {
      return damaged();
    }
  }
  const ByteView rest = data->substr(data->size() - at.avail_in);
  boost::crc_32_type checksum;
  checksum.process_bytes(out->data() + begin, out->size() - begin);
  if (rest.size() < tail_size || little_endian(rest.substr(0, 4)) != checksum.checksum() ||
      little_endian(rest.substr(4, 4)) != static_cast<std::uint32_t>(out->size() - begin)) {
    return damaged();
  }
  return rest.substr(tail_size);
}

}  // namespace

Result<Bytes> unpack_gzip(ByteView packed, std::size_t size_bytes_max) {
  Bytes out;
  do {
    SYNOD_TRY_ASSIGN(packed, unpack_member(packed, size_bytes_max, &out));
  } while (!packed.empty());
  return out;
}

}  // namespace synod::http
