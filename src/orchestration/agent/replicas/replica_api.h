// POST /synod/v1/replicas: the app scheduler sends the records of this node's replicated volumes,
// and gets the state of its copies. It also asks whether this node reaches other ones.
//
// Source   docs/formats/volumes.md.
// Threads  Confined to the main Lane.
#pragma once

#include "orchestration/agent/io/volume_api.h"
#include "orchestration/agent/replicas/replica.h"
#include "platform/json/value.h"
#include "platform/ports/disk.h"
#include "platform/ports/network.h"

namespace synod::agent {

class ReplicaApi {
 public:
  // `address`: at which other nodes reach this one.
  ReplicaApi(ports::Lane& lane, ports::Processes& processes, ports::Disk& disk,
             ports::Network& network, VolumeApi::Host host, std::string volume_group,
             std::function<std::string()> address);

  void serve(http::Router& router);

 private:
  struct Probe {
    std::unique_ptr<ports::Dial> dial;
    std::optional<bool> is_reached;
    Instant ended_at;
  };

  json::Value exchange(const json::Value& request);
  json::Value probe(const std::set<std::string>& hosts);
  json::Value has_volumes(const std::set<std::string>& names) const;
  std::int64_t free_mib() const;
  void load();
  void check_abilities();
  void advance();
  Result<std::unique_ptr<PipedProgram>> start(const char* script, const char* step,
                                              Replica::Variables variables);

  ports::Lane& lane_;
  ports::Processes& processes_;
  ports::Disk& disk_;
  ports::Network& network_;
  const VolumeApi::Host host_;
  const std::string volume_group_;
  const std::function<std::string()> address_;
  const Replica::Host replica_host_;
  std::map<std::string, Replica> replicas_;
  std::map<std::string, Probe> probes_;
  std::optional<std::string> inability_;  // nullopt: not known yet
  std::int64_t group_free_mib_ = 0;
  std::unique_ptr<PipedProgram> checking_;
  Instant check_at_;
  bool has_drbd_ = false;
  bool is_loaded_ = false;
  bool knows_devices_ = false;
  ports::TimerId timer_;
  ports::Scope scope_;
};

}  // namespace synod::agent
