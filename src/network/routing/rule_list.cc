#include "network/routing/rule_list.h"

#include <algorithm>
#include <ranges>
#include <tuple>

#include "network/routing/paths.h"
#include "platform/base/text/strings.h"

namespace synod::routing {
namespace {

// Among those of one path, the least first.
auto rank_of(const Entry& entry) {
  const Match* match = entry.match;
  // An app's label must not undo what a rule adds to the same path.
  const bool is_plain = entry.rule == nullptr || (entry.rule->allowed_clients.empty() &&
                                                  fallback_of(*entry.rule) == nullptr);
  return std::tuple(
      match == nullptr ? std::tuple(true, true, std::ptrdiff_t{0}, std::ptrdiff_t{0})
                       : std::tuple(!match->is_exact, match->method.empty(),
                                    -std::ssize(match->headers), -std::ssize(match->query)),
      is_plain, entry.route_number, std::string_view(entry.app), entry.rule_index, match);
}

// The entries of a path are sorted by this first: it is the value of their first header, if any.
std::string_view key_of(const Entry& entry) {
  return entry.match == nullptr || entry.match->headers.empty()
             ? std::string_view()
             : entry.match->headers.front().second;
}

// Any one of repeated fields will do, as in Envoy.
bool has_header(const Request& request, const Field& wanted) {
  return std::ranges::any_of(request.headers, [&wanted](const Field& one) {
    return one.second == wanted.second && text::equals_ignoring_case(one.first, wanted.first);
  });
}

// The first of that name counts. `query` begins with the question mark.
bool has_parameter(std::string_view query, const Field& wanted) {
  while (!query.empty()) {
    const std::string_view one = query.substr(1, query.find('&', 1) - 1);
    if (const std::size_t equals = one.find('='); one.substr(0, equals) == wanted.first) {
      return equals != std::string_view::npos && one.substr(equals + 1) == wanted.second;
    }
    query.remove_prefix(1 + one.size());
  }
  return false;
}

// Precondition: its path is a prefix of `path`.
bool is_matched(const Entry& entry, const Request& request, std::string_view path) {
  const Match* match = entry.match;
  return match == nullptr ||
         ((!match->is_exact || match->path == path ||
           (path.contains('%') && with_upper_case_escapes(match->path) == path)) &&
          entry.listener != (request.is_https ? Listener::http : Listener::https) &&
          (match->method.empty() || match->method == request.method) &&
          std::ranges::all_of(match->headers,
                              [&](const Field& one) { return has_header(request, one); }) &&
          std::ranges::all_of(match->query, [&](const Field& one) {
            return has_parameter(request.target.substr(path.size()), one);
          }));
}

const Entry* best_of(const RuleList::Entries& entries, const Request& request,
                     std::string_view path, const std::function<bool(const Entry&)>& counts) {
  const Entry* best = nullptr;
  const auto try_key = [&](std::string_view key) {
    for (auto it = entries.lower_bound(key); it != entries.end() && key_of(*it) == key; ++it) {
      const Entry& entry = *it;
      if (is_matched(entry, request, path) && (!counts || counts(entry))) {
        best = best == nullptr || precedes(&entry, best) ? &entry : best;
        return;
      }
    }
  };
  try_key({});
  if (!key_of(*entries.rbegin()).empty()) {
    // Each value once: a client that repeats one must not multiply the work.
    std::vector<std::string_view> values(std::from_range,
                                         std::views::transform(request.headers, &Field::second));
    std::ranges::sort(values);
    std::for_each(values.begin(), std::ranges::unique(values).begin(), try_key);
  }
  return best;
}

}  // namespace

std::vector<Entry> entries_of(const HttpRoute& route) {
  std::vector<Entry> entries;
  for (std::size_t i = 0; i < route.rules.size(); ++i) {
    for (const Match& match : route.rules[i]->matches) {
      entries.push_back(
          {{"", match.path, route.name}, route.rules[i], &match, Listener::any, route.number, i});
    }
  }
  return entries;
}

std::vector<names::core::Route> gateway_routes_of(const HttpRoute& route) {
  std::vector<names::core::Route> routes;
  std::set<std::string> paths;
  for (const Entry& entry : entries_of(route)) {
    if (!route.gateways.empty() && paths.insert(entry.path).second) {
      for (const std::string& host : route.hosts) {
        routes.push_back({host, entry.path, route.name});
      }
    }
  }
  return routes;
}

bool precedes(const Entry* one, const Entry* other) {
  return std::pair(other->path.size(), rank_of(*one)) <
         std::pair(one->path.size(), rank_of(*other));
}

bool RuleList::Order::operator()(const Entry& one, const Entry& other) const {
  const auto order = key_of(one) <=> key_of(other);
  return std::is_eq(order) ? precedes(&one, &other) : std::is_lt(order);
}

bool RuleList::Order::operator()(const Entry& one, std::string_view value) const {
  return key_of(one) < value;
}

bool RuleList::Order::operator()(std::string_view value, const Entry& other) const {
  return value < key_of(other);
}

void RuleList::add(Entry entry) {
  ++apps_[entry.app];
  path_size_max_ = std::max(path_size_max_, entry.path.size());
  Entries& there = by_path_[with_upper_case_escapes(entry.path)];
  there.insert(std::move(entry));
}

void RuleList::remove(const std::string& path, const std::string& app, bool of_rules) {
  const std::string key = with_upper_case_escapes(path);
  Entries& there = by_path_[key];
  apps_[app] -= std::erase_if(
      there, [&](const Entry& one) { return one.app == app && (one.rule != nullptr) == of_rules; });
  if (there.empty()) {
    by_path_.erase(key);
  }
  if (apps_[app] == 0) {
    apps_.erase(app);
  }
}

const Entry* RuleList::find(const Request& request,
                            const std::function<bool(const Entry&)>& counts) const {
  std::string_view path = request.target.substr(0, request.target.find('?'));
  std::string folded;
  if (path.contains('%')) {
    path = folded = with_upper_case_escapes(path);
  }
  for (std::string_view prefix = path;;) {
    if (const auto there = prefix.size() <= path_size_max_ ? by_path_.find(prefix) : by_path_.end();
        there != by_path_.end()) {
      if (const Entry* found = best_of(there->second, request, path, counts)) {
        return found;
      }
    }
    if (prefix == "/") {
      return nullptr;
    }
    const std::size_t slash = prefix.rfind('/', path_size_max_);
    prefix = slash == 0 || slash == std::string_view::npos ? "/" : prefix.substr(0, slash);
  }
}

// A path sorts after its prefixes.
std::vector<const Entry*> RuleList::in_order() const {
  std::vector<const Entry*> all;
  for (auto there = by_path_.end(); there != by_path_.begin();) {
    for (const Entry& entry : (--there)->second) {
      all.push_back(&entry);
    }
    std::stable_sort(all.end() - std::ssize(there->second), all.end(), precedes);
  }
  return all;
}

bool carries_http(const names::core::App& app, std::size_t port) {
  const std::string& name = app.ports[port].name;
  const auto label = app.labels.find("discovery.balance");
  return (label == app.labels.end() || label->second != "connection") &&
         (name == "http" || name == "grpc" || name == "h2c");
}

PortRules port_rules_of(const names::core::App& app) {
  PortRules rules;
  for (const HttpRoute& route : routes_in(app)) {
    for (std::size_t port = 0; port < app.ports.size(); ++port) {
      const auto is_here = [&](const ServiceParent& parent) {
        return parent.app == app.name &&
               (parent.port == 0 || parent.port == app.ports[port].number);
      };
      if (carries_http(app, port) && std::ranges::any_of(route.services, is_here)) {
        for (Entry& entry : entries_of(route)) {
          rules[port].add(std::move(entry));
        }
      }
    }
  }
  return rules;
}

}  // namespace synod::routing
