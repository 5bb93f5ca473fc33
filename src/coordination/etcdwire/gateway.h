// etcd's JSON gateway: the same messages as JSON.
//
// Bytes are base64. 64-bit numbers are written as strings and read as strings or numbers. Names are
// written as in the .proto file and read in camel case too. Unknown members are ignored.
//
// Source  protobuf's JSON mapping, as grpc-gateway applies it.
// Errors  invalid_argument, naming the member.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "platform/base/bytes.h"
#include "platform/base/result.h"

namespace synod::etcdwire {

// The messages of a body: JSON objects, one after the other. An empty body is one empty message.
// Precondition of both: `type` is a request or response of methods.h.
Result<std::vector<Bytes>> from_json(std::string_view type, std::string_view body);
std::string to_json(std::string_view type, ByteView message);

}  // namespace synod::etcdwire
