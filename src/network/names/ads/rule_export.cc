#include "network/names/ads/rule_export.h"

#include <algorithm>
#include <map>

#include "network/names/ads/discovery.pb.h"

namespace synod::names::ads {
namespace {

template <typename T>
using Repeated = google::protobuf::RepeatedPtrField<T>;

void set_duration(Duration duration, google::protobuf::Duration* out) {
  out->set_seconds(duration.millis() / 1000);
  out->set_nanos(static_cast<std::int32_t>(duration.millis() % 1000 * 1'000'000));
}

// Only what no instance has received is tried again. gRPC's clients do that without a policy.
void set_default_policy(RouteAction* action) {
  action->mutable_timeout();  // zero: the caller decides
  action->mutable_retry_policy()->set_retry_on("connect-failure,refused-stream");
  action->mutable_retry_policy()->mutable_num_retries()->set_value(3);
}

void set_header_match(const std::string& name, std::string_view value, HeaderMatcher* out) {
  out->set_name(name);
  out->set_exact_match(std::string(value));
}

void set_conditions(const routing::Match& match, const RuleExport& how, RouteMatch* out) {
  // Every call of gRPC is a POST, but its clients do not match that header.
  if (!match.method.empty() && (how.is_for_envoy || match.method != "POST")) {
    set_header_match(":method", match.method, out->add_headers());
  }
  for (const auto& [name, value] : match.headers) {
    set_header_match(name, value, out->add_headers());
  }
  for (const auto& [name, value] : match.query) {
    RouteMatch::QueryParameter* parameter = out->add_query_parameters();
    parameter->set_name(name);
    parameter->mutable_string_match()->set_exact(value);
  }
}

void set_header_changes(const routing::HeaderChanges& changes, Repeated<HeaderValueOption>* added,
                        Repeated<std::string>* removed) {
  constexpr int overwrite = 2;
  removed->Add(changes.remove.begin(), changes.remove.end());
  for (const auto* list : {&changes.set, &changes.add}) {
    for (const auto& [name, value] : *list) {
      HeaderValueOption* option = added->Add();
      option->set_append_action(list == &changes.set ? overwrite : 0);
      option->mutable_header()->set_key(name);
      for (const char c : value) {  // Envoy reads it as a format
        option->mutable_header()->mutable_value()->append(c == '%' ? 2 : 1, c);
      }
    }
  }
}

void set_attempts(const routing::Retry& retry, const std::string& causes, RetryPolicy* policy) {
  policy->mutable_retry_on()->append("," + causes);
  policy->mutable_num_retries()->set_value(static_cast<std::uint32_t>(retry.attempts));
  set_duration(std::max(retry.backoff, Duration::millis(1)),
               policy->mutable_retry_back_off()->mutable_base_interval());
}

void set_retry(const routing::Entry& entry, RetryPolicy* policy) {
  const routing::Retry& retry = entry.rule->retry;
  set_attempts(retry, "reset,retriable-status-codes", policy);
  policy->mutable_retriable_status_codes()->Add(retry.codes.begin(), retry.codes.end());
  RetryPolicy::HostPredicate* other_host = policy->add_retry_host_predicate();
  other_host->set_name("envoy.retry_host_predicates.previous_hosts");
  other_host->mutable_typed_config()->set_type_url(
      "type.googleapis.com/envoy.extensions.retry.host.previous_hosts.v3.PreviousHostsPredicate");
  for (const std::string_view method : routing::idempotent_methods) {
    if (entry.match->method.empty()) {
      set_header_match(":method", method, policy->add_retriable_request_headers());
    }
  }
}

void set_redirect(const routing::UrlChange& url, std::uint32_t service_port, RedirectAction* out) {
  out->set_response_code(url.status - (url.status < 307 ? 301 : 304));
  out->set_scheme_redirect(url.scheme);
  out->set_host_redirect(url.host);
  const std::uint32_t usual = url.scheme == "https" ? 443 : 80;
  const std::uint32_t port = url.port != 0 ? url.port : url.scheme.empty() ? service_port : usual;
  // Envoy keeps the request's port unless it replaces the host.
  out->set_port_redirect(port == usual && (!url.host.empty() || service_port == 80) ? 0 : port);
  if (url.path && !url.replaces_prefix) {
    out->set_path_redirect(url.path->empty() ? "/" : *url.path);
  }
}

void set_forwarding(const routing::Entry& entry, const RuleExport& how, Route* route) {
  constexpr int internal_server_error = 2;
  const routing::Rule& rule = *entry.rule;
  std::map<std::string, std::uint32_t> weights;
  for (const routing::Backend& backend : rule.backends) {
    if (backend.weight != 0) {
      weights[how.cluster_of(backend)] += backend.weight;
    }
  }
  if (weights.empty()) {
    return route->mutable_direct_response()->set_status(500);
  }
  RouteAction* action = route->mutable_route();
  set_default_policy(action);
  std::uint32_t total = 0;
  for (const auto& [cluster, weight] : weights) {
    WeightedCluster::ClusterWeight* one = action->mutable_weighted_clusters()->add_clusters();
    one->set_name(cluster);
    one->mutable_weight()->set_value(weight);
    total += weight;
  }
  // A server may have done the work of a call that ends with UNAVAILABLE.
  if (rule.retry.attempts > 0 && entry.match->method == "POST") {
    set_attempts(rule.retry, "unavailable", action->mutable_retry_policy());
  }
  if (!how.is_for_envoy) {
    action->mutable_weighted_clusters()->mutable_total_weight()->set_value(total);
    return set_duration(rule.request_timeout,
                        action->mutable_max_stream_duration()->mutable_max_stream_duration());
  }
  action->set_cluster_not_found_response_code(internal_server_error);
  set_duration(rule.request_timeout, action->mutable_timeout());
  set_duration(rule.backend_timeout, action->mutable_retry_policy()->mutable_per_try_timeout());
  if (rule.retry.attempts > 0) {
    set_retry(entry, action->mutable_retry_policy());
  }
  action->set_host_rewrite_literal(rule.url.host);
  if (rule.url.path && !rule.url.replaces_prefix) {
    action->mutable_regex_rewrite()->mutable_pattern()->set_regex("^/.*$");
    action->mutable_regex_rewrite()->set_substitution(rule.url.path->empty() ? "/"
                                                                             : *rule.url.path);
  }
}

// A prefix of whole segments takes two routes: the path itself, and what is below it.
void add_entry(const routing::Entry& entry, bool is_below, const RuleExport& how, Route* route) {
  const routing::Rule& rule = *entry.rule;
  const std::string path = entry.path + (is_below && entry.path != "/" ? "/" : "");
  is_below ? route->mutable_match()->set_prefix(path) : route->mutable_match()->set_path(path);
  set_conditions(*entry.match, how, route->mutable_match());
  set_header_changes(rule.request_headers, route->mutable_request_headers_to_add(),
                     route->mutable_request_headers_to_remove());
  set_header_changes(rule.response_headers, route->mutable_response_headers_to_add(),
                     route->mutable_response_headers_to_remove());
  const std::string prefix =
      rule.url.replaces_prefix ? changed_target(rule.url, *entry.match, path) : "";
  if (rule.url.status != 0) {
    set_redirect(rule.url, how.port, route->mutable_redirect());
    return route->mutable_redirect()->set_prefix_rewrite(prefix);
  }
  set_forwarding(entry, how, route);
  if (route->has_route()) {
    route->mutable_route()->set_prefix_rewrite(prefix);
  }
}

}  // namespace

void add_default_route(const std::string& cluster, VirtualHost* host) {
  Route* const route = host->add_routes();
  route->mutable_match()->set_prefix("/");
  route->mutable_route()->set_cluster(cluster);
  set_default_policy(route->mutable_route());
}

void add_rules(const routing::RuleList& rules, const RuleExport& how, VirtualHost* host) {
  for (const routing::Entry* entry : rules.in_order()) {
    if (entry->match->is_exact || entry->path != "/") {
      add_entry(*entry, false, how, host->add_routes());
    }
    if (!entry->match->is_exact) {
      add_entry(*entry, true, how, host->add_routes());
    }
  }
}

}  // namespace synod::names::ads
