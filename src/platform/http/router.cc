#include "platform/http/router.h"

#include <algorithm>
#include <optional>

#include "platform/base/check.h"
#include "platform/base/text/strings.h"
#include "platform/http/audit.h"

namespace synod::http {
namespace {

std::vector<std::string> route_segments(std::string_view path) {
  return text::to_strings(text::fields(path, "/"));
}

bool is_name(const std::string& segment) {
  return segment.size() > 2 && segment.front() == '{' && segment.back() == '}';
}

bool is_rest(const std::string& segment) { return is_name(segment) && segment.ends_with("...}"); }

using Params = std::map<std::string, std::string>;

std::optional<Params> match(const std::vector<std::string>& pattern,
                            const std::vector<std::string>& path) {
  Params params;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    const std::string& segment = pattern[i];
    if (is_rest(segment)) {
      std::string rest;
      for (std::size_t j = i; j < path.size(); ++j) {
        rest += (j == i ? "" : "/") + path[j];
      }
      params[segment.substr(1, segment.size() - 5)] = std::move(rest);
      return params;
    }
    if (i >= path.size()) {
      return std::nullopt;
    }
    if (is_name(segment)) {
      params[segment.substr(1, segment.size() - 2)] = path[i];
    } else if (segment != path[i]) {
      return std::nullopt;
    }
  }
  return pattern.size() == path.size() ? std::optional(params) : std::nullopt;
}

int weight(const std::string& segment) { return is_rest(segment) ? 2 : is_name(segment) ? 1 : 0; }

// Literals before names, names before rests, segment by segment.
bool more_literal(const std::vector<std::string>& a, const std::vector<std::string>& b) {
  for (std::size_t i = 0; i < a.size() && i < b.size(); ++i) {
    if (weight(a[i]) != weight(b[i])) {
      return weight(a[i]) < weight(b[i]);
    }
  }
  return false;
}

}  // namespace

Action by_method(const Request& request) {
  return {request.method != "GET" && request.method != "HEAD" && request.method != "OPTIONS"};
}

Action read_only(const Request& /*request*/) { return {false}; }

void Router::describe(std::string_view method, std::string_view pattern, Describe describe) {
  const auto route = std::find_if(routes_.begin(), routes_.end(), [&](const Route& one) {
    return one.method == method && one.segments == route_segments(pattern);
  });
  SYNOD_CHECK(route != routes_.end());
  route->describe = std::move(describe);
}

void Router::add(std::string method, std::string pattern, access::Need need, Handler handler,
                 InPieces in_pieces) {
  Route route{std::move(method), route_segments(pattern), need, std::move(handler),
              std::move(in_pieces)};
  const auto before = std::find_if(routes_.begin(), routes_.end(), [&](const Route& other) {
    return more_literal(route.segments, other.segments);
  });
  routes_.insert(before, std::move(route));
}

std::vector<std::string> Router::path_of(const Request& request) const {
  std::vector<std::string> path = route_segments(request.path);
  if (!actor_.empty() && !path.empty() && path.front() == actor_) {
    path.erase(path.begin());
  }
  return path;
}

Router::Found Router::find(const Request& request) const {
  const std::vector<std::string> path = path_of(request);
  const std::string method = request.method == "HEAD" ? "GET" : request.method;
  Found found;
  for (const Route& route : routes_) {
    auto params = match(route.segments, path);
    if (!params) {
      continue;
    }
    const bool exact = route.method == method || route.method == request.method;
    if (exact || (found.route == nullptr && route.method == "*")) {
      found.route = &route;
      found.params = std::move(*params);
    }
    if (exact) {
      break;
    }
    found.allowed += (found.allowed.empty() ? "" : ", ") + route.method;
  }
  return found;
}

void Router::operator()(Request request, Responder responder) const {
  Found found = find(request);
  const Route* route = found.route;
  request.params = std::move(found.params);
  const access::Need unknown(access::Right::see, access::Where::behind);
  auto pass = guard_(request, route == nullptr ? unknown : route->need);
  if (!pass) {
    if (audit_ != nullptr) {
      // Nobody who is refused makes the server parse much.
      constexpr std::size_t described_size_max = 16 << 10;
      const bool is_described = route != nullptr && request.body.size() <= described_size_max;
      audit_->refuse(request, route == nullptr ? unknown : route->need,
                     is_described ? route->describe(request) : Action(), pass.error());
    }
    responder.respond(std::move(pass.error()));
    return;
  }
  request.pass = *std::move(pass);
  if (route != nullptr) {
    if (audit_ != nullptr) {
      audit_->begin(&request, route->need, route->describe(request), responder);
    }
    route->handler(std::move(request), std::move(responder));
    return;
  }
  if (!found.allowed.empty()) {
    Response response = error_response(405, "method " + request.method + " is not allowed here");
    response.headers.set("Allow", found.allowed);
    responder.respond(std::move(response));
    return;
  }
  if (otherwise_) {
    otherwise_(std::move(request), std::move(responder));
    return;
  }
  responder.respond(error_response(404, "nothing at " + request.path));
}

bool Router::takes_in_pieces(const Request& head) const {
  const Route* route = find(head).route;
  return route != nullptr && route->in_pieces && route->in_pieces(head);
}

std::string Router::list() const {
  std::string out;
  for (const Route& route : routes_) {
    out += route.method + " ";
    for (const std::string& segment : route.segments) {
      out += "/" + segment;
    }
    out += (route.segments.empty() ? "/: " : ": ") + to_string(route.need) + "\n";
  }
  return out;
}

}  // namespace synod::http
