// What operators read of a master at /api/v1: the calls that change nothing, and the events of
// SUBSCRIBE.
//
// Source   Mesos 1.11: docs/operator-http-api.md, master/readonly_handler.cpp.
// Threads  Pure functions of immutable pictures.
#pragma once

#include <optional>
#include <vector>

#include "orchestration/master/views/documents.h"

namespace mesos::v1::master {
class Call;
class Event;
class Response;
}  // namespace mesos::v1::master

namespace synod::master {

// False if the call asks for nothing, or for something that is not served.
bool reads(const ::mesos::v1::master::Call& call);
// Precondition: it does, and is not GET_OPERATIONS (operator_operations.h).
::mesos::v1::master::Response answer_to(const ::mesos::v1::master::Call& call, const Facts& facts);

// The first event of a subscription: all there is.
::mesos::v1::master::Event first_event(const core::View& view);
// nullopt if its subject was filtered out of its view (visible.h).
std::optional<::mesos::v1::master::Event> operator_event(const core::Change& change);

}  // namespace synod::master
