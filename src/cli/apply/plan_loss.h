// `synod plan --lose`: shows what the app scheduler expects of the loss of a node or zone.
#pragma once

#include <string>

#include "server/session/session.h"

namespace synod::cli {

// Prints the forecast. True if everything would be restored.
Result<bool> plan_loss(const TargetOptions& options, const std::string& lost);

}  // namespace synod::cli
