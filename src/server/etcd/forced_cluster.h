// etcd's --force-new-cluster, by `synod data recover`.
#pragma once

#include <string>

#include "platform/base/result.h"

namespace synod::cli {

// Does nothing if the member is alone already: the flag often stays in a unit.
Status force_new_cluster(const std::string& program, const std::string& directory);

}  // namespace synod::cli
