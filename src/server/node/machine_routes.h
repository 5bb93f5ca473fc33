// The routes by which machines join a cluster, and then ask for their role.
//
// Source   docs/formats/node-records.md.
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "orchestration/master/model/options.h"
#include "platform/http/client.h"
#include "platform/json/value.h"
#include "server/node/node_controller.h"

namespace synod::cli {

NodeController::Reply reply_to(http::Responder responder);

class MachineRoutes {
 public:
  MachineRoutes(const master::ExtensionHost& host, ports::Network& network,
                const master::Options& options, NodeController& controller, ClusterCa& ca);

 private:
  using Reply = NodeController::Reply;

  void join(const http::Request& request, const Reply& reply);
  void serve_node(const http::Request& request, const Reply& reply);
  json::Value role_of(const NodeRound& round, const std::string& host, bool with_details) const;
  void probe(const std::string& host, const Reply& reply);

  ports::Lane& lane_;
  const std::string path_;
  const std::string login_;
  const decltype(master::Options::secret_keys) secret_keys_;
  NodeController& controller_;
  ClusterCa& ca_;
  http::Client client_;
  std::map<std::uint64_t, std::unique_ptr<http::Call>> probes_;
  std::uint64_t probes_made_ = 0;
};

}  // namespace synod::cli
