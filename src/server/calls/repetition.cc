#include "server/calls/repetition.h"

namespace synod::cli {

Repetition::Repetition(const http::Request& request)
    : method_(request.method),
      is_idempotent_(method_ != "POST" || request.target == "/synod/v1/volume-operations") {
  for (const char* route : {"/v2/", "/v0/", "/synod/v1/applies", "/synod/v1/plan",
                            "/synod/v1/prune", "/synod/v1/projects"}) {
    is_idempotent_ = is_idempotent_ || request.target.starts_with(route);
  }
}

std::optional<Result<http::Response>> Repetition::judge(const Result<http::Response>& response) {
  const int status = response ? response->status : 0;
  const auto failed_with = [&response](ErrorCode code) {
    return !response && response.error().code == code;
  };
  if (failed_with(ErrorCode::permission_denied)) {
    return response;
  }
  if (failed_with(ErrorCode::timed_out) && method_ != "GET") {
    if (!is_idempotent_ || timeout_) {
      return response;
    }
    timeout_ = response.error();
  }
  may_have_acted_ =
      may_have_acted_ ||
      (response ? status == 502 || response->headers.get("synod-error-code") == "NotStoredYet"
                : !failed_with(ErrorCode::refused) && !failed_with(ErrorCode::unreachable));
  if (may_have_acted_ && method_ == "DELETE" && status == 404) {
    return http::json_response(200, "{}");
  }
  if (!response || status == 503 || status == 307 || (status == 502 && is_idempotent_)) {
    return std::nullopt;
  }
  return response;
}

}  // namespace synod::cli
