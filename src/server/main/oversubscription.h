// `--resource_estimator` and `--qos_controller` of an agent, for the two modules that come with
// Mesos. Both are built in; `--modules` has their parameters.
//
// Source  Mesos 1.11, docs/oversubscription.md.
#pragma once

#include <string>

#include "orchestration/agent/model/options.h"

namespace synod::cli {

inline constexpr char fixed_estimator[] = "org_apache_mesos_FixedResourceEstimator";
inline constexpr char load_controller[] = "org_apache_mesos_LoadQoSController";

// Each text may be empty. invalid_argument, unsupported: what of it cannot be had, by name.
Status read_oversubscription(const std::string& estimator, const std::string& controller,
                             const std::string& modules, agent::Oversubscription& out);

}  // namespace synod::cli
