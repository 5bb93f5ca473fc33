// A cluster that is restored from before a move takes the former copy for the current one. So the
// former agent is told of each move, and starts no task on that copy for such a cluster. Until
// it can be told, the new agent notes that, for later leaders and restored clusters.
//
// Source   docs/decisions/volumes.md.
// Threads  Confined to its Lane.
#pragma once

#include "orchestration/controllers/volumes/facts.h"

namespace synod::services::volume_ops {

// The upload of a part whose newer copy is on its agent already.
inline constexpr char no_upload[] = "none";

class SupersededCopies {
 public:
  SupersededCopies(ports::Lane& lane, const core::Core& core, Agents& agents,
                   std::function<void(const core::Event&)> submit,
                   std::function<bool()> was_cluster_restored)
      : lane_(lane),
        core_(core),
        agents_(agents),
        submit_(std::move(submit)),
        was_cluster_restored_(std::move(was_cluster_restored)) {}

  // After the core has handled it.
  void hear(const core::ChangeVolumes& event);
  // Tells the agents that have returned.
  void repeat(const Facts& facts);
  // Takes over the notes of the listed agents.
  void read_notes(const Facts& facts);

 private:
  struct Untold {
    std::string path;
    volumes::Node successor;
    bool is_noted = false;  // on the successor
  };

  bool is_outdated(const volumes::Key& key, const std::string& successor,
                   const std::string& path) const;
  void tell(const volumes::Key& key, const Untold& untold);
  void on_told(const volumes::Key& key, const Untold& untold);
  void write_note(const std::string& successor, const std::string& path);
  void lock_copies();

  ports::Lane& lane_;
  const core::Core& core_;
  Agents& agents_;
  const std::function<void(const core::Event&)> submit_;
  const std::function<bool()> was_cluster_restored_;
  std::map<volumes::Key, Untold> untold_;
  std::set<volumes::Key> locked_;
  std::map<volumes::Key, volumes::Node> newer_;  // by a copy whose node is not in the cluster
};

// Whether the catalog takes that copy for the only one with the volume's data.
bool is_taken_for_current(const volumes::Catalog& catalog, const volumes::Key& key);
// The agents on which the scheduler takes the data of that directory's users to be.
std::set<std::string> homes_of_users(const core::Core& core, const volumes::Volume& directory);
// Names those copies in the launches.
void require_current_copies(const volumes::Catalog& catalog, core::Accept* accept);

}  // namespace synod::services::volume_ops
