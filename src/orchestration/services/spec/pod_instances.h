// Instances of pods between the core and the master: the core knows one task for each instance, the
// master one for each container.
//
// An instance runs once all of its containers have begun; it ends once all have ended, as the first
// of them that ended badly. What is said of a container that changes nothing for its instance is
// acknowledged here; what decides, as the core says.
//
// Source   Marathon's Instance.scala and Condition.scala, for what an instance makes of its tasks.
// Threads  Confined to the Lane of its Node.
// Memory   The last word about each container of instances that the core knows.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "orchestration/services/core/core.h"

namespace synod::services {

// Of one container, as its agent told it last.
struct ContainerNews {
  core::TaskState state = core::TaskState::staging;
  std::optional<bool> healthy;
  std::string message;
  std::string probe;
  std::int64_t since_ms = 0;         // in this state
  std::int64_t changed_ms = 0;       // anything
  bool unknown = false;              // its end was told to a leader before this one
  std::vector<std::string> volumes;  // of its image
};
using PodNews = std::map<std::string, ContainerNews>;  // by the container's name

// "web.1.5f3a1c22-7.db" of the container db. Names of containers have no dot.
std::string container_task(const std::string& task_id, const std::string& container);
// The other way round: the task of its instance, and the container.
std::pair<std::string, std::string> instance_task(const std::string& task_id);

class Pods {
 public:
  explicit Pods(const core::Core& core) : core_(core) {}

  struct Heard {
    std::optional<core::Update> update;            // for the core
    std::optional<core::Acknowledge> acknowledge;  // for the master
  };
  Heard hear(const core::Update& update);
  // What the master is to be told in place of the effect: of containers what it says of instances.
  std::vector<core::Effect> for_master(const core::Effect& effect);

  // nullptr: nothing is known of the task, or it is of no pod.
  const PodNews* news_of(const std::string& task_id) const;

 private:
  // Of which its containers are told apart.
  std::vector<std::string> containers_of(const std::string& task_id) const;
  std::optional<core::Update> sum_of(const std::string& task_id, const core::Update& last) const;
  void forget_others();

  const core::Core& core_;
  std::map<std::string, PodNews> news_;          // by the instance's task
  std::map<std::string, std::string> deciding_;  // uuid: the container's task that it is of
};

}  // namespace synod::services
