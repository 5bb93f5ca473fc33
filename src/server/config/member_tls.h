// The certificates of a server or a command, as its flags name them.
#pragma once

#include <string>

#include "platform/ports/member_tls.h"

namespace synod::cli {

class Flags;

using ports::member_tls;
using ports::tls_of_file;

// --tls of a server.
void add_tls_flag(Flags& flags, std::string* file);

}  // namespace synod::cli
