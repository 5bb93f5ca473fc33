// Records as znodes, read and written in the session of the leader's election.
//
// Threads  Confined to its Lane. The session may live on another one.
#pragma once

#include <functional>
#include <string>

#include "coordination/zkclient/client.h"
#include "orchestration/operations/store.h"
#include "platform/base/planted.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::operations {

// Runs the work on the session's Lane, in order. Only an elected process may call it.
using SessionWork = std::function<void(zkclient::Client&, const std::string& candidate_path)>;
using LeaderSession = std::function<void(SessionWork)>;

class ZnodeStore final : public VersionedStore {
 public:
  struct Options {
    std::string parent;
    zkwire::AclList acl;
    PlantedBug planted = PlantedBug::none;
  };

  ZnodeStore(ports::Lane& lane, LeaderSession session, Options options)
      : lane_(lane), session_(std::move(session)), options_(std::move(options)) {}

  void get(const std::string& name, std::function<void(Result<Record>)> done) override;
  void put(Write write, std::function<void(Status)> done) override;

  // /zookeeper/config of the ensemble that holds the records.
  void get_members(zkclient::Done<zkclient::Data> done);
  // No multi can hold a reconfiguration: it follows a check of the candidate znode, and applies
  // only to the members of that version.
  void reconfigure(const std::string& joining, const std::string& leaving, std::int64_t version,
                   zkclient::Done<zkclient::Data> done);

 private:
  void read(const std::string& path, zkclient::Done<zkclient::Data> done);
  // For one call on the session's Lane.
  zkclient::Done<zkclient::Data> on_own_lane(zkclient::Done<zkclient::Data> done);

  ports::Lane& lane_;
  const LeaderSession session_;
  const Options options_;
  bool needs_sync_ = false;  // a write may have taken effect unseen
  ports::Scope scope_;
};

}  // namespace synod::operations
