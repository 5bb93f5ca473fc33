// What every server tells of rights, also one that keeps none: who the caller is, and whom it would
// have refused.
#include "orchestration/rights/api.h"
#include "platform/json/value.h"

namespace synod::rights {

using access::Right;
using json::Value;

void Api::serve_rehearsed(http::Router& router, const Doors& doors) {
  router.add("GET", "/synod/v1/rights/rehearsed", {Right::own, access::Where::root},
             [&doors](const http::Request&, http::Responder responder) {
               tell_rehearsed(doors, std::move(responder));
             });
}

void Api::tell_rehearsed(const Doors& doors, http::Responder responder) {
  Value list = Value::array();
  for (const auto& [key, seen] : doors.rehearsed()) {
    const auto& [who, right, place] = key;
    list.push(Value::object(
        {{"who", who},
         {"right", to_string(right)},
         {"place", place},
         {"times", seen.times},
         {"last", seen.last_ms},
         {"grant", Value::object({{"who", who}, {"right", to_string(right)}, {"place", place}})}}));
  }
  responder.respond(
      http::json_response(200, json::to_string(Value::object({{"refused", std::move(list)}}))));
}

void Api::tell_who(const access::Pass& pass, const access::Book* book, std::int64_t now_ms,
                   json::Writer& out) {
  const access::Who& who = pass.who();
  out.begin_object().field("name", who.name).key("groups").begin_array();
  for (const std::string& group : who.groups) {
    out.string(group);
  }
  out.end_array().field("proof", who.proof);
  if (!who.task_of.empty()) {
    out.field("task_of", who.task_of);
  }
  if (book != nullptr) {
    out.field("needs_old_password", needs_old_password(*book, who));
    out.field("rights", to_string(book->state)).key("places").begin_array();
    const auto add = [&](const std::string& place) {
      if (const auto right = book->greatest(who, place, now_ms)) {
        out.begin_object().field("place", place).field("right", to_string(*right)).end_object();
      }
    };
    for (const auto& [place, grants] : book->places) {
      add(place);
    }
    if (who.only && !book->places.contains(who.only->place)) {
      add(who.only->place);
    }
    out.end_array();
  }
  out.end_object();
}

}  // namespace synod::rights
