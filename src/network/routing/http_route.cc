#include "network/routing/http_route.h"

#include <algorithm>
#include <set>

#include "network/names/core/exposure.h"
#include "network/names/core/route_labels.h"
#include "network/routing/issuer.h"
#include "network/routing/paths.h"
#include "platform/base/text/strings.h"

namespace synod::routing {
namespace {

// The sizes in this file are those of the Gateway API's schema.
constexpr std::size_t list_max = 16;
constexpr std::size_t matches_max = 64;
constexpr std::size_t route_size_max = 64 << 10;
constexpr std::size_t route_entries_max = 2048;

bool has_only(const std::string& text, const std::string& marks) {
  return text::to_lower(text).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789" + marks) ==
         std::string::npos;
}

std::string read_token(const FieldReader& field) {
  std::string name = field.required().text(256);
  field.check(!name.empty() && has_only(name, "!#$%&'*+-.^_`|~"), "is not a valid name");
  return name;
}

std::string read_header_name(const FieldReader& field) {
  constexpr std::string_view reserved[] = {
      "host", "connection", "content-length",    "expect",  "keep-alive",     "proxy-connection",
      "te",   "trailer",    "transfer-encoding", "upgrade", "x-forwarded-for"};
  std::string name = read_token(field);
  field.check(!std::ranges::contains(reserved, text::to_lower(name)),
              "is " + name + ", which the proxy itself handles");
  return name;
}

std::string read_value(const FieldReader& field) {
  std::string value = field.required().text(4096);
  field.check(!value.empty() && text::trim(value) == value,
              "must not be empty, or begin or end with a space");
  return value;
}

std::string read_path(const FieldReader& field, bool is_prefix) {
  std::string path = field.text(1024, "/");
  const std::string whole = text::to_lower(path) + (path.ends_with('/') ? "" : "/");
  field.check(
      whole.starts_with('/') && has_only(path, "-._~!$&'()*+,;=:@/%"),
      "must be a URL path: it begins with a slash, and has no query or unencoded character");
  for (const std::string part : {"//", "/./", "/../", "%2f"}) {
    field.check(!whole.contains(part), "must not contain " + part);
  }
  if (is_prefix && path.ends_with('/')) {
    path.pop_back();
  }
  return path;
}

// Of several with one name, the first counts.
std::vector<Field> read_conditions(const FieldReader& list, bool are_headers) {
  std::vector<Field> all;
  for (const FieldReader& one : list.items(list_max)) {
    one.only({"type", "name", "value"});
    one["type"].one_of({"Exact"});
    const std::string name =
        are_headers ? text::to_lower(read_header_name(one["name"])) : read_token(one["name"]);
    if (!std::ranges::contains(all, name, &Field::first)) {
      all.emplace_back(name, read_value(one["value"]));
    }
  }
  return all;
}

Match read_match(const FieldReader& field) {
  field.only({"path", "method", "headers", "queryParams"});
  field["path"].only({"type", "value"});
  const bool is_exact = field["path"]["type"].one_of({"Exact", "PathPrefix"}) == "Exact";
  const std::string path = decode_unreserved(read_path(field["path"]["value"], !is_exact));
  return {
      path.empty() ? "/" : path, is_exact,
      field["method"].one_of({"GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS", "TRACE", "PATCH"}),
      read_conditions(field["headers"], true), read_conditions(field["queryParams"], false)};
}

HeaderChanges read_header_changes(const FieldReader& field) {
  field.only({"set", "add", "remove"});
  HeaderChanges changes;
  for (const auto& [name, list] : {std::pair("set", &changes.set), {"add", &changes.add}}) {
    for (const FieldReader& one : field[name].items(list_max)) {
      one.only({"name", "value"});
      list->push_back({read_header_name(one["name"]), read_value(one["value"])});
    }
  }
  for (const FieldReader& one : field["remove"].items(list_max)) {
    changes.remove.push_back(read_header_name(one));
  }
  return changes;
}

UrlChange read_url_change(const FieldReader& field, bool redirects) {
  UrlChange change;
  if (redirects) {
    field.only({"scheme", "hostname", "path", "port", "statusCode"});
    change.scheme = field["scheme"].one_of({"http", "https"});
    change.port = field["port"].number(1, 65535);
    change.status = static_cast<int>(field["statusCode"].number(301, 308, 302));
    field["statusCode"].check(change.status < 304 || change.status > 306,
                              "must be 301, 302, 303, 307 or 308");
  } else {
    field.only({"hostname", "path"});
  }
  change.host = field["hostname"].name();
  if (const FieldReader path = field["path"]; path.is_set()) {
    change.replaces_prefix = path["type"].required().one_of(
                                 {"ReplaceFullPath", "ReplacePrefixMatch"}) == "ReplacePrefixMatch";
    const char* member = change.replaces_prefix ? "replacePrefixMatch" : "replaceFullPath";
    path.only({"type", member});
    change.path = read_path(path[member].required(), change.replaces_prefix);
  }
  return change;
}

void read_filters(const FieldReader& list, Rule* rule) {
  std::set<std::string> seen;
  for (const FieldReader& filter : list.items(list_max)) {
    const std::string type = filter["type"].required().one_of(
        {"RequestHeaderModifier", "ResponseHeaderModifier", "URLRewrite", "RequestRedirect"});
    if (type.empty()) {
      continue;
    }
    const std::string member = type == "URLRewrite" ? "urlRewrite" : "r" + type.substr(1);
    const bool changes_headers = type.ends_with("HeaderModifier");
    filter.only({"type", member});
    filter.check(seen.insert(changes_headers ? type : "").second,
                 changes_headers ? "repeats " + type : "is a second rewrite or redirect");
    if (changes_headers) {
      (type.starts_with("Request") ? rule->request_headers : rule->response_headers) =
          read_header_changes(filter[member].required());
    } else {
      rule->url = read_url_change(filter[member].required(), type == "RequestRedirect");
    }
  }
  list.check(
      !rule->url.replaces_prefix || !std::ranges::contains(rule->matches, true, &Match::is_exact),
      "have ReplacePrefixMatch, which needs matches by PathPrefix");
}

void read_timeouts_and_retry(const FieldReader& field, Rule* rule) {
  const FieldReader timeouts = field["timeouts"];
  timeouts.only({"request", "backendRequest"});
  rule->request_timeout = timeouts["request"].duration();
  rule->has_no_timeout = timeouts["request"].is_set() && rule->request_timeout == Duration();
  rule->backend_timeout = timeouts["backendRequest"].duration();
  timeouts["backendRequest"].check(
      rule->request_timeout == Duration() || rule->backend_timeout <= rule->request_timeout,
      "must not exceed the request's timeout");
  const FieldReader retry = field["retry"];
  retry.only({"codes", "attempts", "backoff"});
  rule->retry.attempts = static_cast<int>(retry["attempts"].number(0, 10, retry.is_set() ? 2 : 0));
  rule->retry.backoff = retry["backoff"].duration(rule->retry.backoff);
  for (const FieldReader& code : retry["codes"].items(200)) {
    rule->retry.codes.push_back(static_cast<int>(code.number(400, 599)));
  }
}

// A name with a slash is an app's ID: "/web", or "site/api" within the namespace.
std::string read_backend_app(const FieldReader& field, const std::string& space) {
  const std::string name = field["name"].required().text(253);
  const bool is_absolute = name.starts_with('/');
  const std::string rest = name.substr(is_absolute ? 1 : 0);
  const auto is_segment = [](std::string_view one) { return !one.empty() && one.front() != '.'; };
  field["name"].check(
      !field["name"].is_set() || (has_only(rest, "./-") && text::to_lower(rest) == rest &&
                                  std::ranges::all_of(text::split(rest, '/'), is_segment)),
      "must consist of lower case letters, digits, dots and hyphens, or be an app's ID");
  field["namespace"].check(!is_absolute || !field["namespace"].is_set(),
                           "cannot be combined with a name that begins with a slash");
  return is_absolute ? rest : field["namespace"].name(space) + "/" + rest;
}

// These two are Synod's own. Clients with xDS would ignore them.
void read_ingress_fields(const FieldReader& field, const std::string& space, const HttpRoute& route,
                         Rule* rule) {
  for (const FieldReader& one : field["allowFrom"].items(256)) {
    const auto range = text::parse_ip_prefix(one.text(64));
    one.check(range && !range->has_host_bits(),
              "must be an IP address, or a range such as 10.0.0.0/8 or 2001:db8::/32");
    rule->allowed_clients.push_back(range.value_or(text::IpPrefix()));
  }
  field["allowFrom"].check(!field["allowFrom"].is_set() || !rule->allowed_clients.empty(),
                           "must not be empty");
  if (const FieldReader fallback = field["fallbackRef"]; fallback.is_set()) {
    fallback.only({"name", "namespace", "port"});
    fallback.check(!rule->backends.empty(), "needs backendRefs");
    rule->backends.push_back(
        {read_backend_app(fallback, space), fallback["port"].required().number(1, 65535), 0, true});
  }
  for (const char* name : {"allowFrom", "fallbackRef"}) {
    field[name].check(!field[name].is_set() || route.services.empty(),
                      "works only at the ingress: all parents must be Gateways");
  }
}

Rule read_rule(const FieldReader& field, const std::string& space, const HttpRoute& route) {
  field.only({"name", "matches", "filters", "backendRefs", "timeouts", "retry", "allowFrom",
              "fallbackRef"});
  Rule rule;
  rule.name = field["name"].name();
  for (const FieldReader& match : field["matches"].items(matches_max)) {
    rule.matches.push_back(read_match(match));
  }
  rule.matches.resize(std::max<std::size_t>(rule.matches.size(), 1));
  read_filters(field["filters"], &rule);
  for (const FieldReader& one : field["backendRefs"].items(list_max)) {
    one.only({"group", "kind", "name", "namespace", "port", "weight"});
    one["group"].one_of({"", "core"});
    one["kind"].one_of({"Service"});
    rule.backends.push_back({read_backend_app(one, space), one["port"].required().number(1, 65535),
                             one["weight"].number(0, 1'000'000, 1)});
  }
  field["backendRefs"].check(rule.url.status == 0 || rule.backends.empty(),
                             "cannot be combined with a redirect");
  read_timeouts_and_retry(field, &rule);
  read_ingress_fields(field, space, route, &rule);
  return rule;
}

void read_parent(const FieldReader& field, const std::string& space, HttpRoute* route) {
  const std::string name = field["name"].required().name();
  if (field["kind"].one_of({"Gateway", "Service"}) == "Service") {
    field.only({"group", "kind", "name", "namespace", "port"});
    field["group"].one_of({"", "core"});
    field["namespace"].check(field["namespace"].name(space) == space,
                             "must be the route's own namespace, " + space);
    route->services.push_back({space + "/" + name, field["port"].number(1, 65535)});
    return;
  }
  field.only({"group", "kind", "name", "namespace", "sectionName"});
  field["group"].one_of({"gateway.networking.k8s.io"});
  const std::string section = field["sectionName"].one_of({"http", "https"});
  route->gateways.push_back({name, section.empty()     ? Listener::any
                                   : section == "http" ? Listener::http
                                                       : Listener::https});
}

// The paths that have an allow list, and all above them. It stops once no route can hold them.
std::set<std::string> restricted_paths(const json::Value& rules) {
  std::set<std::string> paths;
  for (const json::Value& rule : rules.items()) {
    if (rule["allowFrom"].is_null()) {
      continue;
    }
    paths.insert("/");
    for (const json::Value& match : rule["matches"].items()) {
      std::string path = decode_unreserved(std::string(match["path"]["value"].as_string()));
      while (path.starts_with('/') && paths.size() <= list_max * matches_max &&
             paths.insert(path).second) {
        path.erase(path.rfind('/'));
      }
    }
  }
  return paths;
}

// 0.8.0 derives these rules from a route with `allowFrom`, and cannot read the route if they exceed
// the limits. Null for other routes.
json::Value closed_form_of(const json::Value& object) {
  using Json = json::Value;
  const std::set<std::string> paths = restricted_paths(object["spec"]["rules"]);
  if (paths.empty()) {
    return {};
  }
  Json rules = Json::array();
  for (auto path = paths.begin(); path != paths.end();) {
    Json matches = Json::array();
    for (; path != paths.end() && matches.items().size() < matches_max; ++path) {
      matches.push(Json::object({{"path", Json::object({{"value", *path}})}}));
    }
    rules.push(Json::object({{"name", "closed-for-allow-from"}, {"matches", matches}}));
  }
  return essence_of(object).set("spec", Json(object["spec"]).set("rules", rules));
}

}  // namespace

std::string object_name(const json::Value& object) {
  if (object["kind"].as_string() == issuer_kind) {
    return std::string(issuer_prefix).append(object["metadata"]["name"].as_string());
  }
  const std::string space(object["metadata"]["namespace"].as_string());
  return (space.empty() ? "default" : space) + "/" +
         std::string(object["metadata"]["name"].as_string());
}

HttpRoute read_http_route(const json::Value& object, Problems* problems) {
  const FieldReader whole(object, problems);
  const FieldReader spec = whole["spec"].required();
  // `synod apply` adds the last two.
  whole.only({"apiVersion", "kind", "metadata", "spec", "status", "id", "applySet"});
  whole["kind"].required().one_of({"HTTPRoute"});
  whole["apiVersion"].required().one_of(
      {"gateway.networking.k8s.io/v1", "gateway.networking.k8s.io/v1beta1"});
  const std::string space = whole["metadata"]["namespace"].name("default");
  HttpRoute route;
  route.name = space + "/" + whole["metadata"]["name"].required().name();
  if (json::to_string(object["spec"]).size() > route_size_max) {
    spec.check(false, "may have at most 64 KiB");
    return route;
  }
  spec.only({"parentRefs", "hostnames", "rules"});
  for (const FieldReader& parent : spec["parentRefs"].items(32)) {
    read_parent(parent, space, &route);
  }
  spec["parentRefs"].check(!route.gateways.empty() || !route.services.empty(), "is required");
  for (const FieldReader& host : spec["hostnames"].items(list_max)) {
    route.hosts.push_back(text::to_lower(host.text(253)));
    host.check(names::core::is_route_host(route.hosts.back()),
               "must be a host name or *.DOMAIN, without a port");
  }
  spec["hostnames"].check(route.hosts.empty() || !route.gateways.empty(),
                          "need a Gateway among the parents");
  route.hosts.resize(std::max<std::size_t>(route.hosts.size(), 1), "*");
  std::size_t matches = 0;
  for (const FieldReader& rule : spec["rules"].items(list_max)) {
    route.rules.push_back(std::make_shared<const Rule>(read_rule(rule, space, route)));
    matches += route.rules.back()->matches.size();
  }
  spec["rules"].check(matches != 0, "is required");
  spec.check(matches * (route.gateways.size() * route.hosts.size() + route.services.size()) <=
                 route_entries_max,
             "may have at most 2048 combinations of a parent, a host and a match");
  if (const json::Value closed = problems->empty() ? closed_form_of(object) : json::Value();
      !closed.is_null()) {
    Problems too_large;
    read_http_route(closed, &too_large);
    spec.check(too_large.empty(), "has too many paths with allowFrom, counting their parent paths");
  }
  return route;
}

json::Value essence_of(const json::Value& object) {
  const std::string name = object_name(object);
  json::Value metadata = json::Value::object({{"name", object["metadata"]["name"]}});
  if (!name.starts_with(issuer_prefix)) {
    metadata.set("namespace", name.substr(0, name.find('/')));
  }
  return json::Value::object({{"apiVersion", object["apiVersion"]},
                              {"kind", object["kind"]},
                              {"metadata", metadata},
                              {"spec", object["spec"]}});
}

json::Value table_item(const json::Value& essence, std::int64_t number) {
  return json::Value::object({{"number", number}, {"route", essence}});
}

const json::Value& current_form_of(const json::Value& item) {
  const json::Value* restricted = item.find("restricted");
  return restricted == nullptr ? item : *restricted;
}

std::size_t stored_size_of(const json::Value& essence) { return json::to_string(essence).size(); }

std::vector<HttpRoute> routes_in(const names::core::App& row) {
  std::vector<HttpRoute> routes;
  const auto label = row.labels.find(names::core::routes_label);
  const json::Value items =
      label == row.labels.end() ? json::Value() : json::parse(label->second).value_or({});
  for (const json::Value& stored : items.items()) {
    const json::Value& item = current_form_of(stored);
    Problems problems;
    HttpRoute route = read_http_route(item["route"], &problems);
    route.number = item["number"].as_int();
    if (problems.empty()) {
      routes.push_back(std::move(route));
    }
  }
  return routes;
}

}  // namespace synod::routing
