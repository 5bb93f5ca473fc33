// What is sent to a scheduler (docs/formats/names.md, POST /synod/v1/calls).
//
// Threads  plain functions.
#pragma once

#include <string>

#include "network/names/calls/tally.h"
#include "platform/base/bytes.h"
#include "platform/base/result.h"

namespace synod::names::calls {

inline constexpr char calls_path[] = "/synod/v1/calls";

// Takes as many rows out of the tally as a report may have.
std::string take_report(Tally* tally);
Result<Tally> tally_of(ByteView report);

}  // namespace synod::names::calls
