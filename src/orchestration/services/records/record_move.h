// Brings home the records of releases 0.1.0 and 0.2.0. They lay at /synod.services, whatever the
// path of the cluster, so that all clusters of an ensemble shared them.
//
// They belong to the cluster whose registry knows the framework id that is stored with them; where
// none does, to the only cluster there is. They are moved, never copied: each multi makes the new
// node and removes the old one, the first one also claims the rest, and whoever leads next goes on
// after a crash. While a scheduler of an older release works with them, the move waits.
//
// Source   docs/formats/services.md.
// Threads  Confined to its Lane.
// Memory   Borrows the client. Destroying it abandons what is under way.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "coordination/zkclient/client.h"
#include "platform/base/backoff.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::services {

struct RecordMoveOptions {
  std::string registry;        // of the masters: "/mesos.synod"
  std::string to;              // "/mesos.services"
  std::string candidate_path;  // the leader's node in the election
  zkwire::AclList acl;         // of the nodes that are made
};

class RecordMove {
 public:
  // `done`: what belongs here is here.
  RecordMove(ports::Lane& lane, zkclient::Client& client, RecordMoveOptions options,
             std::function<void()> done);

  void start();

 private:
  struct Old {
    std::string name;
    Bytes data;
    std::int32_t version = 0;
  };

  void again(const zkclient::Failure& failure);
  void wait(const char* why);
  void look_at_target();
  void judge();
  void judge_unknown();
  void look_for_leader(const char* why_wait);
  void read_epoch();
  void read_names();
  void read_next(std::vector<std::string> names);
  void move(bool all);

  ports::Lane& lane_;
  zkclient::Client& client_;
  const RecordMoveOptions options_;
  std::function<void()> done_;
  std::string framework_id_;
  std::int32_t version_ = 0;  // of the old parent
  bool claimed_ = false;      // by this cluster
  std::int32_t epoch_version_ = 0;
  std::vector<Old> read_;
  std::size_t read_size_ = 0;
  bool waits_ = false;
  Backoff backoff_;
  ports::Scope scope_;
};

}  // namespace synod::services
