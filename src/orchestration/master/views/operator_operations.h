// GET_OPERATIONS: operations with an id whose end their framework has not acknowledged yet.
//
// Source   Mesos 1.11, master/readonly_handler.cpp: who sees all roles of its resources sees it.
// Threads  A pure function of an immutable picture.
#pragma once

#include "orchestration/master/core/view.h"
#include "platform/access/pass.h"

namespace mesos::v1::master {
class Response;
}

namespace synod::master {

// `view` is the whole one: what the caller may not see is left out here.
::mesos::v1::master::Response operations_seen(const access::Pass& pass, const core::View& view);

}  // namespace synod::master
