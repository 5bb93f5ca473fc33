// What operators ask of a master at /api/v1 and at the older paths: the calls that change
// something.
#pragma once

#include <string>

#include "orchestration/master/core/events.h"
#include "platform/base/result.h"

namespace mesos::v1::master {
class Call;
}

namespace synod::master {

// The event that does what the call asks for. unsupported: a call that is not served.
Result<core::EventBody> operator_event_of(const ::mesos::v1::master::Call& call);

// The same of a form at /reserve, /unreserve, /create-volumes or /destroy-volumes:
// "slaveId=...&resources=[...]".
Result<core::EventBody> form_event_of(const std::string& path, const std::string& body);

// What the older paths /quota and /weights take: a QuotaRequest, and an array of WeightInfo.
Result<core::EventBody> quota_event_of(const std::string& body);
Result<core::EventBody> weights_event_of(const std::string& body);
// And /maintenance/schedule, /machine/down and /machine/up: a Schedule, and arrays of MachineID.
Result<core::EventBody> schedule_event_of(const std::string& body);
Result<core::EventBody> machines_event_of(const std::string& body, bool down);
Result<core::EventBody> removal_of_quota(const std::string& role);

}  // namespace synod::master
