#include "orchestration/controllers/routes/api.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "network/names/core/exposure.h"
#include "network/routing/allow_lists.h"
#include "network/routing/issuer.h"
#include "orchestration/controllers/routes/views.h"
#include "orchestration/services/apply/prune.h"
#include "orchestration/services/explain/differences.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/reach.h"

namespace synod::routes {
namespace {

using Json = json::Value;
using access::Right;
using services::answer;
using services::refusal;

// A route can take the traffic of any app of its namespace.
std::optional<http::Response> forbidden_route(const access::Pass& pass, Right right,
                                              const std::string& name) {
  if (name.starts_with(routing::issuer_prefix)) {
    return services::forbidden(pass, right == Right::change ? Right::own : right, "/");
  }
  return services::forbidden(pass, right, services::top_namespace_of("/" + name));
}

std::function<void()> responding(http::Responder responder, const http::Response& response) {
  return [to = std::make_shared<http::Responder>(std::move(responder)), response] {
    to->respond(response);
  };
}

bool has_only_allow_lists(const routing::HttpRoute& route) {
  return std::ranges::all_of(route.rules,
                             [](const auto& rule) { return routing::only_restricts(*rule); });
}

bool may_share_host(const names::core::App& app, const routing::HttpRoute& route) {
  return std::ranges::any_of(names::core::exposure_of(app).routes, [&route](const auto& label) {
    return std::ranges::any_of(route.hosts, [&label](const std::string& host) {
      return host == label.host || host.starts_with('*') || label.host.starts_with('*');
    });
  });
}

class RouteApi {
 public:
  RouteApi(Registry& registry, HostConflict conflict)
      : registry_(registry), conflict_(std::move(conflict)) {}

  void list(const http::Request& request, const Json& /*body*/, http::Responder responder) const {
    if (request.query.contains("url")) {
      return responder.respond(explain_request(registry_, request));
    }
    Json all = Json::array();
    for (const auto& [name, record] : registry_.all()) {
      if (!name.starts_with(routing::issuer_prefix) && request.pass.may(Right::see, "/" + name)) {
        all.push(summary_of(record, registry_.table(), request.pass));
      }
    }
    responder.respond(answer(200, Json::object({{"routes", all}})));
  }

  void show_or_delete(const http::Request& request, const Json& /*body*/,
                      http::Responder responder) const {
    const std::string name = request.params.at("namespace") + "/" + request.params.at("name");
    const bool deletes = request.method == "DELETE";
    const Record* record = registry_.find(name);
    if (auto no = forbidden_route(request.pass, deletes ? Right::change : Right::read, name)) {
      responder.respond(*std::move(no));
    } else if (record == nullptr) {
      std::string typed = routing::typed_name(name);
      responder.respond(refusal(404, "there is no " + typed.replace(typed.find(':'), 1, " ")));
    } else if (deletes) {
      registry_.remove(name, responding(std::move(responder), {204, {}, ""}));
      remove_allow_lists(name);
    } else {
      responder.respond(answer(200, record->definition));
    }
  }

  void apply(const http::Request& request, const Json& body, http::Responder responder) const {
    auto record = checked(request.pass, Right::change, body);
    if (!record) {
      return responder.respond(std::move(record).error());
    }
    if (services::flag(request, "allow_lists_only")) {
      return put_allow_lists(request.pass, *record, std::move(responder));
    }
    http::Response response = answer(200, record->definition);
    for (const std::string& warning : warnings_of(record->route, registry_.table(), request.pass)) {
      response.headers.add("Warning",
                           fmt::format("299 synod \"route:{}: {}\"", record->route.name, warning));
    }
    const std::string name = record->route.name;
    registry_.put(*std::move(record), responding(std::move(responder), response));
    remove_allow_lists(name);
  }

  void plan(const http::Request& request, const Json& body, http::Responder responder) const {
    std::set<std::string> coming;
    for (const Json& app : body["apps"].items()) {
      coming.emplace(app.as_string());
    }
    Json all = Json::array();
    for (const Json& object : body["routes"].items()) {
      const auto record = checked(
          request.pass, services::flag(request, "check") ? Right::change : Right::read, object);
      if (!record) {
        Json why = json::parse(record.error().body).value_or(Json::object());
        return responder.respond(
            answer(record.error().status, why.set("index", all.items().size())));
      }
      const auto warnings = warnings_of(record->route, registry_.table(), request.pass, coming);
      all.push(planned(*record).set("warnings", Json::Array(warnings.begin(), warnings.end())));
    }
    responder.respond(answer(200, Json::object({{"routes", all}})));
  }

  void prune(const http::Request& request, const Json& body, http::Responder responder) const {
    services::Faults faults;
    const bool is_dry_run = services::flag(request, "dry_run");
    services::Pruning pruning(body, request.pass, is_dry_run, &faults);
    if (!faults.empty()) {
      return responder.respond(refusal(faults));
    }
    std::vector<std::string> leaving;
    std::map<std::string, Record> staying;  // allow lists, by their new names
    for (const auto& [name, record] : registry_.all()) {
      if (staying.contains(name) ||
          forbidden_route(request.pass, is_dry_run ? Right::read : Right::change, name) ||
          !pruning.selects("/" + name, record.set)) {
        continue;
      }
      const Json lists = routing::allow_lists_of(record.route, record.definition);
      const std::string app = lists.is_null() ? "" : running_app_behind(request, record.route);
      if (!app.empty() && has_only_allow_lists(record.route)) {
        pruning.report("/" + name, "keep", "it restricts " + app + ", which still runs", true);
        continue;
      }
      if (!app.empty()) {
        routing::Problems none;
        staying[routing::allow_lists_name(name)] = {routing::read_http_route(lists, &none), lists,
                                                    record.set, routing::stored_size_of(lists)};
      }
      pruning.report("/" + name, "delete");
      leaving.push_back(name);
    }
    const auto respond = responding(std::move(responder), answer(200, pruning.answer()));
    if (is_dry_run || leaving.empty()) {
      return respond();
    }
    for (auto& [name, lists] : staying) {
      registry_.put(std::move(lists), [] {});
    }
    for (const std::string& name : leaving) {
      registry_.remove(
          name, name == leaving.back() ? respond : [] {});
    }
  }

