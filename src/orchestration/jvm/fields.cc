#include "orchestration/jvm/fields.h"

#include <bit>
#include <optional>

namespace synod::jvm {
namespace {

enum WireType : std::uint64_t { varint = 0, fixed64 = 1, delimited = 2, fixed32 = 5 };

std::optional<std::uint64_t> take_varint(ByteView& rest) {
  std::uint64_t value = 0;
  for (int shift = 0; !rest.empty() && shift < 64; shift += 7) {
    const auto byte = static_cast<unsigned char>(rest.front());
    rest.remove_prefix(1);
    value |= static_cast<std::uint64_t>(byte & 0x7f) << shift;
    if (byte < 0x80) {
      return value;
    }
  }
  return std::nullopt;
}

std::optional<Field> take_field(ByteView& rest) {
  const auto tag = take_varint(rest);
  if (!tag) {
    return std::nullopt;
  }
  Field field{static_cast<int>(*tag >> 3), 0, {}};
  std::optional<std::uint64_t> size;
  switch (*tag & 7) {
    case varint: {
      const auto value = take_varint(rest);
      if (!value) {
        return std::nullopt;
      }
      field.value = *value;
      return field;
    }
    case fixed64: size = 8; break;
    case delimited: size = take_varint(rest); break;
    case fixed32: size = 4; break;
    default: break;
  }
  if (!size || *size > rest.size()) {
    return std::nullopt;
  }
  field.body = rest.substr(0, *size);
  rest.remove_prefix(*size);
  return field;
}

}  // namespace

std::vector<Field> fields_of(ByteView message) {
  std::vector<Field> fields;
  while (!message.empty()) {
    const auto field = take_field(message);
    if (!field) {
      break;
    }
    fields.push_back(*field);
  }
  return fields;
}

Field field_of(ByteView message, int number) {
  Field found;
  for (const Field& field : fields_of(message)) {
    if (field.number == number) {
      found = field;
    }
  }
  return found;
}

ByteView body_of(ByteView message, int outer, int inner) {
  return field_of(field_of(message, outer).body, inner).body;
}

std::vector<Bytes> bodies_of(ByteView message, int number) {
  std::vector<Bytes> bodies;
  for (const Field& field : fields_of(message)) {
    if (field.number == number) {
      bodies.emplace_back(field.body);
    }
  }
  return bodies;
}

void append_double(Bytes& out, int number, double value) {
  out.push_back(static_cast<char>(number << 3 | fixed64));
  auto bits = std::bit_cast<std::uint64_t>(value);
  for (int i = 0; i < 8; ++i, bits >>= 8) {
    out.push_back(static_cast<char>(bits & 0xff));
  }
}

}  // namespace synod::jvm
