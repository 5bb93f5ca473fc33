// What the folders that speak Mesos' protocol include besides the standard headers; compiled once.
#include <filesystem>
#include <fstream>

#include "orchestration/mesos/internal.pb.h"
#include "orchestration/mesos/v1/agent.pb.h"
#include "orchestration/mesos/v1/executor.pb.h"
#include "orchestration/mesos/v1/master.pb.h"
#include "orchestration/mesos/v1/mesos.pb.h"
#include "orchestration/mesos/v1/scheduler.pb.h"
#include "pch.h"

#ifdef SYNOD_PRECOMPILE_PLATFORM
#include "orchestration/containerizer/plan.h"
#include "orchestration/master/core/core.h"
#include "orchestration/rights/keeper.h"
#include "orchestration/services/core/core.h"
#endif
