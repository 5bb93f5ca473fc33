// What the audit log says of Mesos' calls: by the call as it is decoded, never by its text.
//
// Source   docs/formats/audit.md.
#pragma once

#include "orchestration/master/core/types.h"
#include "platform/http/router.h"

namespace synod::master {

http::Action operator_action(const http::Request& request);
// Of what is passed on to an agent.
http::Action relayed_action(const http::Request& request);
// Of the older endpoints, which take a form.
http::Action form_action(const http::Request& request);
// `call`: "SUBSCRIBE".
http::Action framework_action(std::string call, const core::FrameworkInfo& info);

}  // namespace synod::master
