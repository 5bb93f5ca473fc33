// Parts of a pod's JSON in the words of apps, so that one reader knows them all.
//
// Errors   as app_json.h.
// Threads  plain functions.
#pragma once

#include "orchestration/services/spec/pods.h"
#include "platform/json/value.h"

namespace synod::services {

struct PodParts {
  const json::Value& pod;
  bool has_network = false;  // of its own
};

// What the container runs; `made` gets what apps have no words for. An endpoint has a place if a
// port of the agent leads to it; which one is not known yet.
json::Value container_as_app(const PodParts& parts, const json::Value& container,
                             PodContainer* made, Faults* faults);

// Where an ephemeral or persistent volume lies in the executor's sandbox.
std::string pod_volume_path(const json::Value& volume);

// What its tasks depend on, with all defaults filled in: one form for one wish, whoever writes it.
json::Value pod_in_full(const json::Value& json, const Pod& pod);

// How many there are to be, where, and how they change. Its command is only there to be one.
json::Value pod_as_app(const json::Value& pod, Faults* faults);

}  // namespace synod::services
