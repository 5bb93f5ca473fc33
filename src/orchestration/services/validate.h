// Checks a definition as the API would, without a cluster. What depends on a cluster is not
// checked: permissions, quotas, secrets, other apps and jobs, and the scheduler's time zone
// database.
//
// Threads  plain functions.
#pragma once

#include <string>
#include <vector>

#include "platform/json/value.h"

namespace synod::services {

enum class SpecKind { app, pod, group, job, ensemble, route };

struct SpecProblem {
  std::vector<std::string> steps;  // {"healthChecks", "0", "path"}; empty: the whole definition
  std::string field;               // "healthChecks[0].path"
  std::string message;             // to be read after the field: "must be a string"
};

// Empty if it is valid.
std::vector<SpecProblem> validate_spec(SpecKind kind, const json::Value& definition);

// What an app's labels for discovery and the ingress fail to do; none if the app is invalid.
std::vector<std::string> label_warnings(const json::Value& app);

// Of an app of /v2/apps or a pod of /v2/pods: what it keeps, though a new one is rejected for it.
std::vector<std::string> ineffective_settings_of(const json::Value& stored);

// Unknown fields that are accepted because their value is 0, false or empty.
std::vector<SpecProblem> ignored_fields(SpecKind kind, const json::Value& definition);

// From one error of a 422 response: "/healthChecks(0)/path", "error.expected.jsstring".
SpecProblem spec_problem(const std::string& path, const std::string& error);

}  // namespace synod::services
