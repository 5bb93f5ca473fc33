// The znodes and etcd keys that an app names in its labels backup.znodes and backup.keys.
//
// Source   docs/formats/backup-repository.md.
// Threads  The main thread only.
#pragma once

#include <string>

#include "server/session/session.h"

namespace synod::cli {

// `app`: its path. Null if it names none. It also deletes those of its namespace that restores
// have set aside, once they have expired.
Result<json::Value> read_app_state(Session& session, const Target& target, const std::string& app,
                                   const json::Value& labels);

}  // namespace synod::cli
