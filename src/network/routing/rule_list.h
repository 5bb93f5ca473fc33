// The rules of some hosts, or of one port of an app.
//
// Precedence  An exact path, the longest prefix, a method, the most headers, the most query
//             parameters, an allow list or fallback, a label, the oldest route, its first rule.
// Cost        One lookup for each segment of the path.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "network/names/core/exposure.h"
#include "network/routing/http_route.h"

namespace synod::routing {

struct Request {
  std::string_view target;
  std::string_view method = "GET";
  std::span<const Field> headers = {};
  bool is_https = false;
};

// A label's route, or with a `rule` one match of the HTTPRoute whose name is in `app`.
struct Entry : names::core::Route {
  std::shared_ptr<const Rule> rule = {};
  const Match* match = nullptr;  // one of the rule's
  Listener listener = Listener::any;
  std::int64_t route_number = 0;
  std::size_t rule_index = 0;
};

// One for each match; without host and parent.
std::vector<Entry> entries_of(const HttpRoute& route);
// One for each host and path that it has at a gateway.
std::vector<names::core::Route> gateway_routes_of(const HttpRoute& route);
// Of two entries that match the same request.
bool precedes(const Entry* one, const Entry* other);

class RuleList {
 public:
  // By the value of the first header, if any, and then by precedence.
  struct Order {
    using is_transparent = void;
    bool operator()(const Entry& one, const Entry& other) const;
    bool operator()(const Entry& one, std::string_view value) const;
    bool operator()(std::string_view value, const Entry& other) const;
  };
  using Entries = std::multiset<Entry, Order>;

  void add(Entry entry);
  // Those at this path of that app's labels, or of that HTTPRoute.
  void remove(const std::string& path, const std::string& app, bool of_rules);
  bool empty() const { return by_path_.empty(); }

  // nullptr: none matches.
  const Entry* find(const Request& request,
                    const std::function<bool(const Entry&)>& counts = nullptr) const;
  // The first of these that matches is the one that find() returns.
  std::vector<const Entry*> in_order() const;
  // How many entries each `app` has.
  const std::map<std::string, std::size_t>& apps() const { return apps_; }

 private:
  std::map<std::string, Entries, std::less<>> by_path_;
  std::map<std::string, std::size_t> apps_;
  std::size_t path_size_max_ = 1;
};

// Whether requests to this port of an app can be routed.
bool carries_http(const names::core::App& app, std::size_t port);
// By the index of the port; only those that have rules.
using PortRules = std::map<std::size_t, RuleList>;
PortRules port_rules_of(const names::core::App& app);

}  // namespace synod::routing
