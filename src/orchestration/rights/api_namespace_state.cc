// The routes for a namespace's znodes and keys (platform/access/namespace_state.h).
#include <algorithm>
#include <utility>

#include "orchestration/rights/api.h"
#include "orchestration/rights/idempotency.h"
#include "platform/access/namespace_state.h"
#include "platform/access/seal.h"
#include "platform/access/validity.h"

namespace synod::rights {
namespace {

// "/shop", or "/".
Result<std::string> namespace_in(const json::Value& body) {
  std::string place = access::place_of_app(body["place"].as_string());
  if (!body["place"].is_string() || place != access::top_of(place)) {
    return Error{ErrorCode::invalid_argument, "place must be a namespace, such as /shop, or /"};
  }
  SYNOD_TRY(check_place(place));
  return place;
}

// Each setting is a record of its own, which a master of an earlier release leaves alone.
Result<Writes> quota_writes(const json::Value& body) {
  SYNOD_TRY_ASSIGN(const std::string place, namespace_in(body));
  Writes writes;
  for (const auto& [name, value] : body.members()) {
    const bool is_size = name == "znodes" || name == "keys";
    const std::int64_t percent = value["percent"].as_int(-1);
    const bool is_amount = value.members().size() == 1 &&
                           (value["bytes"].as_int(-1) >= 0 || (percent >= 0 && percent <= 100));
    const std::string node = access::state_quota_node(name, place);
    if ((is_size || name == "private") && value.is_null()) {
      writes[node] = std::nullopt;
    } else if (is_size && is_amount) {
      writes[node] = json::to_string(json::Value(value).set("format", 1));
    } else if (name == "private" && value.kind() == json::Value::Kind::boolean) {
      writes[node] = json::to_string(json::Value::object({{"private", value}, {"format", 1}}));
    } else if (name != "place") {
      return Error{ErrorCode::invalid_argument,
                   R"(znodes and keys take {"bytes":N} or {"percent":0 to 100}, and private )"
                   "takes a boolean; null removes a setting"};
    }
  }
  return writes;
}

}  // namespace

std::optional<http::Response> Api::refuse_state_access(const http::Request& request,
                                                       const std::string& place) const {
  if (book()->state != access::State::on) {
    return owns(request, "/")
               ? std::nullopt
               : std::optional(http::error_response(403, "Only operators may do this"));
  }
  const auto no =
      request.pass.judge(place == "/" ? access::Right::own : access::Right::change, place);
  return no ? std::optional(http::error_response(403, no->text)) : std::nullopt;
}

void Api::set_state_quota(const http::Request& request, http::Responder responder) {
  const json::Value body = json::parse(request.body).value_or({});
  Result<Writes> writes = quota_writes(body);
  if (!writes) {
    return responder.respond(http::error_response(400, writes.error().message));
  }
  // A team may open its tree, but not raise or remove its quota. find() skips a null.
  const bool sets_size = std::ranges::any_of(body.members(), [](const auto& member) {
    return member.first == "znodes" || member.first == "keys";
  });
  if (auto no = refuse_state_access(request, sets_size ? "/" : namespace_in(body).value())) {
    return responder.respond(*std::move(no));
  }
  obey(
      {id_of_request(request)}, [writes](const access::Book&) { return writes; },
      std::move(responder), "{}");
}

// It gives no more than a task would get that the caller may start there.
void Api::issue_ticket(const http::Request& request, http::Responder responder) {
  const Result<std::string> place = owns(request, "/")
                                        ? std::string(access::all_namespaces)
                                        : namespace_in(json::parse(request.body).value_or({}));
  if (!place) {
    return responder.respond(http::error_response(400, place.error().message));
  }
  if (auto no = refuse_state_access(request, *place == access::all_namespaces ? "/" : *place)) {
    return responder.respond(*std::move(no));
  }
  const Bytes key = doors_.key_for(access::ticket_purpose);
  if (key.empty()) {
    return responder.respond(http::error_response(503, "The cluster's key is not known yet"));
  }
  // It ends with the caller's credential, or with the grant that allows it.
  access::Who bearer = request.pass.who();
  bearer.task_of = *place + "/:" + (bearer.task_of.empty() ? bearer.name : bearer.task_of);
  bearer.owns_all |= book()->state != access::State::on || request.pass.is_to_all();
  std::int64_t until_ms = now_ms() + access::ticket_life_ms;
  if (const std::int64_t expiry = access::expiry_of(*book(), bearer.authentication); expiry != 0) {
    until_ms = std::min(until_ms, expiry);
  }
  bearer.authentication.until_ms = until_ms;
  responder.respond(http::json_response(
      200, json::to_string(json::Value::object(
               {{"ticket", access::sealed(bearer, until_ms, key)}, {"until", until_ms}}))));
}

}  // namespace synod::rights
