// The operations that `synod status` lists.
#pragma once

#include <string>

#include "server/session/cluster_view.h"

namespace synod::cli {

// Empty if the master does not say.
json::Value running_operations(Session& session, const Target& target, const ClusterView& view);
std::string operation_lines(const json::Value& operations);

}  // namespace synod::cli
