// The limits allow_from and reaches have a record of their own. A master of 0.8.0 writes the record
// "limits" anew for each namespace, and would drop them during an upgrade.
//
// Source  docs/formats/rights.md (the record "network").
// Purity  Functions of their arguments.
#pragma once

#include <string>

#include "platform/access/limits.h"

namespace synod::access {

inline constexpr char network_limits_node[] = "network";

// Those two limits alone; record_of() makes the record of it.
LimitsBook network_part(const LimitsBook& book);
// The rest of `book`, with those of `network`.
LimitsBook with_network_part(LimitsBook book, const LimitsBook& network);

}  // namespace synod::access
