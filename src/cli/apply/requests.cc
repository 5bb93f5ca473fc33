#include "cli/apply/requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cli/apps/change.h"
#include "cli/apps/ensembles.h"
#include "cli/apps/validate.h"
#include "cli/client/named.h"
#include "network/routing/issuer.h"
#include "orchestration/services/apply/prune.h"
#include "server/calls/services_client.h"
#include "server/config/escaped_output.h"
#include "server/config/typed.h"

namespace synod::cli {
namespace {

using Json = json::Value;

// `specs`: what `body` lists.
Result<Json> post_to_scheduler(Session& session, const Target& target, const std::string& path,
                               const Json& body, const std::vector<Spec>& specs = {}) {
  http::Request request;
  request.method = "POST";
  request.target = path;
  request.headers.set("content-type", "application/json");
  request.body = json::to_string(body);
  SYNOD_TRY_ASSIGN(const http::Response response,
                   call_services(session, target, std::move(request)));
  auto answer =
      json::parse(response.body, {.size_bytes_max = response.body.size(), .values_max = SIZE_MAX});
  if (response.status == 200) {
    return answer;
  }
  const std::uint64_t index = std::move(answer).value_or({})["index"].as_unsigned(UINT64_MAX);
  return Error{code_of_rejection(response), index < specs.size()
                                                ? rejection_of_app(response, specs[index])
                                                : rejection_of_list(response, specs)};
}

Result<Json> plan_list(Session& session, const Target& target, const std::string& path,
                       const std::vector<Spec>& specs) {
  Json list = Json::array();
  for (const Spec& spec : specs) {
    list.push(spec.json);
  }
  return specs.empty() ? Json::object({{"steps", Json::array()}})
                       : post_to_scheduler(session, target, path, list, specs);
}

Result<Json> plan_routes(Session& session, const Target& target, const std::string& suffix,
                         const std::vector<Spec>& routes, const std::vector<Spec>& apps) {
  Json list = Json::array();
  Json names = Json::array();
  for (const Spec& route : routes) {
    list.push(route.json);
  }
  for (const Spec& app : apps) {
    names.push(app.name());
  }
  return routes.empty()
             ? Json()
             : post_to_scheduler(session, target, "/synod/v1/plan/routes" + suffix,
                                 Json::object({{"routes", list}, {"apps", names}}), routes);
}

std::string object_path(const Spec& spec) {
  return spec.is_job ? access::place_of_job(job_id_of(spec.name())) : "/" + spec.name();
}

Json prune_body(const std::string& kind, const std::vector<Spec>& specs, bool has_named_set,
                const Json* announced) {
  Json keep = Json::array();
  std::set<std::string> namespaces;
  for (const Spec& spec : specs) {
    namespaces.insert(services::top_namespace_of(object_path(spec)));
    if (spec.is_job == (kind == "job") && spec.is_route == (kind == "route")) {
      keep.push(object_path(spec));
    }
  }
  Json body = Json::object({{"keep", std::move(keep)}});
  if (!has_named_set) {  // two projects may be checked out at the same path, one after the other
    body.set("namespaces", Json::Array(namespaces.begin(), namespaces.end()));
  }
  if (announced != nullptr) {
    Json only = Json::array();
    for (const Json& one : announced->items()) {
      if (one["kind"].as_string() == kind) {
        only.push(one["id"]);
      }
    }
    body.set("only", std::move(only));
  }
  return body;
}

}  // namespace

Result<Json> plan_specs(Session& session, const Target& target, const std::vector<Spec>& specs,
                        const std::string& query) {
  Json all = Json::array();
  std::vector<Spec> apps;
  std::vector<Spec> jobs;
  std::vector<Spec> routes;
  for (const Spec& spec : specs) {
    if (kind_of(spec) == services::SpecKind::ensemble) {
      SYNOD_TRY_ASSIGN(Json ensemble, plan_ensemble(session, target, spec));
      all.push(std::move(ensemble));
    } else {
      (spec.is_job ? jobs : spec.is_route ? routes : apps).push_back(spec);
    }
  }
  const std::string suffix = query.empty() ? "" : "?" + query;
  SYNOD_TRY_ASSIGN(Json of_apps, plan_list(session, target, "/synod/v1/plan/apps" + suffix, apps));
  SYNOD_TRY_ASSIGN(const Json of_jobs,
                   plan_list(session, target, "/synod/v1/plan/jobs" + suffix, jobs));
  SYNOD_TRY_ASSIGN(const Json of_routes, plan_routes(session, target, suffix, routes, apps));
  for (const Json* list : {&of_apps["apps"], &of_jobs["jobs"], &of_routes["routes"]}) {
    for (const Json& one : list->items()) {
      if (one["guessed"].as_bool()) {
        stdio::println(stderr,
                       " warning: {}: its file has neither cpus nor mem any more, so it counts as "
                       "partial and removes no field. Say which it is with --partial or --complete",
                       one["name"].as_string());
      }
      all.push(one);
    }
  }
  return of_apps.set("apps", std::move(all));
}

Result<Json> prune_set(Session& session, const Target& target, const SetFlags& set,
                       const std::vector<Spec>& specs, const Json* announced) {
  Json all = Json::array();
  for (const std::string kind : {"route", "job", "app"}) {
    Json body = prune_body(kind, specs, !set.name.empty(), announced);
    body.set(services::apply_set_field, set.set_of(session, specs));
    const std::string path =
        fmt::format("/synod/v1/prune/{}s{}", kind, announced == nullptr ? "?dry_run=true" : "");
    SYNOD_TRY_ASSIGN(const Json answer, post_to_scheduler(session, target, path, body));
    for (Json one : answer["pruned"].items()) {
      all.push(one.set("kind", kind));
    }
  }
  return all;
}

std::string prune_lines(const Json& pruned, bool is_done) {
  std::string lines;
  for (const Json& one : pruned.items()) {
    const bool is_job = one["kind"].as_string() == "job";
    const std::string id(one["id"].as_string());
    const std::string name = is_job ? job_id_of(id)
                             : one["kind"].as_string() == "route"
                                 ? routing::typed_name(plain_name(id))
                                 : plain_name(id);
    const std::string_view action = one["action"].as_string();
    lines += fmt::format(" {}: the {} has left the directory, ", name, one["kind"].as_string());
    if (action == "delete") {
      lines += is_done ? "and was deleted\n" : "and will be deleted\n";
      continue;
    }
    const char* fate = one["in_use"].as_bool() && !is_done
                           ? "and will be pruned unless it is still in use then"
                       : action == "keep" ? "but is kept"
                       : is_done          ? "and was stopped, not deleted"
                                          : "and will be stopped, not deleted";
    lines += fmt::format("{}: {}; to delete it: {}\n", fate, one["why"].as_string(),
                         as_typed((is_job ? "synod job rm " : "synod delete ") + name));
  }
  return lines;
}

}  // namespace synod::cli
