// The leading master asks each node in turn to probe the others. It calls them, and not they it, so
// it also learns that nobody reaches itself.
//
// Source   docs/decisions/nodes.md.
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "orchestration/controllers/nodes/core/decide.h"
#include "orchestration/controllers/nodes/prober.h"
#include "orchestration/master/model/extension.h"
#include "orchestration/master/model/options.h"
#include "platform/http/client.h"

namespace synod::nodes {

class HealthMonitor {
 public:
  HealthMonitor(const master::ExtensionHost& host, ports::Network& network,
                const master::Options& options);

  // In each round. Sets view.isolated.
  void update(const master::Picture& picture, View& view);

  // Each is empty if all is well. `host`: only the ports of that node.
  std::string blocked_ports(const Records& records, const std::string& host = "") const;
  std::string stale_tables(const Records& records) const;

 private:
  struct Source {
    std::unique_ptr<http::Call> call;
    std::optional<Instant> asked_at;
    std::vector<std::string> stale;
    bool has_probed = false;
  };

  bool is_unproven(const Server& server) const;
  void ask_those_due(bool is_urgent);
  void ask(const std::string& host);
  void probe_agent(const Endpoint& agent);
  void requeue_isolated(Service service, const std::string& path);

  const master::ExtensionHost host_;
  const std::string path_;
  const std::string own_host_;
  http::Client client_;
  Prober prober_;
  Reachability paths_;
  std::map<Endpoint, std::vector<std::string>> blocked_;  // as of the last round
  std::map<std::string, Source> sources_;
  std::map<Service, Instant> requeue_at_;
  Instant ask_at_;
};

}  // namespace synod::nodes
