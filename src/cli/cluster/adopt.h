// What `synod ensemble adopt` asks of the coordinators, and what `synod up` and `synod leave` must
// know of an adopted cluster.
//
// Source   docs/decisions/scheduler.md.
// Threads  The main thread only.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "platform/base/result.h"
#include "platform/ports/disk.h"
#include "platform/ports/entropy.h"
#include "server/processes/up_plan.h"
#include "server/session/cluster_file.h"
#include "server/session/session.h"

namespace synod::cli {

// The server numbers of this agent's members that hold the cluster's state.
std::set<std::uint32_t> cluster_members_in(ports::Disk& disk, const std::string& agent_work_dir);

// Gives the coordinators of `synod up` a super user, whose login is kept in their directory.
Status add_super_user(ports::Entropy& entropy, UpPlan* plan);

// Starts as many agents as before if they hold the cluster's state, and rejects flags under which
// the voters would not find each other.
Status keep_adopted_layout(ports::Disk& disk, const Result<ClusterFile>& earlier,
                           UpOptions* options);

// "super:PASSWORD", from `auth` or from this machine's files.
Result<std::string> super_login(const Target& target, const std::string& auth);

}  // namespace synod::cli
