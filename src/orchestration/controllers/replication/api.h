// What users see of replicated volumes, and what they ask of them.
//
// Source  docs/replicated-volumes.md.
#pragma once

#include "orchestration/conditions/condition.h"
#include "orchestration/controllers/replication/controller.h"
#include "orchestration/operations/leader_route.h"
#include "platform/http/prometheus.h"

namespace synod::services::replicas {

// views.cc
conditions::Conditions conditions_of(const Controller& controller);  // of apps that wait for it
std::vector<conditions::Object> objects_of(const Controller& controller);
// Between a resource and its rival.
std::string choice_of(const Tracked& one);
// Between two copies that differ.
std::string repair_advice(const replication::Resource& record);
json::Value row_of(const Controller& controller, const Tracked& one);
void write_metrics(const Controller& controller, http::MetricsWriter& out);

// api.cc
using Respond = std::function<void(http::Response)>;
void change_resources(Controller& controller, const access::Pass& pass, const json::Value& asked,
                      const Respond& respond);
void serve(http::Router& router, const operations::FindLeader& leader, Controller& controller);

}  // namespace synod::services::replicas
