// Where a request goes, read once for all who look at it: servers in front of and behind a Router
// never read it another way.
//
// Source   RFC 9112, section 3.2 (forms of a target); RFC 3986, sections 5.2.4 and 6.2.2 (dots and
//          percent signs).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "platform/http/message.h"

namespace synod::http {

// Fills in path and query from the target; false if it is malformed. The path is decoded and plain:
// it begins with a slash, ends with none unless it is all, and no segment is empty, "." or "..".
// The target becomes the plain path as it is written, with the query as it came.
bool settle_target(Request& request);

// For a proxy, which must leave a path's meaning to the server behind it: escapes of unreserved
// characters are decoded and dot segments are removed; all other escapes, empty segments and the
// query stay. nullopt if it is no path, is malformed, climbs above the root, or has a ".." that
// only some servers would see ("..%2F", "..\", "..;").
std::optional<std::string> normalized_target(std::string_view target);

}  // namespace synod::http
