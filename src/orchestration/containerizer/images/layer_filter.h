// Takes out of a layer's tar archive what Linux refuses to create, and Docker passes over: `user.*`
// attributes of links and special files, and the character device 0:0 in an overlay.
//
// Source  POSIX pax, "ustar Interchange Format" and "pax Extended Header".
#pragma once

#include <iosfwd>

#include "platform/base/result.h"

namespace synod::containerizer {

Status filter_layer(std::istream& in, std::ostream& out);

}  // namespace synod::containerizer
