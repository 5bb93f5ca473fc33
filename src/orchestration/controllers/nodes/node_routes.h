// /synod/v1/nodes, /synod/v1/drains and /synod/v1/operations of the leading master.
//
// Source   docs/formats/node-records.md.
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include "orchestration/controllers/nodes/node_controller.h"
#include "orchestration/master/model/options.h"
#include "platform/ports/network.h"

namespace synod::nodes {

Controller::Reply reply_to(http::Responder responder);

// What it returns lives as long as the controller: the routes by which machines ask for their role.
using Companion = std::function<std::shared_ptr<void>(Controller&)>;

// With the controller behind them. `ca`: nullptr without TLS.
std::shared_ptr<master::Extension> make_routes(const master::ExtensionHost& host,
                                               ports::Network& network,
                                               const master::Options& options,
                                               std::shared_ptr<ClusterCa> ca = nullptr,
                                               const Companion& companion = nullptr);

}  // namespace synod::nodes
