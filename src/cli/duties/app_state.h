// The znodes and etcd keys that an app names in its labels backup.znodes and backup.keys.
//
// Invariant  Only those of the app's own namespace are read or written.
// Source     docs/formats/backup-repository.md.
// Threads    The main thread only.
#pragma once

#include <functional>
#include <string>

#include "server/session/session.h"

namespace synod::cli {

// `app`: its path. Null if it names none.
Result<json::Value> read_app_state(Session& session, const Target& target, const std::string& app,
                                   const json::Value& labels);
// Replaces those trees and prefixes. May be repeated. `meanwhile` is called often.
Status write_app_state(Session& session, const Target& target, const std::string& app,
                       const json::Value& state, const std::function<void()>& meanwhile);

}  // namespace synod::cli
