// Pictures of the core as the messages of the operator API have them.
#pragma once

#include "orchestration/master/core/view.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/master.pb.h"

namespace synod::master {

// Short names; scheduler and executor have a Call and an Event of their own.
using OperatorRequest = ::mesos::v1::master::Call;
using OperatorResponse = ::mesos::v1::master::Response;
using OperatorEvent = ::mesos::v1::master::Event;
using AgentMessage = ::mesos::v1::master::Response::GetAgents::Agent;
using FrameworkMessage = ::mesos::v1::master::Response::GetFrameworks::Framework;

void fill(const core::AgentView& agent, AgentMessage& out);
void fill(const core::FrameworkView& framework, const core::View& view, FrameworkMessage& out);
void fill(const core::TaskView& task, ::mesos::v1::Task& out);

// Registered, not only remembered from before.
bool is_there(const core::AgentView& agent);

}  // namespace synod::master
