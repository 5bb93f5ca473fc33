// `synod secret rekey`: rotates the key with which masters encrypt secrets.
//
// Source  docs/secrets.md.
#pragma once

#include <string>

#include "server/session/session.h"

namespace synod::cli {

// `key_file` empty: the one file that all masters of `synod up` share, rotated in one step. Else
// the first call adds a key, the operator copies the file, and the second call finishes.
int rekey(Session& session, const Target& target, const std::string& key_file);

}  // namespace synod::cli
