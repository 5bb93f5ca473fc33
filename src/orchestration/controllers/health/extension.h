// Adds this folder to a master.
#pragma once

#include <memory>

#include "orchestration/controllers/health/quorum_alarm.h"
#include "orchestration/master/model/extension.h"
#include "orchestration/master/model/options.h"
#include "platform/ports/network.h"

namespace synod::health {

std::shared_ptr<master::Extension> make_extension(const master::ExtensionHost& host,
                                                  ports::Network& network,
                                                  const master::Options& options, KeptFile kept);

}  // namespace synod::health
