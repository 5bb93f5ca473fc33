// /synod/v1/tls of the leading master: it renews node certificates, passes on which CAs are trusted
// and which names are revoked, and knows when each node's certificate expires.
//
// Source   docs/formats/cluster-ca.md.
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "coordination/zkclient/connect_string.h"
#include "orchestration/controllers/nodes/cluster_ca.h"
#include "platform/ports/network.h"

namespace synod::cli {

std::shared_ptr<nodes::ClusterCa> make_cluster_ca(const master::ExtensionHost& host,
                                                  ports::Network& network,
                                                  zkclient::ConnectString zk, ports::Tls tls);

}  // namespace synod::cli
