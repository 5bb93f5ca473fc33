#include "platform/base/text/base64.h"

#include <cstdint>

namespace synod::text {
namespace {

constexpr std::string_view standard_alphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::string_view url_alphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

std::string encode_with(std::string_view alphabet, std::string_view bytes) {
  std::string out;
  out.reserve((bytes.size() + 2) / 3 * 4);
  std::uint32_t bits = 0;
  int held = 0;
  for (const char byte : bytes) {
    bits = bits << 8 | static_cast<std::uint8_t>(byte);
    for (held += 8; held >= 6; held -= 6) {
      out += alphabet[bits >> (held - 6) & 63];
    }
  }
  if (held > 0) {
    out += alphabet[bits << (6 - held) & 63];
  }
  return out;
}

}  // namespace

std::string to_base64(std::string_view bytes) {
  std::string out = encode_with(standard_alphabet, bytes);
  out.append((4 - out.size() % 4) % 4, '=');
  return out;
}

std::optional<std::string> from_base64(std::string_view text) {
  for (int i = 0; i < 2 && text.ends_with('='); ++i) {
    text.remove_suffix(1);
  }
  if (text.size() % 4 == 1) {
    return std::nullopt;
  }
  std::string out;
  std::uint32_t bits = 0;
  int held = 0;
  for (const char c : text) {
    const std::size_t digit = (c == '-' || c == '_' ? url_alphabet : standard_alphabet).find(c);
    if (digit == std::string_view::npos) {
      return std::nullopt;
    }
    bits = bits << 6 | static_cast<std::uint32_t>(digit);
    held += 6;
    if (held >= 8) {
      held -= 8;
      out += static_cast<char>(bits >> held & 0xff);
    }
  }
  return out;
}

std::string to_base64url(std::string_view bytes) { return encode_with(url_alphabet, bytes); }

std::optional<std::string> from_base64url(std::string_view text) {
  auto bytes = from_base64(text);
  if (bytes && to_base64url(*bytes) != text) {
    return std::nullopt;
  }
  return bytes;
}

}  // namespace synod::text
