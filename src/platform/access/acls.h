// The rules of Mesos' `--acls`: a fence around what rights allow. It only ever takes away.
//
// Rules of an action are looked at in their order, and the first that matches decides. Where none
// does, `permissive` decides.
//
// Source   Mesos 1.11: docs/authorization.md; authorizer/acls.proto;
//          authorizer/local/authorizer.cpp (`matches`, `allows`).
// Purity   Functions of their arguments.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "platform/base/result.h"
#include "platform/json/value.h"

namespace synod::access {

// As the file names them, and what their objects are.
enum class Action : std::uint8_t {
  register_frameworks,  // roles
  run_tasks,            // users
  teardown_frameworks,  // framework_principals
  reserve_resources,    // roles
  unreserve_resources,  // reserver_principals
  create_volumes,       // roles
  destroy_volumes,      // creator_principals
  resize_volumes,       // roles
  create_block_disks,   // roles, as the next four
  destroy_block_disks,
  create_mount_disks,
  destroy_mount_disks,
  destroy_raw_disks,
  get_quotas,  // roles, as the next three
  update_quotas,
  view_roles,
  update_weights,
  get_endpoints,    // paths
  view_frameworks,  // users, as the next three
  view_tasks,
  view_executors,
  access_sandboxes,
  access_mesos_logs,                 // logs
  view_flags,                        // flags
  set_log_level,                     // level
  launch_nested_containers_as_user,  // users, as the next ten
  launch_nested_containers_under_parent_with_user,
  launch_nested_container_sessions_as_user,
  launch_nested_container_sessions_under_parent_with_user,
  attach_containers_input,
  attach_containers_output,
  kill_nested_containers,
  wait_nested_containers,
  remove_nested_containers,
  view_containers,
  launch_standalone_containers,  // users: all or none, as the next four
  kill_standalone_containers,
  wait_standalone_containers,
  remove_standalone_containers,
  view_standalone_containers,
  register_agents,               // agents
  update_maintenance_schedules,  // machines, as the next four
  get_maintenance_schedules,
  start_maintenances,
  stop_maintenances,
  get_maintenance_statuses,
  drain_agents,  // agents, as the next three
  deactivate_agents,
  reactivate_agents,
  mark_agents_gone,
  modify_resource_provider_configs,  // resource_providers, as the next two
  mark_resource_providers_gone,
  view_resource_providers,
  prune_images,  // images
};
std::string_view to_string(Action action);

class Acls {
 public:
  // Of the file's JSON. Errors name what cannot be honoured.
  static Result<Acls> from(std::string_view text);

  // "" as principal: nobody has shown one. "" as object: it has none, or there is just one.
  bool allows(Action action, std::string_view principal, std::string_view object) const;
  // True if nobody is ever refused it: there is no need to ask for each object.
  bool allows_all(Action action) const;

 private:
  struct Side {
    enum class Type : std::uint8_t { some, any, none };
    Type type = Type::some;
    std::vector<std::string> values;

    bool matches(std::string_view value, bool of_roles) const;
  };
  struct Rule {
    Side principals;
    Side objects;
  };
  static Result<Side> side_from(const std::string& rule, const std::string& member,
                                const json::Value& value);
  static Result<Rule> rule_from(Action action, const json::Value& value);

  bool permissive_ = true;
  std::map<Action, std::vector<Rule>> rules_;
};

}  // namespace synod::access
