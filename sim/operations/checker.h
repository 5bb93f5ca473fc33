// What must hold at every moment, judged by the stored records and by what really runs:
//
//   C1 no node is being removed while an operation copies or commits a volume there
//   C2 no instance starts while its volume is copied or committed
//   C3 an agent commits an upload only after that step is stored
//   C4 no write of the node records takes effect after its master was deposed
//   C5 no voter of the control plane is stopped, and none that lives is removed while another is
//   down C6 the check() of every core holds, and that of the locks
//
// volumes.h checks the data, and ensembles/judge.h the quorum of the managed ensemble.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "orchestration/controllers/volumes/core/operation.h"
#include "sim/operations/cluster.h"

namespace synod::sim::stored_operations {

inline constexpr char master_epoch[] = "/mesos.synod/epoch";
inline constexpr char scheduler_epoch[] = "/mesos.services.epoch";

// The candidate znode of the last leader; empty if that is not known.
std::string leading_candidate(Cluster& cluster, const char* epoch);

class Checker {
 public:
  struct Changes {
    bool of_nodes = false;
    bool of_volumes = false;
  };

  Checker(const World& world, Cluster& cluster) : world_(world), cluster_(cluster) {}

  void look();
  void check_cores();
  // Of a master. True if the bytes write the node records.
  bool on_sent(std::uint64_t connection, ByteView piece);
  void on_start(const std::string& instance);
  void on_commit(const std::string& upload);
  void find(const std::string& what);

  Changes take_changes() { return std::exchange(changes_, {}); }
  const nodes::Records& node_records() const { return nodes_; }
  const services::volume_ops::Records& volume_records() const { return volumes_; }
  const std::vector<operations::Grant>& grants() const { return grants_; }
  const std::set<std::uint32_t>& voters() const { return voters_; }
  int voter_changes() const { return voter_changes_; }
  const std::vector<std::string>& findings() const { return findings_; }

 private:
  // nullptr unless it has changed.
  const znode::Node* changed(const std::string& path);
  void take(nodes::Records records);
  void check_exclusion();
  void check_voters(const coordinator::Node& newest);

  const World& world_;
  Cluster& cluster_;
  Zxid seen_;
  std::map<std::string, std::int64_t> zxids_;   // by path
  std::map<std::string, std::string> writers_;  // candidate znodes, by the node records sent
  std::map<std::uint64_t, Bytes> sent_;  // lately, by connection: a write may leave in pieces
  Changes changes_;
  nodes::Records nodes_;
  std::set<std::string> being_removed_;  // agents whose removal has completed a step
  services::volume_ops::Records volumes_;
  std::vector<operations::Grant> grants_;
  std::set<std::uint32_t> voters_;
  int voter_changes_ = 0;
  std::map<std::uint32_t, Instant> lived_;  // last, by coordinator
  std::vector<std::string> findings_;
};

}  // namespace synod::sim::stored_operations
