// Keeps the catalog in step with the agents' disks, and repeats deletions until they are confirmed.
// Every listing goes through it.
//
// Threads  Confined to its Lane.
#pragma once

#include "orchestration/controllers/volumes/superseded.h"

namespace synod::services::volume_ops {

class Inventory {
 public:
  Inventory(ports::Lane& lane, const core::Core& core, Agents& agents,
            std::function<void(const core::Event&)> submit,
            std::function<bool()> was_cluster_restored)
      : lane_(lane),
        core_(core),
        agents_(agents),
        submit_(std::move(submit)),
        superseded_(lane, core, agents, submit_, std::move(was_cluster_restored)) {}

  // An event that the core has handled. It may be a reason to ask agents.
  void hear(const core::Event& event);
  // As those of Agents.
  void look(const std::function<void(Result<Facts>)>& done);
  // Their names by id. It does not call back if the master fails. Failed listings are repeated.
  void list_nodes(const std::function<void(const std::map<std::string, std::string>&)>& done);
  void list(Facts facts, const std::set<std::string>& ids, const std::function<void(Facts)>& done);
  // Since this scheduler leads.
  bool has_listed(const std::string& agent) const { return answered_.contains(agent); }
  // nullopt: it is gone.
  void mark(const volumes::Key& key, std::optional<volumes::State> state);

 private:
  void schedule(Duration delay);
  void adopt_running_volumes(const std::string& agent, Duration delay);
  void round();
  std::set<std::string> agents_in_doubt(const Facts& facts) const;
  void adopt_pinned_directories(const Facts& facts);
  void exchange_directories(const AgentFacts& agent);
  void repeat_deletions(const Facts& facts);

  ports::Lane& lane_;
  const core::Core& core_;
  Agents& agents_;
  const std::function<void(const core::Event&)> submit_;
  SupersededCopies superseded_;
  std::set<std::string> listed_;  // agents that have been asked, and have no new volumes
  std::set<std::string> answered_;
  std::set<std::string> adopting_;  // agents that do so, or have done so
  std::set<volumes::Key> deleting_;
  bool is_scheduled_ = false;
  bool has_adopted_ = false;
  Instant next_round_at_;
  ports::Scope scope_;
};

}  // namespace synod::services::volume_ops
