#include "orchestration/controllers/routes/views.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "network/routing/routes.h"
#include "orchestration/services/marathon/answers.h"
#include "platform/base/text/strings.h"
#include "platform/http/proxy.h"

namespace synod::routes {
namespace {

using Json = json::Value;
using names::core::Row;
using names::core::Table;

std::string about_parent(const routing::HttpRoute& route, const routing::ServiceParent& parent,
                         const Row* row) {
  if (row == nullptr) {
    return "its parent " + parent.app + " does not exist; that app may have 0 instances";
  }
  const bool has_filters = std::ranges::any_of(route.rules, [](const auto& rule) {
    return !rule->request_headers.empty() || !rule->response_headers.empty() || rule->url.path ||
           !rule->url.host.empty() || rule->url.status != 0 || rule->retry.attempts != 0;
  });
  for (std::size_t i = 0; i < row->app.ports.size(); ++i) {
    const names::core::Port& port = row->app.ports[i];
    if ((parent.port == 0 || parent.port == port.number) && routing::carries_http(row->app, i)) {
      return port.name == "grpc" && has_filters
                 ? "gRPC clients with xDS apply none of its filters and retries"
                 : "";
    }
  }
  return "it has no effect at " + parent.app +
         ": that port must be named http, grpc or h2c, and balanced by request";
}

std::string about_backend(const routing::HttpRoute& route, const routing::Backend& backend,
                          const Table& table) {
  const Row* row = table.find(backend.app);
  const auto port = row == nullptr ? std::nullopt : routing::port_index(&row->app, backend.port);
  if (!port) {
    return fmt::format("requests for {}:{} get 500: there is no such {}", backend.app, backend.port,
                       row == nullptr ? "app" : "service port");
  }
  if (!route.gateways.empty() && routing::evades_callers(nullptr, row->app, *port)) {
    return fmt::format(
        "requests for {} get 403: with discovery.callers, its label ingress.port must name a "
        "public port",
        backend.app);
  }
  for (const routing::ServiceParent& parent : route.services) {
    if (const Row* called = table.find(parent.app);
        called != nullptr && routing::evades_callers(&called->app, row->app, *port)) {
      return fmt::format("requests for {} get 403: {} needs the same discovery.callers",
                         backend.app, parent.app);
    }
  }
  return route.services.empty() || *port == 0 || routing::carries_http(row->app, *port)
             ? ""
             : fmt::format(
                   "an Envoy reaches {}:{} only if that port is the first, or named http, grpc or "
                   "h2c",
                   backend.app, backend.port);
}

Json backends_of(const routing::Rule& rule) {
  Json all = Json::array();
  for (const routing::Backend& one : rule.backends) {
    Json backend =
        Json::object({{"app", "/" + one.app}, {"port", one.port}, {"weight", one.weight}});
    all.push(one.is_fallback ? backend.set("fallback", true) : backend);
  }
  return all;
}

http::Response winner(const routing::Entry* entry, const http::ProxiedRequest& asked,
                      const access::Pass& pass) {
  if (entry == nullptr || !pass.may(access::Right::see, "/" + entry->app)) {
    return services::refusal(404, "no route that you may see matches this request");
  }
  Json found = Json::object({{"groups", Json::Array(entry->groups.begin(), entry->groups.end())}});
  if (entry->rule == nullptr) {
    return services::answer(200,
                            found.set("app", "/" + entry->app).set("blocked", entry->is_blocked));
  }
  const routing::UrlChange& url = entry->rule->url;
  const std::string target = changed_target(url, *entry->match, asked.target);
  found.set("route", "/" + entry->app)
      .set("rule", entry->rule_index)
      .set("rule_name", entry->rule->name);
  return services::answer(
      200, url.status != 0
               ? found.set("redirect", redirect_origin(url, asked.host, asked.is_https) + target)
               : found.set("target", target).set("backends", backends_of(*entry->rule)));
}

http::Response explain_call(const Row& row, const http::ProxiedRequest& asked,
                            const routing::Request& request, const access::Pass& pass) {
  const auto port =
      routing::port_index(&row.app, ports::parse_host_port(asked.host, 80).value_or({}).port);
  const routing::PortRules rules = routing::port_rules_of(row.app);
  const routing::Entry itself{{"", "/", row.app.name}};
  return winner(!port                   ? nullptr
                : rules.contains(*port) ? rules.at(*port).find(request)
                                        : &itself,
                asked, pass);
}

}  // namespace

std::vector<std::string> warnings_of(const routing::HttpRoute& route, const Table& table,
                                     const access::Pass& pass,
                                     const std::set<std::string>& coming) {
  const auto is_judged = [&](const std::string& app) {
    return !coming.contains(app) && pass.may(access::Right::see, "/" + app);
  };
  std::set<std::string> all;
  for (const routing::GatewayParent& gateway : route.gateways) {
    if (gateway.group != names::core::default_ingress_group) {
      all.insert("only an ingress with --group=" + gateway.group + " serves it");
    }
  }
  for (const routing::ServiceParent& parent : route.services) {
    all.insert(is_judged(parent.app) ? about_parent(route, parent, table.find(parent.app)) : "");
  }
  for (const auto& rule : route.rules) {
    for (const routing::Backend& backend : rule->backends) {
      all.insert(backend.is_used() && is_judged(backend.app) ? about_backend(route, backend, table)
                                                             : "");
    }
  }
  all.erase("");
  return {all.begin(), std::next(all.begin(), std::min<std::ptrdiff_t>(std::ssize(all), 8))};
}

std::set<std::string> apps_of(const routing::HttpRoute& route) {
  std::set<std::string> apps(std::from_range,
                             std::views::transform(route.services, &routing::ServiceParent::app));
  for (const auto& rule : route.rules) {
    for (const routing::Backend& backend : rule->backends) {
      if (backend.is_used()) {
        apps.insert(backend.app);
      }
    }
  }
  return apps;
}

Json missing_apps(const Registry& registry, const access::Pass& pass) {
  Json all = Json::array();
  for (const auto& [name, record] : registry.all()) {
    for (const std::string& app : apps_of(record.route)) {
      if (registry.table().find(app) == nullptr && pass.may(access::Right::see, "/" + name) &&
          pass.may(access::Right::see, "/" + app)) {
        all.push(Json::object({{"route", "/" + name}, {"app", "/" + app}}));
      }
    }
  }
  return all;
}

Json summary_of(const Record& record, const Table& table, const access::Pass& pass) {
  const routing::HttpRoute& route = record.route;
  Json parents = Json::array();
  for (const routing::GatewayParent& gateway : route.gateways) {
    parents.push(gateway.group);
  }
  for (const routing::ServiceParent& parent : route.services) {
    parents.push("/" + parent.app);
  }
  const auto warnings = warnings_of(route, table, pass);
  return Json::object(
      {{"id", "/" + route.name},
       {"parents", parents},
       {"hosts", route.gateways.empty() ? Json::Array()
                                        : Json::Array(route.hosts.begin(), route.hosts.end())},
       {"rules", route.rules.size()},
       {"warnings", Json::Array(warnings.begin(), warnings.end())}});
}

http::Response explain_request(const Registry& registry, const http::Request& request) {
  const Table& table = registry.table();
  http::Request head;
  head.target = services::query_of(request, "url");
  head.method =
      request.query.contains("method") ? text::to_upper(request.query.at("method")) : "GET";
  head.headers.set("Host", "-");  // that of the URL counts
  for (const std::string& field : services::all_of(request, "header")) {
    const std::size_t colon = field.find(':');
    if (colon == std::string::npos) {
      return services::refusal(400, "a header is written NAME: VALUE");
    }
    head.headers.add(field.substr(0, colon),
                     std::string(text::trim(std::string_view(field).substr(colon + 1))));
  }
  const auto asked =
      http::proxied_request(head, {.address = "", .by_tls = head.target.starts_with("https:")});
  if (!asked) {
    return services::refusal(400, asked.error().message);
  }
  const routing::Request to_match{asked->target,
                                  asked->method,
                                  {asked->headers.begin(), asked->headers.end()},
                                  asked->is_https};
  const std::string host = names::core::plain_host(asked->host);
  if (const Row* row =
          host.ends_with(".synod") ? table.find_dotted(host.substr(0, host.rfind('.'))) : nullptr) {
    return explain_call(*row, *asked, to_match, request.pass);
  }
  routing::Routes all({"*"});
  std::vector<std::string> hosts = names::core::wildcards_above(host);
  hosts.insert(hosts.end(), {host, "*"});
  for (const auto& [name, row] : table.rows()) {
    const Record* record = name.starts_with(routing::route_row_prefix)
                               ? registry.find(name.substr(routing::route_row_prefix.size()))
                               : nullptr;
    if (record == nullptr ||
        std::ranges::find_first_of(hosts, record->route.hosts) != hosts.end()) {
      all.put(row.app);
    }
  }
  return winner(all.find(host, to_match), *asked, request.pass);
}

}  // namespace synod::routes
