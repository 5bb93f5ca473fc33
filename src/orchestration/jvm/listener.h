// The callbacks of a driver: methods of the Scheduler or Executor that the program wrote in Java.
//
// The first argument of each is the driver itself; the others are given here, and with them the
// method's signature.
//
// Threads  Called on the driver's thread, one after the other.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "platform/base/bytes.h"

namespace synod::jvm {

struct Message {
  const char* type;  // as in Protos: "Offer"
  Bytes bytes;
};

struct Messages {
  const char* type;
  std::vector<Bytes> all;
};

struct Text {
  std::string text;
};

struct Data {
  Bytes bytes;
};

using Argument = std::variant<Message, Messages, Text, Data, std::int32_t>;

class Listener {
 public:
  virtual ~Listener() = default;
  // False if the method threw an exception, which has been printed.
  virtual bool hear(const char* method, const std::vector<Argument>& arguments) = 0;
};

}  // namespace synod::jvm
