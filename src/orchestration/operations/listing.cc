#include "orchestration/operations/listing.h"

#include "platform/json/value.h"

namespace synod::operations {
namespace {

json::Value row_of(const Summary& one) {
  return json::Value::object({{"id", one.id},
                              {"kind", one.kind},
                              {"target", one.target},
                              {"path", one.path},
                              {"by", one.author},
                              {"step", one.step},
                              {"waits_for", one.waits_for},
                              {"state", one.state == Summary::State::running  ? "running"
                                        : one.state == Summary::State::failed ? "failed"
                                                                              : "succeeded"},
                              {"failure", one.failure}});
}

}  // namespace

http::Response listing(const std::vector<Summary>& own, const Result<Bytes>& others,
                       const access::Pass& pass) {
  json::Value::Array rows(own.size());
  std::ranges::transform(own, rows.begin(), row_of);
  const json::Value more = json::parse(others ? *others : "").value_or({});
  std::ranges::copy(more["operations"].items(), std::back_inserter(rows));
  std::erase_if(rows, [&pass](const json::Value& row) {
    return !pass.may(access::Right::see, std::string(row["path"].as_string()));
  });
  return http::json_response(
      200, json::to_string(json::Value::object(
               {{"operations", std::move(rows)}, {"complete", others.has_value()}})));
}

void serve_listing(http::Router& router, FindLeader find,
                   std::vector<const Controller*> controllers) {
  const auto list = [controllers = std::move(controllers)](const http::Request& request,
                                                           http::Responder responder) {
    std::vector<Summary> all;
    for (const Controller* controller : controllers) {
      std::ranges::move(controller->summaries(), std::back_inserter(all));
    }
    responder.respond(listing(all, Bytes(), request.pass));
  };
  router.add("GET", listing_route, {access::Right::see, access::Where::behind},
             leader_route(std::move(find), list));
}

}  // namespace synod::operations
