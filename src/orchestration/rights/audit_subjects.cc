#include "orchestration/rights/audit_subjects.h"

#include "platform/access/namespace_state.h"
#include "platform/access/token.h"
#include "platform/json/value.h"

namespace synod::rights {
namespace {

// Only members that are named here reach the log: others may be passwords. `bare`: without their
// names.
http::Router::Describe by_members(std::vector<const char*> bare,
                                  std::vector<const char*> named = {}) {
  return [bare = std::move(bare), named = std::move(named)](const http::Request& request) {
    http::Action action;
    const auto body = json::parse(request.body);
    if (!body) {
      return action;
    }
    const auto add = [&action](const std::string& word) {
      action.subject += (action.subject.empty() || word.empty() ? "" : " ") + word;
    };
    for (const char* name : bare) {
      add(std::string((*body)[name].as_string()));
    }
    for (const char* name : named) {
      if (const json::Value* value = body->find(name)) {
        add(std::string(name) + "=" +
            (value->is_string() ? std::string(value->as_string()) : json::to_string(*value)));
      }
    }
    return action;
  };
}

// Owners of the place find it in their part of the log.
http::Router::Describe at_its_place(http::Router::Describe describe) {
  return [describe = std::move(describe)](const http::Request& request) {
    http::Action action = describe(request);
    const auto body = json::parse(request.body);
    action.place = access::place_of_app(body ? (*body)["place"].as_string() : "");
    return action;
  };
}

// Whom the session that the answer hands out stands for.
std::optional<access::Who> logged_in_by(const http::Response& answer, Doors& doors) {
  for (const auto& [name, value] : answer.headers) {
    if (!http::equals_ignoring_case(name, "Set-Cookie")) {
      continue;
    }
    http::Request next;
    next.by_tls = true;
    next.headers.set("Cookie", value.substr(0, value.find(';')));
    if (!cookie_of(next, login_cookie).empty()) {
      const auto pass = doors.guard()(next, {access::Right::see, access::Where::open});
      return pass && !pass->who().name.empty() ? std::optional(pass->who()) : std::nullopt;
    }
  }
  return std::nullopt;
}

}  // namespace

void describe_for_audit(http::Router& router, Doors& doors) {
  for (const char* path : {"/synod/v1/rights/grant", "/synod/v1/rights/revoke"}) {
    router.describe("POST", path,
                    [describe = at_its_place(by_members({"who", "right", "place"}))](
                        const http::Request& request) {
                      http::Action action = describe(request);
                      std::swap(action.call, action.subject);  // programs look for it in "did"
                      return action;
                    });
  }
  router.describe(
      "POST", "/synod/v1/rights/limits",
      at_its_place(by_members(
          {"place"}, {"run_as", "root", "privileged", "capabilities", "host_paths", "ports",
                      "roles", "userns", "secrets_mib", "allow_from", "reaches"})));
  router.describe("POST", access::state_quotas_route,
                  at_its_place(by_members({"place"}, {"znodes", "keys", "private"})));
  router.describe("POST", access::state_ticket_route, at_its_place(by_members({"place"})));
  router.describe("POST", "/synod/v1/rights/state", by_members({"state"}, {"admin", "local"}));
  router.describe("PUT", "/synod/v1/rights/provider", by_members({"issuer"}));
  router.describe("POST", "/synod/v1/names", by_members({"name"}, {"groups"}));
  router.describe("POST", "/synod/v1/tokens", by_members({"name"}, {"for_ms", "only"}));
  router.describe("DELETE", "/synod/v1/tokens/{id}", [&doors](const http::Request& request) {
    http::Action action;
    const auto book = doors.book() ? doors.book() : std::make_shared<const access::Book>();
    for (const auto& [hash, token] : book->tokens) {
      if (access::short_name_of_token(hash) == request.params.at("id")) {
        action.subject = token.name;
      }
    }
    return action;
  });
  for (const char* method : {"GET", "POST"}) {
    router.describe(method, "/synod/v1/login", [&doors](const http::Request& request) {
      http::Action action;
      action.changes = request.method == "POST";  // else unless somebody gets logged in
      action.logs_in = [&doors](const http::Response& answer) {
        return logged_in_by(answer, doors);
      };
      return action;
    });
  }
}

}  // namespace synod::rights
