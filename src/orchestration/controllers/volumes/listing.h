// The volumes of the cluster as objects: whose each is, where, how large, and who uses it.
//
// Source  docs/formats/volumes.md.
// Purity  Functions of their arguments.
#pragma once

#include "orchestration/controllers/volumes/target.h"

namespace synod::services::volume_ops {

// The request's target is the name of an app; empty: all, and those that belong to none.
json::Value volumes_document(const Situation& situation, const Records& records);

}  // namespace synod::services::volume_ops
