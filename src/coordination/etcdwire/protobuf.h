// Protobuf's wire format, as far as etcd's messages use it: varints and sized bytes.
//
// Source  protobuf.dev, "Encoding".
// Errors  Total. As in protobuf, unknown fields and fields of an unexpected type are skipped.
// Memory  Message and Field borrow their bytes.
#pragma once

#include <cstdint>
#include <optional>

#include "platform/base/bytes.h"

namespace synod::etcdwire {

struct Field {
  enum class Type : std::uint8_t { varint, sized, fixed };
  std::uint32_t number = 0;
  Type type = Type::varint;
  std::uint64_t value = 0;
  ByteView bytes;
};

// Each removes what it has read from `rest`. False: malformed, or at the end.
bool take_varint(ByteView& rest, std::uint64_t& value);
bool take_field(ByteView& rest, Field& field);

// One level of a message. Each getter reads through it; of repeated fields the last counts.
class Message {
 public:
  Message() = default;
  static std::optional<Message> parse(ByteView bytes);

  std::int64_t number(std::uint32_t field) const;
  bool flag(std::uint32_t field) const { return number(field) != 0; }
  // nullopt: absent.
  std::optional<ByteView> find(std::uint32_t field) const;
  Bytes bytes(std::uint32_t field) const { return Bytes(find(field).value_or(ByteView())); }
  // nullopt: absent or malformed.
  std::optional<Message> message(std::uint32_t field) const;
  std::size_t size() const { return bytes_.size(); }

  template <typename Visit>
  void each(Visit visit) const {
    Field field;
    for (ByteView rest = bytes_; take_field(rest, field);) {
      visit(field);
    }
  }

 private:
  explicit Message(ByteView bytes) : bytes_(bytes) {}
  ByteView bytes_;
};

std::size_t varint_size(std::uint64_t value);

class Writer {
 public:
  // These leave out a default value.
  Writer& number(std::uint32_t field, std::int64_t value);
  Writer& flag(std::uint32_t field, bool value) { return number(field, value ? 1 : 0); }
  Writer& bytes(std::uint32_t field, ByteView value);
  // These do not: for messages and for the elements of repeated fields.
  Writer& varint(std::uint32_t field, std::uint64_t value);
  Writer& sized(std::uint32_t field, ByteView value);
  // The caller writes the `size` bytes next.
  Writer& begin_sized(std::uint32_t field, std::size_t size);

  void reserve(std::size_t more) { bytes_.reserve(bytes_.size() + more); }
  std::size_t size() const { return bytes_.size(); }
  Bytes take() { return std::move(bytes_); }

 private:
  void put_varint(std::uint64_t value);
  Bytes bytes_;
};

}  // namespace synod::etcdwire
