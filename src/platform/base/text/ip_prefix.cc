#include "platform/base/text/ip_prefix.h"

#include <algorithm>

namespace synod::text {
namespace {

std::optional<std::uint32_t> parse_small_number(std::string_view text, std::uint32_t max) {
  if (text.empty() || text.size() > 3) {
    return std::nullopt;
  }
  std::uint32_t v = 0;
  for (char c : text) {
    if (c < '0' || c > '9') {
      return std::nullopt;
    }
    v = v * 10 + static_cast<std::uint32_t>(c - '0');
  }
  return v <= max ? std::optional<std::uint32_t>(v) : std::nullopt;
}

std::optional<IpAddress> parse_v4(std::string_view text) {
  IpAddress bytes;
  while (bytes.size() < 4) {
    const std::size_t dot = text.find('.');
    const bool last = bytes.size() == 3;
    if (last != (dot == std::string_view::npos)) {
      return std::nullopt;
    }
    const auto byte = parse_small_number(text.substr(0, dot), 255);
    if (!byte.has_value()) {
      return std::nullopt;
    }
    bytes.push_back(static_cast<std::uint8_t>(*byte));
    text.remove_prefix(last ? text.size() : dot + 1);
  }
  return bytes;
}

// Groups of up to four hexadecimal digits between colons; false if one is not.
bool parse_groups(std::string_view text, IpAddress& bytes) {
  if (text.empty()) {
    return true;
  }
  for (;;) {
    const std::size_t colon = text.find(':');
    const std::string_view group = text.substr(0, colon);
    if (group.empty() || group.size() > 4) {
      return false;
    }
    std::uint32_t v = 0;
    for (char c : group) {
      const int digit = c >= '0' && c <= '9'   ? c - '0'
                        : c >= 'a' && c <= 'f' ? c - 'a' + 10
                        : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                               : -1;
      if (digit < 0) {
        return false;
      }
      v = v * 16 + static_cast<std::uint32_t>(digit);
    }
    bytes.push_back(static_cast<std::uint8_t>(v >> 8));
    bytes.push_back(static_cast<std::uint8_t>(v & 0xff));
    if (colon == std::string_view::npos) {
      return true;
    }
    text.remove_prefix(colon + 1);
  }
}

std::optional<IpAddress> parse_v6(std::string_view text) {
  constexpr std::size_t size = 16;
  IpAddress head;
  const std::size_t gap = text.find("::");
  if (gap == std::string_view::npos) {
    if (!parse_groups(text, head) || head.size() != size) {
      return std::nullopt;
    }
    return head;
  }
  IpAddress tail;
  if (!parse_groups(text.substr(0, gap), head) || !parse_groups(text.substr(gap + 2), tail) ||
      head.size() + tail.size() >= size) {
    return std::nullopt;
  }
  head.resize(size - tail.size());
  head.append_range(tail);
  return head;
}

// The bits of that byte which belong to a prefix.
unsigned prefix_mask(std::size_t bits, std::size_t byte) {
  return (0xff00U >> std::min<std::size_t>(bits - std::min(bits, byte * 8), 8)) & 0xffU;
}

}  // namespace

std::optional<IpAddress> parse_ip_address(std::string_view text) {
  return !text.contains(':') ? parse_v4(text) : parse_v6(text);
}

std::optional<IpPrefix> parse_ip_prefix(std::string_view text) {
  const std::size_t slash = text.find('/');
  const std::optional<IpAddress> address = parse_ip_address(text.substr(0, slash));
  if (!address.has_value()) {
    return std::nullopt;
  }
  const auto width = static_cast<std::uint32_t>(address->size() * 8);
  if (slash == std::string_view::npos) {
    return IpPrefix{*address, width};
  }
  const auto bits = parse_small_number(text.substr(slash + 1), width);
  return bits.has_value() ? std::optional(IpPrefix{*address, *bits}) : std::nullopt;
}

bool IpPrefix::contains(const IpAddress& other) const {
  bool is_inside = other.size() == address.size();
  for (std::size_t i = 0; is_inside && i < address.size(); ++i) {
    is_inside = ((other[i] ^ address[i]) & prefix_mask(bits, i)) == 0;
  }
  return is_inside;
}

bool IpPrefix::has_host_bits() const {
  for (std::size_t i = 0; i < address.size(); ++i) {
    if ((address[i] & ~prefix_mask(bits, i)) != 0) {
      return true;
    }
  }
  return false;
}

}  // namespace synod::text
