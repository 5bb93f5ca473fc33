// A secret as people type it, and as scripts hand it over: the first line of standard input.
#pragma once

#include <string>

#include "server/session/session.h"

namespace synod::cli {

// `what`: asked for on a terminal, which does not show what is typed. closed after Ctrl-C.
Result<std::string> typed_secret(Session& session, const std::string& what);
// One of several in a row. `unread` holds what standard input gave beyond the lines so far.
Result<std::string> typed_secret(Session& session, const std::string& what, std::string* unread);

}  // namespace synod::cli
