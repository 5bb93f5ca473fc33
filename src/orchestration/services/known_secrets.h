// Whether the secrets that an app names are there for it, by the rules that the scheduler knows.
//
// Threads  plain functions.
#pragma once

#include <string>

#include "orchestration/services/core/types.h"
#include "platform/access/rights.h"

namespace synod::services {

// `place`: where the app or the job lies: "/shop/web". "": all are there. `book`: nullptr while it
// is not known.
std::string why_no_secrets(const access::Book* book, const core::App& app,
                           const std::string& place);

}  // namespace synod::services
