#include "orchestration/operations/leader_route.h"

namespace synod::operations {

http::Response refer_to_leader(const Leader& leader, const http::Request& request) {
  return leader.leader.empty()
             ? http::json_response(503,
                                   R"({"message":"no app scheduler is the leader at the moment"})")
             : http::redirect_response(leader.scheme + leader.leader + request.target);
}

http::Handler leader_route(FindLeader find, http::Handler handler) {
  return [find = std::move(find), handler = std::move(handler)](http::Request request,
                                                                http::Responder responder) {
    if (const Leader leader = find(); leader.leads) {
      handler(std::move(request), std::move(responder));
    } else {
      responder.respond(refer_to_leader(leader, request));
    }
  };
}

}  // namespace synod::operations
