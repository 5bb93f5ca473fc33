// The steps of an operation that stop, start and restart deployed apps.
//
// Source  docs/decisions/compose.md.
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/controllers/projects/core/operation.h"

namespace synod::projects {

// The names of the apps with these IDs. None depends on one of its own round, or of an earlier one.
std::vector<std::vector<std::string>> dependents_first(json::Value::Array apps, const Names& ids);

bool names_in_lifecycle(const Request& request, const std::string& id);
std::map<std::string, std::string> query_of_change(const Request& request);

void add_lifecycle_steps(const json::Value::Array& apps, Operation* operation);
// A pause that takes over an earlier one has found its apps stopped, and must start them too.
void inherit_starts(const Operation& earlier, Request* later);
// As next_call() and advance().
Call lifecycle_call(const Operation& operation);
bool advance_lifecycle(Operation* operation, int status, const json::Value& body);

// Whether the step would stop an app that `later` wants to run, or the reverse.
bool is_overruled(const Step& step, const Request& later);

// No node meets them, which is how a global app is stopped.
json::Value constraints_of_pause();

}  // namespace synod::projects
