#include "platform/access/acls.h"

#include <algorithm>
#include <array>
#include <optional>

#include "platform/base/input_limits.h"
#include "platform/base/nearest.h"

namespace synod::access {
namespace {

struct Kind {
  Action action;
  const char* name;
  const char* objects;          // the member of a rule that names them
  bool has_one_object = false;  // which nobody can name: rules are for all or for none
};

constexpr std::array kinds{
    Kind{Action::register_frameworks, "register_frameworks", "roles"},
    Kind{Action::run_tasks, "run_tasks", "users"},
    Kind{Action::teardown_frameworks, "teardown_frameworks", "framework_principals"},
    Kind{Action::reserve_resources, "reserve_resources", "roles"},
    Kind{Action::unreserve_resources, "unreserve_resources", "reserver_principals"},
    Kind{Action::create_volumes, "create_volumes", "roles"},
    Kind{Action::destroy_volumes, "destroy_volumes", "creator_principals"},
    Kind{Action::resize_volumes, "resize_volumes", "roles"},
    Kind{Action::create_block_disks, "create_block_disks", "roles"},
    Kind{Action::destroy_block_disks, "destroy_block_disks", "roles"},
    Kind{Action::create_mount_disks, "create_mount_disks", "roles"},
    Kind{Action::destroy_mount_disks, "destroy_mount_disks", "roles"},
    Kind{Action::destroy_raw_disks, "destroy_raw_disks", "roles"},
    Kind{Action::get_quotas, "get_quotas", "roles"},
    Kind{Action::update_quotas, "update_quotas", "roles"},
    Kind{Action::view_roles, "view_roles", "roles"},
    Kind{Action::update_weights, "update_weights", "roles"},
    Kind{Action::get_endpoints, "get_endpoints", "paths"},
    Kind{Action::view_frameworks, "view_frameworks", "users"},
    Kind{Action::view_tasks, "view_tasks", "users"},
    Kind{Action::view_executors, "view_executors", "users"},
    Kind{Action::access_sandboxes, "access_sandboxes", "users"},
    Kind{Action::access_mesos_logs, "access_mesos_logs", "logs", true},
    Kind{Action::view_flags, "view_flags", "flags", true},
    Kind{Action::set_log_level, "set_log_level", "level", true},
    Kind{Action::launch_nested_containers_as_user, "launch_nested_containers_as_user", "users"},
    Kind{Action::launch_nested_containers_under_parent_with_user,
         "launch_nested_containers_under_parent_with_user", "users"},
    Kind{Action::launch_nested_container_sessions_as_user,
         "launch_nested_container_sessions_as_user", "users"},
    Kind{Action::launch_nested_container_sessions_under_parent_with_user,
         "launch_nested_container_sessions_under_parent_with_user", "users"},
    Kind{Action::attach_containers_input, "attach_containers_input", "users"},
    Kind{Action::attach_containers_output, "attach_containers_output", "users"},
    Kind{Action::kill_nested_containers, "kill_nested_containers", "users"},
    Kind{Action::wait_nested_containers, "wait_nested_containers", "users"},
    Kind{Action::remove_nested_containers, "remove_nested_containers", "users"},
    Kind{Action::view_containers, "view_containers", "users"},
    Kind{Action::launch_standalone_containers, "launch_standalone_containers", "users", true},
    Kind{Action::kill_standalone_containers, "kill_standalone_containers", "users", true},
    Kind{Action::wait_standalone_containers, "wait_standalone_containers", "users", true},
    Kind{Action::remove_standalone_containers, "remove_standalone_containers", "users", true},
    Kind{Action::view_standalone_containers, "view_standalone_containers", "users", true},
    Kind{Action::register_agents, "register_agents", "agents", true},
    Kind{Action::update_maintenance_schedules, "update_maintenance_schedules", "machines", true},
    Kind{Action::get_maintenance_schedules, "get_maintenance_schedules", "machines", true},
    Kind{Action::start_maintenances, "start_maintenances", "machines", true},
    Kind{Action::stop_maintenances, "stop_maintenances", "machines", true},
    Kind{Action::get_maintenance_statuses, "get_maintenance_statuses", "machines", true},
    Kind{Action::drain_agents, "drain_agents", "agents", true},
    Kind{Action::deactivate_agents, "deactivate_agents", "agents", true},
    Kind{Action::reactivate_agents, "reactivate_agents", "agents", true},
    Kind{Action::mark_agents_gone, "mark_agents_gone", "agents", true},
    Kind{Action::modify_resource_provider_configs, "modify_resource_provider_configs",
         "resource_providers", true},
    Kind{Action::mark_resource_providers_gone, "mark_resource_providers_gone", "resource_providers",
         true},
    Kind{Action::view_resource_providers, "view_resource_providers", "resource_providers", true},
    Kind{Action::prune_images, "prune_images", "images", true},
};

constexpr std::array endpoints{"/containers",     "/containerizer/debug", "/files/debug",
                               "/logging/toggle", "/metrics/snapshot",    "/monitor/statistics"};

const Kind& kind_of(Action action) { return kinds.at(static_cast<std::size_t>(action)); }

Error refused(const std::string& what) { return {ErrorCode::invalid_argument, what}; }

Error unknown(const std::string& name) {
  std::vector<std::string> names{"permissive"};
  for (const Kind& kind : kinds) {
    names.emplace_back(kind.name);
  }
  const auto meant = nearest(name, names);
  return refused("unknown action \"" + name + "\"" + (meant ? "; \"" + *meant + "\"?" : ""));
}

}  // namespace

std::string_view to_string(Action action) { return kind_of(action).name; }

Result<Acls::Side> Acls::side_from(const std::string& rule, const std::string& member,
                                   const json::Value& value) {
  const std::string where = rule + ": \"" + member + "\"";
  if (!value.is_object()) {
    return refused(where +
                   R"( must be there, as {"values":["a"]}, {"type":"ANY"} or {"type":"NONE"})");
  }
  Side side;
  for (const auto& [name, inner] : value.members()) {
    if (name == "type") {
      const std::string_view type = inner.as_string();
      if (type != "SOME" && type != "ANY" && type != "NONE") {
        return refused(where + ": \"type\" must be SOME, ANY or NONE");
      }
      side.type = type == "ANY"    ? Side::Type::any
                  : type == "NONE" ? Side::Type::none
                                   : Side::Type::some;
    } else if (name == "values" && inner.is_array()) {
      for (const json::Value& one : inner.items()) {
        if (one.as_string().empty()) {
          return refused(where + " contains a value that is empty or not a string");
        }
        side.values.emplace_back(one.as_string());
      }
    } else {
      return refused(where + " contains \"" + name +
                     "\", which is neither \"type\" nor a list \"values\"");
    }
  }
  return side;
}

Result<Acls::Rule> Acls::rule_from(Action action, const json::Value& value) {
  const Kind& kind = kind_of(action);
  const std::string name(kind.name);
  for (const auto& [member, inner] : value.members()) {
    if (member != "principals" && member != kind.objects) {
      return refused(name + " accepts \"principals\" and \"" + kind.objects + "\", not \"" +
                     member + "\"");
    }
  }
  Rule rule;
  SYNOD_TRY_ASSIGN(rule.principals, side_from(name, "principals", value["principals"]));
  SYNOD_TRY_ASSIGN(rule.objects, side_from(name, kind.objects, value[kind.objects]));
  if (kind.has_one_object && rule.objects.type == Side::Type::some) {
    return refused(name + ": \"" + kind.objects + "\" may only be ANY or NONE");
  }
  if (action == Action::get_endpoints) {
    for (const std::string& path : rule.objects.values) {
      if (!std::ranges::contains(endpoints, path)) {
        return refused(
            "get_endpoints guards /containers, /containerizer/debug, /files/debug, "
            "/logging/toggle, /metrics/snapshot and /monitor/statistics, not " +
            path);
      }
    }
  }
  return rule;
}

Result<Acls> Acls::from(std::string_view text) {
  if (text.size() > limits::acls_size.value) {
    return refused(limits::past(limits::acls_size));
  }
  const auto document = json::parse(text);
  if (!document || !document->is_object()) {
    return refused("it is not a JSON object");
  }
  Acls acls;
  std::size_t count = 0;
  for (const auto& [name, value] : document->members()) {
    if (name == "permissive") {
      if (value.kind() != json::Value::Kind::boolean) {
        return refused("\"permissive\" must be true or false");
      }
      acls.permissive_ = value.as_bool();
      continue;
    }
    const auto kind = std::find_if(kinds.begin(), kinds.end(), [&wanted = name](const Kind& one) {
      return wanted == one.name;
    });
    if (kind == kinds.end()) {
      return unknown(name);
    }
    if (!value.is_array()) {
      return refused(name + " must be a list of rules");
    }
    count += value.items().size();
    if (count > limits::acls_count.value) {
      return refused(limits::past(limits::acls_count));
    }
    for (const json::Value& one : value.items()) {
      SYNOD_TRY_ASSIGN(Rule rule, rule_from(kind->action, one));
      acls.rules_[kind->action].push_back(std::move(rule));
    }
  }
  return acls;
}

bool Acls::Side::matches(std::string_view value, bool of_roles) const {
  if (type != Type::some) {
    return true;  // also who has shown no name
  }
  return !value.empty() &&
         std::any_of(values.begin(), values.end(), [&](const std::string& listed) {
           const std::string_view folder = std::string_view(listed).substr(0, listed.size() - 1);
           const bool is_below = of_roles && listed.ends_with("/%") && value.starts_with(folder) &&
                                 value.size() > folder.size();
           return is_below || listed == value;
         });
}

bool Acls::allows(Action action, std::string_view principal, std::string_view object) const {
  const auto found = rules_.find(action);
  if (found == rules_.end()) {
    return permissive_;
  }
  const bool of_roles = std::string_view(kind_of(action).objects) == "roles";
  for (const Rule& rule : found->second) {
    if (rule.principals.matches(principal, false) && rule.objects.matches(object, of_roles)) {
      return rule.principals.type != Side::Type::none && rule.objects.type != Side::Type::none;
    }
  }
  return permissive_;
}

bool Acls::allows_all(Action action) const { return permissive_ && !rules_.contains(action); }

}  // namespace synod::access
