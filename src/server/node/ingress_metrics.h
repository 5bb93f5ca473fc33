// An agent's GET /metrics/ingress: those of the package's ingress on its node, if one runs.
#pragma once

#include "orchestration/agent/model/options.h"
#include "platform/ports/disk.h"

namespace synod::cli {

void add_ingress_metrics(ports::Disk& disk, agent::Options* options);

}  // namespace synod::cli
