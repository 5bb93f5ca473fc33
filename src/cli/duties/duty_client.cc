#include "cli/duties/duty_client.h"

#include "server/calls/rights_client.h"

namespace synod::cli {

Result<json::Value> ask_duty(Session& session, const Target& target, const std::string& method,
                             const std::string& name, const json::Value& body) {
  auto answer = ask_rights(session, target, method, "/synod/v1/" + name, body);
  if (!answer && (answer.error().code == ErrorCode::not_found ||
                  answer.error().code == ErrorCode::unsupported)) {
    return Error{ErrorCode::unsupported, "this needs a cluster of `synod join`"};
  }
  return answer;
}

}  // namespace synod::cli
