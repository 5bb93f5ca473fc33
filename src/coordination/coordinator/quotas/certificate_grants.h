// What the masters' grants allow the holder of a user certificate.
//
// Source  docs/formats/rights.md.
// Purity  Functions of their arguments.
#pragma once

#include <string>
#include <string_view>

#include "coordination/znode/tree.h"
#include "platform/base/instant.h"

namespace synod::coordinator {

// Whether the common name in `subject` has `change` on a namespace, or `own` if `place` is "/".
// True while access control is off. `rights`: synod.rights. It parses up to four records.
bool certificate_has_grant(const znode::Tree& tree, const std::string& rights,
                           std::string_view subject, std::string_view place, WallTime now);

}  // namespace synod::coordinator
