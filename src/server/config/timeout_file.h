// WORK_DIR/session-timeout. A master or app scheduler exits when its session expires. Without this
// file the next process would begin with the timeout that has just proved too short.
//
//   SAVED_AT_MS TIMEOUT_MS CALM_PERIOD_MS
//
// It is a hint, and is not flushed.
#pragma once

#include <memory>
#include <string>

#include "coordination/zkclient/adaptive_timeout.h"

namespace synod::cli {

// Reads and removes the file. Without a usable one, the timeout is `configured`.
std::shared_ptr<zkclient::AdaptiveTimeout> resume_session_timeout(const std::string& work_dir,
                                                                  Duration configured,
                                                                  WallTime now);
// Does nothing without a work directory.
void save_session_timeout(const std::string& work_dir, const zkclient::AdaptiveTimeout& timeout,
                          WallTime now);

}  // namespace synod::cli
