// What an instance of a pod is to the master: a group of tasks, one for each container.
//
// Threads  plain functions.
#pragma once

#include <string>

#include "orchestration/services/core/core.h"

namespace mesos::v1 {
class Offer_Operation_LaunchGroup;
}

namespace synod::services {

struct Placed {
  const std::string& framework_id;
  const std::string& agent_id;
  const std::string& host;
};
// Precondition: is_pod(app).
void fill_group(const core::App& app, const core::TaskLaunch& launch, const Placed& placed,
                ::mesos::v1::Offer_Operation_LaunchGroup* group);

}  // namespace synod::services
