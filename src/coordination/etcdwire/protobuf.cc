#include "coordination/etcdwire/protobuf.h"

namespace synod::etcdwire {
namespace {

constexpr std::uint64_t wire_varint = 0;
constexpr std::uint64_t wire_fixed64 = 1;
constexpr std::uint64_t wire_sized = 2;
constexpr std::uint64_t wire_fixed32 = 5;
constexpr std::uint64_t field_number_max = (1U << 29) - 1;

}  // namespace

bool take_varint(ByteView& rest, std::uint64_t& value) {
  value = 0;
  for (int shift = 0; shift < 64 && !rest.empty(); shift += 7) {
    const auto byte = static_cast<std::uint8_t>(rest.front());
    rest.remove_prefix(1);
    value |= static_cast<std::uint64_t>(byte & 0x7f) << shift;
    if (byte < 0x80) {
      return true;
    }
  }
  return false;
}

bool take_field(ByteView& rest, Field& field) {
  std::uint64_t tag = 0;
  if (!take_varint(rest, tag) || tag >> 3 == 0 || tag >> 3 > field_number_max) {
    return false;
  }
  field = {static_cast<std::uint32_t>(tag >> 3), Field::Type::fixed, 0, {}};
  std::uint64_t size = 0;
  switch (tag & 7) {
    case wire_varint: field.type = Field::Type::varint; return take_varint(rest, field.value);
    case wire_fixed64: size = 8; break;
    case wire_fixed32: size = 4; break;
    case wire_sized:
      field.type = Field::Type::sized;
      if (!take_varint(rest, size)) {
        return false;
      }
      break;
    default: return false;
  }
  if (size > rest.size()) {
    return false;
  }
  field.bytes = rest.substr(0, size);
  rest.remove_prefix(size);
  return true;
}

std::optional<Message> Message::parse(ByteView bytes) {
  Field field;
  for (ByteView rest = bytes; !rest.empty();) {
    if (!take_field(rest, field)) {
      return std::nullopt;
    }
  }
  return Message(bytes);
}

std::int64_t Message::number(std::uint32_t field) const {
  std::uint64_t value = 0;
  each([&](const Field& f) {
    value = f.number == field && f.type == Field::Type::varint ? f.value : value;
  });
  return static_cast<std::int64_t>(value);
}

std::optional<ByteView> Message::find(std::uint32_t field) const {
  std::optional<ByteView> found;
  each([&](const Field& f) {
    if (f.number == field && f.type == Field::Type::sized) {
      found = f.bytes;
    }
  });
  return found;
}

std::optional<Message> Message::message(std::uint32_t field) const {
  const std::optional<ByteView> found = find(field);
  return found.has_value() ? parse(*found) : std::nullopt;
}

std::size_t varint_size(std::uint64_t value) {
  return static_cast<std::size_t>(std::bit_width(value | 1) + 6) / 7;
}

void Writer::put_varint(std::uint64_t value) {
  for (; value >= 0x80; value >>= 7) {
    bytes_.push_back(static_cast<char>(value | 0x80));
  }
  bytes_.push_back(static_cast<char>(value));
}

Writer& Writer::number(std::uint32_t field, std::int64_t value) {
  return value == 0 ? *this : varint(field, static_cast<std::uint64_t>(value));
}

Writer& Writer::bytes(std::uint32_t field, ByteView value) {
  return value.empty() ? *this : sized(field, value);
}

Writer& Writer::varint(std::uint32_t field, std::uint64_t value) {
  put_varint(std::uint64_t{field} << 3 | wire_varint);
  put_varint(value);
  return *this;
}

Writer& Writer::begin_sized(std::uint32_t field, std::size_t size) {
  put_varint(std::uint64_t{field} << 3 | wire_sized);
  put_varint(size);
  return *this;
}

Writer& Writer::sized(std::uint32_t field, ByteView value) {
  begin_sized(field, value.size());
  bytes_.append(value);
  return *this;
}

}  // namespace synod::etcdwire
