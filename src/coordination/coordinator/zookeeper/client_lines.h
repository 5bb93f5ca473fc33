// One client's connection in the words of stat and cons.
//
// Source  Apache ZooKeeper 3.9.5, ServerCnxn and NIOServerCnxn.
// Purity  Functions of their arguments.
#pragma once

#include <cstdint>
#include <string>

#include "coordination/coordinator/edge/client_facts.h"

namespace synod::coordinator {

// " /127.0.0.1:4711[1](queued=0,recved=1,sent=1)"
std::string stat_line(const ClientFacts& client);
// The same with what is known of the session.
std::string cons_line(const ClientFacts& client);
// "GETD", "NA".
const char* operation_tag(std::int32_t op);

}  // namespace synod::coordinator