 private:
  // One of the request's running_app whose labels would publish what the route restricts, or "".
  std::string running_app_behind(const http::Request& request,
                                 const routing::HttpRoute& route) const {
    for (const std::string& app : services::all_of(request, "running_app")) {
      const names::core::Row* row = registry_.table().find(app);
      if (row != nullptr && request.pass.may(Right::see, "/" + app) &&
          may_share_host(row->app, route)) {
        return app;
      }
    }
    return "";
  }

  void put_allow_lists(const access::Pass& pass, const Record& coming,
                       http::Responder responder) const {
    const Json lists = routing::allow_lists_of(coming.route, coming.definition);
    const Record* stored = registry_.find(coming.route.name);
    if (lists.is_null() || (stored != nullptr &&
                            lists == routing::allow_lists_of(stored->route, stored->definition))) {
      return responder.respond({204, {}, ""});
    }
    auto record = checked(pass, Right::change, lists);
    if (!record) {
      return responder.respond(std::move(record).error());
    }
    record->set = coming.set;
    registry_.put(*std::move(record), responding(std::move(responder), answer(200, lists)));
  }

  // Writes become durable in order, so the route itself has taken over by then.
  void remove_allow_lists(const std::string& route) const {
    const std::string name = routing::allow_lists_name(route);
    if (const Record* lists = registry_.find(name);
        lists != nullptr && name != route && has_only_allow_lists(lists->route)) {
      registry_.remove(name, [] {});
    }
  }

  Result<Record, http::Response> checked(const access::Pass& pass, Right right,
                                         const Json& object) const {
    routing::Problems problems;
    services::Faults faults;
    Record record{routing::read_route_or_issuer(object, &problems), routing::essence_of(object),
                  services::apply_set_of(object, &faults)};
    for (const routing::Problem& problem : problems) {
      faults.push_back({problem.path, problem.text});
    }
    if (auto no =
            faults.empty() ? forbidden_route(pass, right, record.route.name) : refusal(faults)) {
      return *std::move(no);
    }
    // Else anybody could publish another team's app.
    for (const auto& rule : record.route.rules) {
      for (const routing::Backend& backend : rule->backends) {
        if (auto no = services::forbidden(pass, right, "/" + backend.app)) {
          return *std::move(no);
        }
      }
    }
    record.size = routing::stored_size_of(record.definition);
    for (const std::string& why : {registry_.why_no_room(record), conflict_(pass, record.route)}) {
      if (!why.empty()) {
        return refusal(422, why);
      }
    }
    return record;
  }

  Json planned(const Record& record) const {
    const Record* before = registry_.find(record.route.name);
    Json fields = Json::array();
    for (const auto& one :
         services::differences(before == nullptr ? Json::object() : before->definition["spec"],
                               record.definition["spec"])) {
      fields.push(Json::object({{"path", one.path}, {"before", one.before}, {"after", one.after}}));
    }
    return Json::object({{"name", routing::typed_name(record.route.name)},
                         {"kind", "route"},
                         {"action", before == nullptr        ? "create"
                                    : fields.items().empty() ? "none"
                                                             : "update"},
                         {"fields", fields}});
  }

  Registry& registry_;
  const HostConflict conflict_;
};

}  // namespace

void serve_routes(http::Router& router, const operations::FindLeader& leader, Registry& registry,
                  HostConflict conflict) {
  const auto api = std::make_shared<const RouteApi>(registry, std::move(conflict));
  const auto on = [&](const char* method, const char* path, Right right, auto work) {
    router.add(method, path, {right, access::Where::behind},
               operations::leader_route(
                   leader, [api, work](const http::Request& request, http::Responder responder) {
                     http::Response refused;
                     const auto body =
                         request.body.empty() ? Json() : services::body_of(request, &refused);
                     body ? (*api.*work)(request, *body, std::move(responder))
                          : responder.respond(std::move(refused));
                   }));
  };
  on("GET", "/synod/v1/routes", Right::see, &RouteApi::list);
  on("GET", "/synod/v1/routes/{namespace}/{name}", Right::read, &RouteApi::show_or_delete);
  on("DELETE", "/synod/v1/routes/{namespace}/{name}", Right::change, &RouteApi::show_or_delete);
  on("PUT", "/synod/v1/apply/routes", Right::change, &RouteApi::apply);
  on("POST", "/synod/v1/plan/routes", Right::read, &RouteApi::plan);
  on("POST", "/synod/v1/prune/routes", Right::read, &RouteApi::prune);
  router.describe("POST", "/synod/v1/plan/routes", http::read_only);
  router.describe("POST", "/synod/v1/prune/routes", [](const http::Request& request) {
    return http::Action{.changes = !services::flag(request, "dry_run")};
  });
  router.describe("PUT", "/synod/v1/apply/routes", [](const http::Request& request) {
    return http::Action{
        .subject =
            "/" + routing::object_name(json::parse(request.body).value_or({})).substr(0, 512)};
  });
}

}  // namespace synod::routes
