// Protobuf messages read field by field.
//
// A driver carries messages between Java and the v1 API and looks at few of their fields. The
// library of protobuf and the classes of all messages would be most of the size of ours.
//
// Source   the protobuf encoding.
// Errors   None: a damaged message ends at its damage.
// Memory   Views into the message.
#pragma once

#include <cstdint>
#include <vector>

#include "platform/base/bytes.h"

namespace synod::jvm {

struct Field {
  int number = 0;
  std::uint64_t value = 0;  // of an integer, bool or enum
  ByteView body;            // of a message, string or bytes; of a double its eight bytes
};

// In their order.
std::vector<Field> fields_of(ByteView message);
// The last field of that number, as protobuf reads one that is there twice; else an empty one.
Field field_of(ByteView message, int number);
// Of a message within a message: of the field `inner` of the field `outer`.
ByteView body_of(ByteView message, int outer, int inner);
// All fields of that number.
std::vector<Bytes> bodies_of(ByteView message, int number);
// Appends a double field.
void append_double(Bytes& out, int number, double value);

}  // namespace synod::jvm
