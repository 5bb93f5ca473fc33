// What is reserved for instances with volumes, in the words of the scheduler API: labels name the
// instance, so that whoever leads next finds it in its offers.
//
// Source   Mesos 1.11, docs/reservation.md; Marathon's reservations are alike.
// Threads  plain functions.
#pragma once

#include <map>
#include <string>

#include "orchestration/services/core/core.h"

namespace mesos::v1 {
class Offer;
class TaskInfo;
}  // namespace mesos::v1
namespace mesos::v1::scheduler {
class Call_Accept;
}

namespace synod::services {

// Of the framework, once an app has volumes. Resources of the role `*` cannot be reserved.
inline constexpr char reserving_role[] = "synod";

// By the name of the instance.
std::map<std::string, core::Kept> kept_in(const ::mesos::v1::Offer& offer);

// Everything that the task holds but its ports: reserved for it, and the rest of what is free.
void fill_amounts(const core::App& app, const core::TaskLaunch& launch,
                  ::mesos::v1::TaskInfo* task);

// What comes before the launch: the first reservation and the volumes of each instance that has
// none yet, and the end of what is released.
void add_operations(const core::Accept& effect, ::mesos::v1::scheduler::Call_Accept* accept);

}  // namespace synod::services
