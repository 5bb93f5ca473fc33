// How masters, agents, schedulers, frameworks and commands prove to each other who they are: by one
// file, as `synod tls` writes it, or by the variables that Mesos' libprocess reads.
//
// Purity   Functions of their arguments.
#pragma once

#include <map>
#include <string>

#include "platform/base/result.h"
#include "platform/ports/tls.h"

namespace synod::ports {

// Of a file that holds key, certificate and authority; plain TCP if it has no name.
Tls tls_of_file(const std::string& path);

// What a program was told: `file`, else SYNOD_TLS, else LIBPROCESS_SSL_*. invalid_argument names
// the variable that asks for what is not there.
Result<Tls> member_tls(const std::string& file,
                       const std::map<std::string, std::string>& environment);

}  // namespace synod::ports
