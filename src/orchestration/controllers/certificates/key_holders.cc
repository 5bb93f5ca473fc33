#include "orchestration/controllers/certificates/key_holders.h"

#include <algorithm>
#include <memory>

#include "orchestration/rights/doors.h"

namespace synod::certificates {

http::Handler for_key_holders(rights::Secrets::Read read, http::Handler handler) {
  return [read = std::move(read), handler = std::move(handler)](const http::Request& request,
                                                                http::Responder responder) {
    const auto to = std::make_shared<http::Responder>(std::move(responder));
    read("ingress", [handler, request, to](const Result<Bytes>& stored) {
      if (!stored && stored.error().code != ErrorCode::not_found) {
        return to->respond(http::error_response(503, stored.error().message));
      }
      const json::Value setting = json::parse(stored ? *stored : "").value_or({});
      const json::Value name = rights::name_in_subject(request.peer.certificate_subject);
      if (const json::Value* holders = setting.find("key_holders");
          holders != nullptr && !std::ranges::contains(holders->items(), name)) {
        return to->respond(http::error_response(
            403, "keys are given only to the nodes of `synod ingress enable --keys=chosen`"));
      }
      handler(request, std::move(*to));
    });
  };
}

}  // namespace synod::certificates
