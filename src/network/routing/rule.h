// One rule of an HTTPRoute, and what its filters make of a request.
//
// Source  docs/routing.md; the Gateway API, v1.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "network/names/core/types.h"
#include "platform/base/instant.h"
#include "platform/base/text/ip_prefix.h"

namespace synod::routing {

using Field = std::pair<std::string, std::string>;

struct Match {
  std::string path = "/";  // no other prefix ends with a slash
  bool is_exact = false;
  std::string method = {};
  std::vector<Field> headers = {};  // names in lower case
  std::vector<Field> query = {};
};

// In this order.
struct HeaderChanges {
  std::vector<std::string> remove;
  std::vector<Field> set;
  std::vector<Field> add;

  bool empty() const { return remove.empty() && set.empty() && add.empty(); }
};

// A rewrite, or with a status a redirect. What is empty stays.
struct UrlChange {
  int status = 0;
  std::string scheme;
  std::string host;
  std::uint32_t port = 0;
  std::optional<std::string> path;  // a prefix has no slash at its end
  bool replaces_prefix = false;
};

struct Backend {
  std::string app;         // "shop/web"
  std::uint32_t port = 0;  // the service port
  std::uint32_t weight = 1;
  bool is_fallback = false;  // the last of its rule, with the weight 0

  bool is_used() const { return weight != 0 || is_fallback; }
};

struct Retry {
  std::vector<int> codes;
  int attempts = 0;  // after the first
  Duration backoff = Duration::millis(25);
};

struct Rule {
  std::string name;
  std::vector<Match> matches;  // never empty
  HeaderChanges request_headers;
  HeaderChanges response_headers;
  UrlChange url;
  std::vector<Backend> backends;
  Duration request_timeout;  // zero: none
  Duration backend_timeout;
  bool has_no_timeout = false;  // it says so, and the ingress's own does not apply either
  std::vector<text::IpPrefix> allowed_clients;  // empty: all
  Retry retry;
  mutable std::uint32_t turn = 0;  // each thread has its own rules
};

// By weight, evenly also over a few requests; nullptr if none has any.
const Backend* next_backend(const Rule& rule);

// nullptr if it has none.
const Backend* fallback_of(const Rule& rule);
bool admits(const Rule& rule, std::string_view client_address);

// The index of that service port; nullopt also if `app` is null.
std::optional<std::size_t> port_index(const names::core::App* app, std::uint32_t number);
// Whether a rule would lead around the backend's discovery.callers. `parent`: nullptr at the
// ingress.
bool evades_callers(const names::core::App* parent, const names::core::App& backend,
                    std::size_t port);

// The methods that are retried although the match does not name them.
inline constexpr std::string_view idempotent_methods[] = {"GET",   "HEAD", "OPTIONS",
                                                          "TRACE", "PUT",  "DELETE"};
bool may_retry(const Rule& rule, const Match& match, std::string_view method);

// The query stays.
std::string changed_target(const UrlChange& change, const Match& match, std::string_view target);
// `host`: as the request has it.
std::string redirect_origin(const UrlChange& change, std::string_view host, bool is_https);

}  // namespace synod::routing
