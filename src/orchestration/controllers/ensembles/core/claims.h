// The locks of a managed ensemble's restarts and reconfigurations.
//
// Purity  A function of its arguments.
#pragma once

#include "orchestration/controllers/ensembles/core/decide.h"
#include "orchestration/operations/core/locks.h"

namespace synod::services::ensembles {

struct LockNeed {
  operations::Claim claim;  // without locks if it needs none
  bool must_wait = false;   // the decision stops or removes a voter by choice
};

LockNeed lock_need(const Ensemble& stored, const View& view, const Decision& decision);

}  // namespace synod::services::ensembles
