#include "platform/base/saved_text.h"

#include <cstdint>

namespace synod {
namespace {

constexpr std::string_view utf8_mark = "\xef\xbb\xbf";
constexpr std::string_view little_endian_mark = "\xff\xfe";
constexpr std::string_view big_endian_mark = "\xfe\xff";
constexpr std::uint32_t replacement = 0xfffd;

void append_utf8(std::string& out, std::uint32_t point) {
  const auto put = [&out](std::uint32_t byte) { out += static_cast<char>(byte); };
  if (point < 0x80) {
    put(point);
  } else if (point < 0x800) {
    put(0xc0 | (point >> 6));
    put(0x80 | (point & 0x3f));
  } else if (point < 0x10000) {
    put(0xe0 | (point >> 12));
    put(0x80 | ((point >> 6) & 0x3f));
    put(0x80 | (point & 0x3f));
  } else {
    put(0xf0 | (point >> 18));
    put(0x80 | ((point >> 12) & 0x3f));
    put(0x80 | ((point >> 6) & 0x3f));
    put(0x80 | (point & 0x3f));
  }
}

std::string from_utf16(std::string_view bytes, bool little_endian) {
  const auto unit = [&](std::size_t at) -> std::uint32_t {
    const auto first = static_cast<unsigned char>(bytes[at]);
    const auto second = static_cast<unsigned char>(bytes[at + 1]);
    return little_endian ? first | (second << 8) : (first << 8) | second;
  };
  const auto is_high = [](std::uint32_t u) { return u >= 0xd800 && u < 0xdc00; };
  const auto is_low = [](std::uint32_t u) { return u >= 0xdc00 && u < 0xe000; };
  std::string out;
  std::size_t at = 0;
  while (at + 1 < bytes.size()) {
    std::uint32_t point = unit(at);
    at += 2;
    if (is_high(point) && at + 1 < bytes.size() && is_low(unit(at))) {
      point = 0x10000 + ((point - 0xd800) << 10) + (unit(at) - 0xdc00);
      at += 2;
    } else if (is_high(point) || is_low(point)) {
      point = replacement;
    }
    append_utf8(out, point);
  }
  if (at < bytes.size()) {
    append_utf8(out, replacement);
  }
  return out;
}

}  // namespace

std::string to_utf8(std::string_view saved) {
  if (saved.starts_with(utf8_mark)) {
    return std::string(saved.substr(utf8_mark.size()));
  }
  if (saved.starts_with(little_endian_mark) || saved.starts_with(big_endian_mark)) {
    return from_utf16(saved.substr(2), saved.starts_with(little_endian_mark));
  }
  return std::string(saved);
}

}  // namespace synod
