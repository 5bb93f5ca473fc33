#include "platform/http/unpack.h"

#include <boost/beast/zlib/inflate_stream.hpp>
#include <boost/crc.hpp>
#include <optional>

#include "platform/base/input_limits.h"

namespace synod::http {
namespace {

namespace zlib = boost::beast::zlib;

constexpr std::size_t tail_size = 8;  // checksum and size
constexpr std::size_t piece_size = 64 << 10;

Error damaged() { return Error{ErrorCode::malformed, "the body is no gzip, or damaged"}; }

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
    const std::size_t room = std::min(piece_size, size_bytes_max + 1 - before);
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
