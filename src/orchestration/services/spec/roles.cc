#include "orchestration/services/spec/roles.h"

#include <algorithm>

namespace synod::services {

void read_roles(const json::Value* role, const json::Value* accepted, core::App* app,
                Faults* faults) {
  if (role != nullptr) {
    if (!role->is_string()) {
      faults->push_back({"/role", "error.expected.jsstring", true});
    }
    app->role = role->as_string() == "*" ? "" : std::string(role->as_string());
  }
  if (accepted == nullptr) {
    return;
  }
  app->accepted_roles.clear();
  for (const json::Value& one : accepted->items()) {
    app->accepted_roles.emplace_back(one.as_string());
  }
  if (!app->accepted_roles.empty() && std::ranges::count(app->accepted_roles, "*") == 0) {
    faults->push_back(
        {"/acceptedResourceRoles", "must include *: apps cannot use resources reserved for " +
                                       app->accepted_roles.front() +
                                       "; select nodes by an attribute and a constraint"});
  }
}

void check_role(const core::App& app, Faults* faults) {
  if (!app.role.empty() && !app.name.starts_with(app.role + "/")) {
    faults->push_back({"/role", "must be * or the app's top-level namespace, not " + app.role});
  }
}

void write_roles(const core::App& app, json::Value* json) {
  if (!app.role.empty()) {
    json->set("role", app.role);
  }
  if (!app.accepted_roles.empty()) {
    json::Value roles = json::Value::array();
    for (const std::string& role : app.accepted_roles) {
      roles.push(role);
    }
    json->set("acceptedResourceRoles", std::move(roles));
  }
}

}  // namespace synod::services
