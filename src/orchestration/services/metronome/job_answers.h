// What requests about jobs say, and answers in Metronome's form.
#pragma once

#include <optional>
#include <string>

#include "orchestration/services/metronome/job_json.h"
#include "platform/http/server.h"
#include "platform/json/value.h"

namespace synod::services::job_answers {

http::Response said(int status, const json::Value& json);
http::Response refused(int status, const std::string& message);
http::Response not_there(const std::string& id, const std::string& what);
http::Response faulty(const JobFaults& faults);

// The body; nullopt, and answered, if it is no JSON. A page of another site can make a browser post
// text, but not JSON, without asking first.
std::optional<json::Value> json_in(const http::Request& request, http::Responder& responder);
// Whether the query has NAME=true.
bool is_set(const http::Request& request, const std::string& name);

}  // namespace synod::services::job_answers
