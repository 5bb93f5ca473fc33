// The conditions that need a look at more than one controller: of the ingress, of volumes, and
// of data without a backup.
//
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "orchestration/controllers/health/sources.h"
#include "orchestration/controllers/nodes/prober.h"

namespace synod::health {

class Watch {
 public:
  Watch(const master::ExtensionHost& host, ports::Network& network, Sources& sources);

  std::vector<master::Problem> problems() const;

 private:
  void tick();
  void check_ingress(const json::Value& status);
  void check_volumes(const std::shared_ptr<const master::Picture>& picture);
  void check_backups(const json::Value& schedule);
  void note_unsaved(const json::Value& volumes, const json::Value& ensembles);

  const master::ExtensionHost host_;
  Sources& sources_;
  nodes::Prober prober_;
  std::size_t ingresses_ = 0;
  int rounds_without_ingress_ = 0;
  std::map<std::string, int> rounds_down_;  // by node, of those that the ingress duty does not run
  // By node and port, once it was reached: a firewall may admit only a load balancer.
  std::map<std::pair<std::string, std::uint16_t>, int> lost_probes_;
  std::vector<master::Problem> of_volumes_;
  Instant looks_for_data_at_;
  std::string unsaved_;  // in words, while backups are not enabled
  ports::Scope scope_;
};

}  // namespace synod::health
