// Who asks for a change, as versions of an app name them. Who has shown a name is called so; all
// else is a note for colleagues, and no proof.
//
// Purity: functions of their arguments.
#pragma once

#include <string>

#include "platform/http/message.h"

namespace synod::services {

// "ann@desk", as our own programs say it of their user, and schedulers to each other.
inline constexpr char author_header[] = "X-Synod-User";

// The caller's proven name, and behind it another one that the request tells: "ci (says: ann)".
// Without proof the name told; else the program and from where that called. At most 100 bytes of
// one line.
std::string author_of(const http::Request& request);

}  // namespace synod::services
