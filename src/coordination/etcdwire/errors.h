// gRPC's code and etcd's text for each failure. Clients recognise errors by their texts.
#pragma once

#include <string_view>

#include "coordination/keyspace/types.h"

namespace synod::etcdwire {

struct WireError {
  int code = 0;
  std::string_view text;
};

WireError error_of(keyspace::Failure failure);
// What the gateway answers for a code of gRPC.
int http_status_of(int code);

}  // namespace synod::etcdwire
