// The parts that several documents of Mesos share: agents, frameworks, tasks, resources.
//
// Source   Mesos 1.11, common/http.cpp: ids flattened to strings, ranges as text, times in seconds.
#pragma once

#include <string>
#include <vector>

#include "orchestration/master/core/view.h"
#include "platform/json/writer.h"

namespace synod::master {

double seconds_of(WallTime time);

// {"cpus":..,"gpus":..,"mem":..,"disk":..,"ports":"[a-b]",...}
void write_resources(json::Writer& out, const char* name, const resources::Resources& resources);
// The member `domain`; nothing without a region.
void write_domain(json::Writer& out, const std::string& region, const std::string& zone);
// Members of an object that is open: who and where the agent is.
void write_agent_names(json::Writer& out, const core::AgentView& agent);
// These and all others. `full` adds the arrays of whole resources.
void write_agent_members(json::Writer& out, const core::AgentView& agent, bool full);
void write_framework_summary(json::Writer& out, const core::FrameworkView& framework);
// The statuses of a task: those this master heard, else those that its agent reported.
std::vector<core::TaskStatus> statuses_of(const core::TaskView& task);
// Whole objects.
void write_task(json::Writer& out, const core::TaskView& task);
void write_executor(json::Writer& out, const core::ExecutorView& executor);

}  // namespace synod::master
