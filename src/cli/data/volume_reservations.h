// What the app scheduler has reserved on an agent, as the master reports it. A reservation's name
// tells an instance's persistent volume from one that was set aside.
//
// Threads  The main thread only: calls block, as all of Session does.
#pragma once

#include <string>
#include <vector>

#include "server/session/session.h"

namespace synod::cli {

class VolumeReservations {
 public:
  static Result<VolumeReservations> read(Session& session, const Target& target,
                                         const std::string& agent_id);

  // "shop/db.1#7" for "persistent/synod/ID"; empty if the app scheduler has no such volume.
  std::string name_for(const std::string& path) const;
  // Deletes the volume and releases its reservation. The master refuses if a task holds it.
  Status destroy(Session& session, const Target& target, const std::string& path) const;

 private:
  const json::Value* volume_at(const std::string& path) const;

  std::string agent_id_;
  std::vector<json::Value> resources_;
};

}  // namespace synod::cli
