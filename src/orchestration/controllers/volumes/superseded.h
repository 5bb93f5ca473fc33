// A cluster that is restored from before a move takes the former copy for the current one. So the
// former agent is told of each move, and starts no task on that copy for such a cluster.
//
// Source   docs/decisions/4200-agents-note-superseded-copies.md.
// Threads  Confined to its Lane.
#pragma once

#include "orchestration/controllers/volumes/facts.h"

namespace synod::services::volume_ops {

// The upload of a part whose newer copy is on its agent already.
inline constexpr char no_upload[] = "none";

class SupersededCopies {
 public:
  SupersededCopies(const core::Core& core, Agents& agents) : core_(core), agents_(agents) {}

  // After the core has handled it.
  void hear(const core::ChangeVolumes& event);
  // Tells those that have returned.
  void repeat(const Facts& facts);

 private:
  struct Untold {
    std::string path;
    std::string successor;  // the name of its agent
  };

  void tell(const volumes::Key& key, const Untold& untold);

  const core::Core& core_;
  Agents& agents_;
  std::map<volumes::Key, Untold> untold_;
};

// Whether the catalog takes that copy for the only one with the volume's data.
bool is_taken_for_current(const volumes::Catalog& catalog, const volumes::Key& key);
// Names those copies in the launches.
void require_current_copies(const volumes::Catalog& catalog, core::Accept* accept);

}  // namespace synod::services::volume_ops
