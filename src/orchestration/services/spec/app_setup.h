// What an app asks of agents around its command: `files`, `initSteps`, `stopSignal`, and Marathon's
// `check`. The core carries it as text, with one form for one definition.
//
// Source   docs/task-files.md; Marathon 1.10, app.raml and check.raml.
// Errors   as app_json.h.
// Threads  plain functions.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "orchestration/services/spec/app_json.h"
#include "platform/json/value.h"

namespace mesos::v1 {
class TaskInfo;
}

namespace synod::services {

// What is given of an app; null: nothing, and then that part stays as it is.
struct SetupFields {
  const json::Value* files = nullptr;
  const json::Value* init_steps = nullptr;
  const json::Value* stop_signal = nullptr;
  const json::Value* check = nullptr;
};
void read_setup(const SetupFields& fields, core::App* app, Faults* faults);
// The rules that involve other fields.
void check_setup(const core::App& app, Faults* faults);
void write_setup(const core::App& app, json::Value* json);

// What differs among the instances of an app.
struct InstanceFacts {
  std::uint32_t index = 0;
  std::vector<std::uint32_t> host_ports;
  std::vector<std::uint32_t> inside_ports;  // where it listens
};
// Precondition: the task has its command.
void fill_setup(const core::App& app, const InstanceFacts& instance, ::mesos::v1::TaskInfo* task);

}  // namespace synod::services
