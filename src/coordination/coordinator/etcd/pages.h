// The plain pages of etcd's port: /version, /health, /livez, /readyz and /metrics.
//
// Threads  Confined to the edge's Lane.
#pragma once

#include "coordination/coordinator/etcd/calls.h"

namespace synod::coordinator::etcd {

// 404 for any other path.
void serve_page(Context& context, const http::Request& request, http::Responder responder);

}  // namespace synod::coordinator::etcd
