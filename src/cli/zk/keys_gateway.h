// etcd's JSON gateway on the coordinators of a secure cluster.
//
// Threads  The main thread only: calls block.
#pragma once

#include <memory>
#include <string>

#include "cli/zk/ticket_network.h"

namespace synod::cli {

class KeysGateway {
 public:
  // `key`: one in the namespace that is wanted.
  KeysGateway(Session& session, const Target& cluster, const std::string& key)
      : session_(session), network_(session, cluster, "etcd", key) {}

  Status connect();
  Result<json::Value> call(const std::string& method, const json::Value& body);

 private:
  Session& session_;
  TicketNetwork network_;
  ports::HostPort server_;
  std::unique_ptr<http::Client> client_;
};

}  // namespace synod::cli
