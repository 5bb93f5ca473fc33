#include "platform/http/guests.h"

#include <algorithm>
#include <array>

#include "platform/http/members.h"

namespace synod::http {

std::string Guests::name_in(const Request& request) const {
  if (!credentials) {
    return "";
  }
  const auto shown = access::credential_in(request.headers.get("Authorization"));
  return shown && credentials()->holds(*shown) ? shown->principal : "";
}

bool Guests::is_from_agent(const Request& request) const {
  return !agents_path.empty() && request.path.contains(agents_path);
}

std::string Guests::asks(const Request& request, const access::Need& need) const {
  using access::Right;
  if (!credentials || need.where == access::Where::open || need.right == Right::execute) {
    return "";
  }
  const auto realm = [this](bool is_asked, const char* name) {
    return !is_asked ? "" : is_one_realm ? realms : realms + name;
  };
  if (need.right == Right::take_part) {
    return is_from_agent(request) ? "" : realm(frameworks, "scheduler");
  }
  const bool only_reads = caller_of(request).only_reads && need.right < Right::change &&
                          !request.path.contains("/api/v1");
  return only_reads ? realm(readonly, "readonly") : realm(readwrite, "readwrite");
}

std::optional<Response> refuse_by_acls(const access::Pass& pass, const Request& request) {
  constexpr std::array endpoints{"/metrics/snapshot", "/containers", "/monitor/statistics"};
  std::string_view asked = request.path;
  asked.remove_suffix(asked.ends_with(".json") ? 5 : 0);  // their older names
  const auto endpoint = std::find_if(endpoints.begin(), endpoints.end(),
                                     [asked](const char* path) { return asked.ends_with(path); });
  const bool passes =
      endpoint != endpoints.end()        ? pass.passes(access::Action::get_endpoints, *endpoint)
      : request.path.ends_with("/flags") ? pass.passes(access::Action::view_flags, "")
                                         : true;
  return passes ? std::nullopt
                : std::optional(text_response(403, "this server's --acls deny " + request.path +
                                                       " to principal '" +
                                                       std::string(pass.principal()) + "'\n"));
}

Response who_are_you(const std::string& realm) {
  Response response = text_response(
      401, "Authentication with a principal from this server's credentials is required\n");
  response.headers.set("WWW-Authenticate", "Basic realm=\"" + realm + "\"");
  return response;
}

}  // namespace synod::http
