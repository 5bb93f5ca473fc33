// What the audit log says of changes to grants, names, tokens and limits, and of logins.
//
// Source   docs/formats/audit.md.
#pragma once

#include "orchestration/rights/doors.h"
#include "platform/http/router.h"

namespace synod::rights {

// After the routes were added. Borrows the Doors for as long as the Router.
void describe_for_audit(http::Router& router, Doors& doors);

}  // namespace synod::rights
