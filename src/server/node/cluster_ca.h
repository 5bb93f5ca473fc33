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
#include "server/node/ca_record.h"

namespace synod::cli {

// What the routes for machines need of it. Errors that may pass are `unreachable`.
class MachineCa : public nodes::ClusterCa {
 public:
  using WithRecord = std::function<void(const Result<CaRecord>&)>;

  virtual void read_record(const WithRecord& then) = 0;
  // A machine joins at this address, and gets those of the request's `names` that are free, and
  // those of a former certificate that it proves to have.
  virtual void enroll(const std::string& address, const json::Value& request,
                      const WithRecord& then) = 0;
  // The node with this common name is about to be told of its removal.
  virtual void note_informed(const std::string& name, const WithRecord& then) = 0;
};

http::Response ca_refusal(const Error& error);

std::shared_ptr<MachineCa> make_cluster_ca(const master::ExtensionHost& host,
                                           ports::Network& network, zkclient::ConnectString zk,
                                           ports::Tls tls);

}  // namespace synod::cli
