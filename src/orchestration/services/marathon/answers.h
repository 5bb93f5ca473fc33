// What requests say beside their bodies, and the answers that Marathon gives.
//
// Source   Marathon's MarathonExceptionMapper.scala and RestResource.scala.
// Threads  plain functions.
#pragma once

#include <string>
#include <vector>

#include "orchestration/services/spec/app_json.h"
#include "platform/http/message.h"
#include "platform/json/value.h"

namespace synod::services {

http::Response answer(int status, const json::Value& json);
// {"message": ...}
http::Response refusal(int status, const std::string& message);
// 422 with the place of each fault.
http::Response refusal(const Faults& faults);

// "true" in any case; `otherwise` if the query does not say.
bool flag(const http::Request& request, const std::string& name, bool otherwise = false);
// "" if it is not there.
std::string query_of(const http::Request& request, const std::string& name);
// Of a name that may stand there several times, also with [] behind it.
std::vector<std::string> all_of(const http::Request& request, const std::string& name);

// To be kept while a long answer is made.
http::Request without_body(const http::Request& request);

// What a path below /v2/apps or /v2/groups asks for.
struct Asked {
  std::string name;   // of the app or group
  std::string what;   // "tasks", "versions", "restart", "apps"; "": itself
  std::string which;  // one of them; "": all
};
Asked asked_of(const http::Request& request);

// The body as JSON; else what to answer.
Result<json::Value> body_of(const http::Request& request, http::Response* refused);

}  // namespace synod::services
