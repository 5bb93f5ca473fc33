// Whether the cluster is healthy: its servers as the master sees them, and its apps as their
// scheduler reports them.
//
// Format   docs/formats/cluster-view.md.
// Threads  plain functions of what does not change.
#pragma once

#include <string>
#include <vector>

#include "orchestration/master/views/overview.h"

namespace synod::master {

// Of the app scheduler's /synod/v1/health.
AppHealth app_health_from(const Result<Bytes>& response);

std::size_t coordinators_alive(const Moment& moment);

// Masters and app schedulers that are expected, and not in their election.
std::vector<Server> missing_servers(const Moment& moment);

// All that is wrong. Everything else that speaks of health is derived from this.
conditions::Conditions conditions_of(const Moment& moment);

// The series synod_condition.
std::string condition_metrics(const Moment& moment);

// The member `health`, as JSON.
std::string health_of(const Moment& moment);

}  // namespace synod::master
