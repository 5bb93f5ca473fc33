// mesos_pch.h once more: optimized and unoptimized code cannot share a precompiled header.
#include "mesos_pch.h"
