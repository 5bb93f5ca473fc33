// The scheme `workload` of enforce.auth.schemes: a task's identity token admits its bearer.
//
// Source  docs/decisions/client-apis.md.
#pragma once

#include "coordination/coordinator/config/client_auth.h"

namespace synod::coordinator {

inline constexpr char workload_scheme[] = "workload";

inline bool admits_workloads(const ClientAuth& auth) {
  return auth.required.contains(workload_scheme);
}

}  // namespace synod::coordinator
