// `synod cluster secure` of 0.8.0 gave root=yes to each namespace that ran an image. Such a
// namespace moves to a user namespace, unless an administrator has confirmed its root.
//
// Source  docs/upgrades.md, "Namespaces with root".
// Purity  Functions of their arguments.
#pragma once

#include "platform/access/limits.h"

namespace synod::rights {

// The conversion named a user of the nodes, and left `userns` unset. Setting that confirms.
bool has_unconfirmed_root(const access::Limits& limits);

access::LimitsBook without_unconfirmed_root(access::LimitsBook book);

}  // namespace synod::rights
