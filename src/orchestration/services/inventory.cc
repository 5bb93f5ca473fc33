#include "orchestration/services/inventory.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "orchestration/conditions/catalog.h"
#include "orchestration/controllers/routes/views.h"
#include "orchestration/services/apply/prune.h"
#include "orchestration/services/core/health.h"
#include "orchestration/services/core/suspensions/suspensions.h"
#include "orchestration/services/metronome/job_problem.h"
#include "platform/base/text/utc.h"

namespace synod::services {
namespace {

using conditions::Object;
using Objects = std::vector<Object>;

void add_condition(Object& object, std::string_view code, std::string cause) {
  object.conditions.push_back(conditions::make(code, std::move(cause), object.name, object.path));
}

Objects app_objects(const Inventory& from) {
  Objects all;
  for (const auto& [name, entry] : from.apps.apps()) {
    if (core::is_shown(entry)) {
      const core::Census census = core::census_of(entry);
      all.push_back({name, access::place_of_app(name), core::to_string(entry.status.health.state),
                     fmt::format("{}/{} ready", census.ready, census.desired), entry.app.labels});
      for (const std::string& other : references_of(from.apps, entry)) {
        all.back().references.push_back("app" + access::place_of_app(other));
      }
    }
  }
  return all;
}

Objects job_objects(const Inventory& from) {
  Objects all;
  for (const auto& [id, record] : from.jobs.jobs()) {
    if (record.removed) {
      continue;
    }
    const WallTime success = record.history.last_success_at;
    Object job{id, access::place_of_job(id), record.runs.empty() ? "Idle" : "Running",
               success == WallTime() ? "no run has succeeded"
                                     : "last success at " + text::utc_seconds(success),
               record.job.labels};
    for (const std::string& other : record.job.dependencies) {
      job.references.push_back("job/" + other);
    }
    if (const json::Value problem = job_problem(record); !problem.is_null()) {
      job.state = problem["state"].as_string();
      const bool is_blocked = job.state == "Blocked";
      add_condition(job, is_blocked ? "JobBlocked" : "JobFailed",
                    fmt::format("the run {} of {} {}", problem["run"].as_string(), id,
                                is_blocked ? "blocks later ones" : "failed"));
    }
    all.push_back(std::move(job));
  }
  return all;
}

Objects route_objects(const Inventory& from) {
  Objects all;
  for (const auto& [name, record] : from.routes.all()) {
    Object route{name, "/" + name, "Active", fmt::to_string(fmt::join(record.route.hosts, ", "))};
    for (const auto& [key, value] : record.definition["metadata"]["labels"].members()) {
      route.labels[key] = value.as_string();
    }
    for (const std::string& app : routes::apps_of(record.route)) {
      route.references.push_back("app/" + app);
    }
    for (const auto& rule : record.route.rules) {
      if (!rule->allowed_clients.empty()) {
        route.labels["restricted"] = "true";
      }
      for (const routing::Backend& backend : rule->backends) {
        const auto* row = from.routes.table().find(backend.app);
        const bool is_missing = row == nullptr ? !from.apps.apps().contains(backend.app)
                                               : !routing::port_index(&row->app, backend.port);
        if (backend.is_used() && is_missing && route.conditions.empty()) {
          route.state = "Degraded";
          add_condition(
              route, "RouteBackendMissing",
              fmt::format("the route {} sends requests to {}, which {}", name, backend.app,
                          row == nullptr ? "does not exist"
                                         : fmt::format("has no service port {}", backend.port)));
        }
      }
    }
    all.push_back(std::move(route));
  }
  return all;
}

Objects certificate_objects(const Inventory& from) {
  Objects all;
  const certificates::View& view = from.certificates.view();
  for (const auto& [host, state] : from.certificates.plan().hosts) {
    Object one{host, "/", state.is_due ? "Ordering" : state.secret.empty() ? "Missing" : "Issued"};
    if (const auto apps = view.routed.find(host);
        apps != view.routed.end() && !apps->second.empty()) {
      one.path += *apps->second.begin();
    }
    if (const auto held = view.certificates.find(state.secret); held != view.certificates.end()) {
      one.summary =
          (state.is_expired ? "expired on " : "expires on ") + text::utc_date(held->second.expires);
    }
    if (state.is_expired) {
      one.state = "Expired";
      add_condition(
          one, "CertificateExpired",
          fmt::format("the certificate of {} {}{}", host, one.summary,
                      state.is_due && !state.problem.empty() ? ": " + state.problem : ""));
    } else if (!state.problem.empty()) {
      add_condition(one, "CertificateProblem", host + ": " + state.problem);
    }
    all.push_back(std::move(one));
  }
  return all;
}

Objects ensemble_objects(const Inventory& from) {
  Objects all;
  for (const auto& [name, kept] : from.ensembles.all()) {
    all.push_back({name, "/" + name, to_string(kept.state), kept.message});
    if (kept.state != ensembles::State::healthy && kept.state != ensembles::State::progressing) {
      add_condition(all.back(), "EnsembleUnhealthy",
                    fmt::format("the ensemble {} is {}", name, to_string(kept.state)));
    }
  }
  return all;
}

Objects project_objects(const Inventory& from) {
  Objects all;
  for (const auto& [key, project] : from.projects.projects()) {
    Object one{key.name, key.group, ""};
    const std::string prefix = key.group.substr(1) + "/";
    std::set<core::HealthState> states;
    const auto& apps = from.apps.apps();
    for (auto app = apps.lower_bound(prefix); app != apps.end() && app->first.starts_with(prefix);
         ++app) {
      const auto label = app->second.app.labels.find("compose.project");
      if (label != app->second.app.labels.end() && label->second == key.name &&
          !app->second.removed) {
        one.references.push_back("app/" + app->first);
        states.insert(app->second.status.health.state);
      }
    }
    states.erase(core::HealthState::stopped);
    const bool runs = states.erase(core::HealthState::healthy) != 0;
    const bool changes = states.erase(core::HealthState::progressing) != 0;
    one.state = !states.empty() ? "Degraded"
                : changes       ? "Progressing"
                : runs          ? "Healthy"
                                : "Stopped";
    one.summary = fmt::format("services: {}", one.references.size());
    all.push_back(std::move(one));
  }
  return all;
}

// Until one of its objects is applied again.
bool is_unresolved(const Inventory& from, const std::string& id) {
  const applies::Record& failed = from.applies.all().at(id).record;
  const std::vector<std::string> listed = paths_of(failed.apply);
  const std::set<std::string> paths(listed.begin(), listed.end());
  return std::ranges::none_of(from.applies.all(), [&](const auto& other) {
    return other.second.record.number > failed.number &&
           std::ranges::any_of(paths_of(other.second.record.apply),
                               [&paths](const std::string& path) { return paths.contains(path); });
  });
}

Objects replica_objects(const Inventory& from) { return replicas::objects_of(from.replicated); }

// Each request for the status asks this, so it skips the volumes of reachable nodes.
void add_waiting_deletions(const volumes::Catalog& catalog, conditions::Conditions* all) {
  for (auto it = catalog.all().begin(); it != catalog.all().end();) {
    const auto& [key, volume] = *it;
    if (catalog.is_reachable(key.node)) {
      it = catalog.all().lower_bound({key.node + '\0', ""});
      continue;
    }
    if (volume.state == volumes::State::deleting) {
      all->push_back(conditions::make(
          "VolumeDeleting",
          fmt::format("the volume {} is not deleted yet, because {} is unreachable", key.name,
                      volume.node.name),
          volume.id, "/"));
    }
    ++it;
  }
}

struct InventoryKind {
  std::string_view name;
  Objects (*list)(const Inventory&);
  bool has_conditions;
  const char* one;  // in words
};

constexpr InventoryKind inventory_kinds[] = {
    {"app", app_objects, false, "an app"},
    {"project", project_objects, false, "a Compose project"},
    {"job", job_objects, true, "a job"},
    {"route", route_objects, true, "an HTTPRoute"},
    {"certificate", certificate_objects, true, "a certificate"},
    {"ensemble", ensemble_objects, true, "an ensemble"},
    {"replica", replica_objects, true, "a replicated volume"},
};

}  // namespace

conditions::Conditions Inventory::conditions() const {
  conditions::Conditions all = replicas::conditions_of(replicated);
  for (const InventoryKind& kind : inventory_kinds) {
    for (Object& object : kind.has_conditions ? kind.list(*this) : Objects()) {
      std::ranges::move(object.conditions, std::back_inserter(all));
    }
  }
  add_waiting_deletions(apps.volumes(), &all);
  for (const auto& [path, why] : ports.unpublished()) {
    if (const std::string app = path.substr(path.empty() ? 0 : 1); apps.apps().contains(app)) {
      all.push_back(
          conditions::make("PortNotPublished", fmt::format("{}: {}", app, why), app, path));
    }
  }
  for (const auto& [path, why] : ports.denials()) {
    const std::string name = path.substr(path.empty() ? 0 : 1);
    all.push_back(conditions::make("CallerRefused", fmt::format("{}: {}", name, why), name, path));
  }
  // Unlike a backup's, this suspension may wait for a node. One that is half done degrades its app.
  for (const auto& [name, entry] : apps.apps()) {
    if (const core::Suspension* one = core::active_suspension(entry);
        one != nullptr && one->reason.starts_with("volume restore") && entry.app.instances != 0) {
      all.push_back(conditions::make(
          "AppUnhealthy", fmt::format("app {} is suspended for the {}", name, one->reason), name,
          "/" + name));
    }
  }
  for (const operations::Summary& one : applies.summaries()) {
    if (one.state == operations::Summary::State::failed && is_unresolved(*this, one.id)) {
      all.push_back(conditions::make(
          "ApplyFailed",
          fmt::format("the apply of {} failed with {}: {}", one.target, one.step, one.failure),
          one.id, one.path));
    }
  }
  return all;
}

std::map<std::string, std::string> Inventory::referrers_of_apps() const {
  constexpr std::string_view of_app = "app/";
  std::map<std::string, std::string> referrers;
  for (const InventoryKind& kind : inventory_kinds) {
    for (const Object& object : kind.name == "app" ? Objects() : kind.list(*this)) {
      for (const std::string& reference : object.references) {
        if (reference.starts_with(of_app)) {
          referrers.emplace(reference.substr(of_app.size()), kind.one);
        }
      }
    }
  }
  return referrers;
}

void Inventory::serve(http::Router& router, const operations::FindLeader& leader) const {
  const auto list = [this](const http::Request& request, http::Responder to) {
    const auto* const kind =
        std::ranges::find(inventory_kinds, request.params.at("kind"), &InventoryKind::name);
    if (kind == std::end(inventory_kinds)) {
      return to.respond(http::error_response(404, "the app scheduler has no such kind"));
    }
    const auto name = request.query.find("name");
    json::Value rows = json::Value::array();
    for (const Object& object : kind->list(*this)) {
      if (name == request.query.end() || name->second == object.name) {
        rows.push(to_json(object));
      }
    }
    to.respond(http::json_response(
        200, json::to_string(json::Value::object({{"objects", std::move(rows)}}))));
  };
  router.add("GET", "/synod/v1/objects/{kind}", {access::Right::read, access::Where::root},
             operations::leader_route(leader, list));
}

}  // namespace synod::services
