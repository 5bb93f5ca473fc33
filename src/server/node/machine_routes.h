// The routes by which machines join a cluster, and then ask for their role.
//
// Source   docs/formats/node-records.md.
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "orchestration/controllers/duties/all.h"
#include "orchestration/controllers/nodes/node_controller.h"
#include "orchestration/controllers/upgrade/controller.h"
#include "orchestration/master/model/options.h"
#include "platform/http/client.h"
#include "platform/json/value.h"
#include "server/node/cluster_ca.h"

namespace synod::cli {

// With TLS also the cluster's CA. Precondition: the options have their final `zk` and `tls`.
void add_node_controller(ports::Network& network, master::Options* options);

class MachineRoutes {
 public:
  MachineRoutes(const master::ExtensionHost& host, ports::Network& network,
                const master::Options& options, nodes::Controller& controller, MachineCa& ca);

 private:
  using Reply = nodes::Controller::Reply;

  void join(const http::Request& request, const Reply& reply);
  void serve_node(const http::Request& request, const Reply& reply);
  void leave(const nodes::NodeRound& last, const std::string& name, const json::Value& body,
             const Reply& reply);
  json::Value role_of(const nodes::NodeRound& round, const std::string& host,
                      bool with_details) const;
  void probe(const std::string& host, const Reply& reply);
  void relay_test_task(const nodes::NodeRound& round, const json::Value& body, const Reply& reply);

  const master::ExtensionHost master_;
  ports::Lane& lane_;
  const std::string path_;
  const std::string login_;
  const std::string certificate_;  // its path
  const std::string socket_;       // this master's own
  const decltype(master::Options::secret_keys) secret_keys_;
  nodes::Controller& controller_;
  MachineCa& ca_;
  upgrade::Controller upgrade_;
  duties::Duties duties_;
  http::Client client_;
  http::Client socket_client_;
  std::map<std::uint64_t, std::unique_ptr<http::Call>> probes_;
  std::uint64_t probes_made_ = 0;
};

}  // namespace synod::cli
