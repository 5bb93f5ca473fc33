// mesos_pch.h once more: optimized and unoptimized code cannot share a precompiled header.
#include "mesos_pch.h"

#ifdef SYNOD_PRECOMPILE_PLATFORM
#include "coordination/coordinator/config/zoo_config.h"
#include "orchestration/operations/runner.h"
#include "server/session/session.h"
#endif
