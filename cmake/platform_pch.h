// Our own most used headers, for the builds that compile a folder as one unit. The quick build
// leaves them out, so that a change to one of them rebuilds only its users.
#pragma once

#include "coordination/zkclient/client.h"
#include "orchestration/resources/resources.h"
#include "platform/base/bytes.h"
#include "platform/base/ids.h"
#include "platform/base/result.h"
#include "platform/base/text/strings.h"
#include "platform/http/client.h"
#include "platform/http/router.h"
#include "platform/http/server.h"
#include "platform/json/value.h"
#include "platform/ports/disk.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/processes.h"
#include "platform/ports/scope.h"
