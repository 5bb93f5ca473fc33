#include "orchestration/services/spec/roles.h"

#include "orchestration/resources/role.h"

namespace synod::services {
namespace {

constexpr std::string_view own_role = "synod";  // for which volumes are reserved

}  // namespace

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
}

void check_role(const core::App& app, Faults* faults) {
  const std::string role = core::reserved_role(app);
  if (!core::uses_unreserved(app) &&
      (app.accepted_roles.size() > 1 || (!app.role.empty() && app.role != role))) {
    faults->push_back({"/acceptedResourceRoles", "may name only * and the app's role"});
    return;
  }
  const char* field = !role.empty() && role == app.role ? "/role" : "/acceptedResourceRoles";
  if (role.empty() && core::uses_unreserved(app)) {
    return;
  }
  if (const auto wrong = resources::role_error(role)) {
    faults->push_back({field, "is not valid: " + *wrong});
  } else if (role == own_role) {
    faults->push_back({field, "must not be " + role + ": that is the scheduler's own role"});
  } else if (!app.volumes.empty()) {
    faults->push_back(
        {field, "cannot be combined with persistent volumes, which use unreserved resources"});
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
