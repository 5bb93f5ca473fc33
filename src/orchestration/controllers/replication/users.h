// The apps that mount a resource's volumes, and the events that make them follow its primary.
//
// Purity  Functions of their arguments. A leader repeats them until they yield nothing.
#pragma once

#include "orchestration/replication/core/resource.h"
#include "orchestration/services/core/storage/replicated.h"

namespace synod::services::replicas {

using Users = std::vector<const core::Core::Entry*>;
using Events = std::vector<core::Event>;

// The apps with named volumes.
class UserIndex {
 public:
  UserIndex() = default;
  explicit UserIndex(const core::Core& core);

  Users of(const core::Core& core, const std::string& name_space,
           const std::set<std::string>& volumes) const;

 private:
  std::map<std::pair<std::string, std::string>, std::set<std::string>> apps_;
};

// By their label. A volume that no app mounts stays as it is.
std::set<std::string> synchronous_volumes(const replication::Resource& record, const Users& users);

// Or an app that is colocated with one of them.
bool is_any_waiting(const core::Core& core, const Users& users);

core::Update lost_with_its_node(const core::Instance& instance, Instant now, std::string why);

// `is_aliased`: the catalog's keys on the primary's node are those of other volumes.
void follow_primary(const core::Core& core, const replication::Resource& record, const Users& users,
                    bool is_aliased, Instant now, Events* events);
// `stopped`: all apps that are to be.
void suspend_users(const core::Core& core, const std::set<std::string>& stopped, Instant now,
                   Events* events);

}  // namespace synod::services::replicas
