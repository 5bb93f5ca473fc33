// Carries out what the core decides: at the agents, and in the core of apps.
//
// Threads  Confined to its Lane.
// Memory   Borrows the core and the agents.
#pragma once

#include <functional>
#include <map>
#include <tuple>

#include "orchestration/controllers/volumes/observation.h"
#include "orchestration/controllers/volumes/transfers.h"

namespace synod::services::volume_ops {

class Actions {
 public:
  using Submit = std::function<void(const core::Event&)>;

  Actions(ports::Lane& lane, const core::Core& core, Agents& agents, Submit submit)
      : lane_(lane), core_(core), agents_(agents), submit_(std::move(submit)) {}

  void run(const Action& action, const Operation& operation, Transfers& transfers,
           const Agents::Answered& done);
  void on_reply(const core::Reply& reply);
  void change_catalog(std::vector<volumes::Change> changes) {
    submit_(core::ChangeVolumes{lane_.now(), std::move(changes)});
  }
  // An instance returns from its suspension with the image that its agent has, in spite of
  // `forcePullImage`. The registry may be down, or its tag may have moved.
  void keep_images(core::Accept* accept);
  // A leader of 0.6.0 may have ended their operations.
  void end_orphaned_suspensions(const Records& records);

 private:
  std::uint64_t request(const Agents::Answered& done);
  void check_agents(const Operation& operation, const Agents::Answered& done);
  void suspend(const Operation& operation, const std::string& app, const Agents::Answered& done);
  void note_images(const std::string& app, const Instances& instances);
  void scale(const Operation& operation, std::uint32_t instances, const Agents::Answered& done);
  void compare(const Part& part, const Agents::Answered& done);
  void commit(const Operation& operation, const Part& part, const Agents::Answered& done);
  void swap(const Operation& operation, const Part& part, const Agents::Answered& done);
  void release(const Operation& operation);
  void place(const Operation& operation, const Site& site, const Agents::Answered& done);
  void pin(const Operation& operation, const Agents::Answered& done);
  void record(const Operation& operation);
  void clean(const Part& part, const Agents::Answered& done);
  void discard(const Operation& operation);

  ports::Lane& lane_;
  const core::Core& core_;
  Agents& agents_;
  const Submit submit_;
  // By app, instance and agent: the app's `changed_ms` when its task was suspended.
  std::map<std::tuple<std::string, std::uint32_t, std::string>, std::int64_t> kept_images_;
  std::map<std::uint64_t, Agents::Answered> requests_;     // to the core
  std::uint64_t requests_made_ = std::uint64_t{1} << 60U;  // apart from the numbers of the API's
};

}  // namespace synod::services::volume_ops
