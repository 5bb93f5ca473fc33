// Jobs as those are told them who may see them, and not read what they run.
//
// Threads  plain functions.
#pragma once

#include "platform/access/pass.h"
#include "platform/json/value.h"

namespace synod::services {

// The job's JSON without what it runs, and with what; "hidden" names what is left out.
json::Value as_seen_job(const json::Value& job);
// The whole, or as above, as they may at its place.
json::Value job_for(const access::Pass& pass, const json::Value& job);

}  // namespace synod::services
