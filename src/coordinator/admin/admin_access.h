// Who may use the admin server's commands that change something or give everything away: those who
// hold every permission on the root.
//
// Source  Apache ZooKeeper 3.10, org.apache.zookeeper.server.admin.AuthRequest and Commands.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "coordinator/edge/edge.h"
#include "http/message.h"

namespace synod::coordinator {

struct AdminRefusal {
  int status = 0;  // of HTTP
  std::string why;
};

// By `Authorization: SCHEME [DATA]`, as `digest user:password`, or `ip` and `x509` alone. nullopt:
// the client may.
std::optional<AdminRefusal> refuse_admin(Edge& edge, const http::Request& request);

}  // namespace synod::coordinator
