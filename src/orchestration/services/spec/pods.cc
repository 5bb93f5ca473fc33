#include "orchestration/services/spec/pods.h"

#include <algorithm>
#include <set>

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/image_volumes.h"
#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/app_ports.h"
#include "orchestration/services/spec/app_secrets.h"
#include "orchestration/services/spec/field_types.h"
#include "orchestration/services/spec/pod_parts.h"
#include "orchestration/services/spec/storage/claims.h"
#include "orchestration/services/spec/volumes.h"
#include "orchestration/translate/amounts.h"

namespace synod::services {
namespace {

using Json = json::Value;

std::string at(std::size_t container) { return "/containers(" + std::to_string(container) + ")"; }

core::App app_from(const Json& json, PodFrom from, Faults* faults) {
  return from == PodFrom::user ? changed_by(new_app(), json, "", faults)
                               : restored_from(new_app(), json, faults);
}

bool read_networks(const Json& networks, Faults* faults) {
  const auto& all = networks.items();
  if (all.empty()) {
    return false;
  }
  if (all.size() > 1) {
    faults->push_back({"/networks", "more than one network is not supported"});
  }
  check_network(all.front(), faults);
  return network_mode(all.front()) != "host";
}

std::vector<core::Volume> read_pod_volumes(const Json& volumes, Faults* faults) {
  std::vector<core::Volume> all;
  for (std::size_t i = 0; i < volumes.items().size(); ++i) {
    const Json& volume = volumes.items()[i];
    if (const Json* persistent = volume.find("persistent")) {
      const Json as_in_app =
          Json::object({{"containerPath", pod_volume_path(volume)}, {"persistent", *persistent}});
      all.push_back(volume_from(as_in_app, "/volumes(" + std::to_string(i) + ")", faults));
    }
  }
  return all;
}

void read_own(const Json& resources, Pod* pod, Faults* faults) {
  for (const auto& [name, value] : resources.members()) {
    std::int64_t* target = name == "cpus"   ? &pod->cpus_milli
                           : name == "mem"  ? &pod->mem_milli
                           : name == "disk" ? &pod->disk_milli
                                            : nullptr;
    const auto milli = translate::milli_from_double(value.as_double(-1));
    if (target != nullptr && milli && *milli > 0) {
      *target = *milli;
    } else if (target != nullptr || !says_nothing(value)) {
      faults->push_back({"/executorResources/" + name,
                         target == nullptr ? "is not supported" : "must be more than 0"});
    }
  }
}

// `first`: how many ports the containers before it have.
PodContainer read_container(const PodParts& parts, const Json& json, std::size_t first,
                            PodFrom from, Faults* faults) {
  PodContainer made;
  made.name = std::string(json["name"].as_string());
  const Json app = container_as_app(parts, json, &made, faults);
  if (!faults->empty()) {
    return made;
  }
  made.app = app_from(app, from, faults);
  std::size_t port = 0;
  for (PodEndpoint& endpoint : made.endpoints) {
    if (endpoint.place) {
      made.app.ports[port].inside = endpoint.inside;
      made.app.ports[port].outside = endpoint.outside;
      *endpoint.place = first + port++;
    }
  }
  if (from == PodFrom::user && faults->empty()) {
    check_app(made.app, faults);
  }
  return made;
}

Pod read_pod(const Json& json, PodFrom from, Faults* faults) {
  Pod pod;
  const Json& containers = json["containers"];
  if (containers.items().empty()) {
    faults->push_back({"/containers", "error.minLength", true});
  }
  pod.has_network = read_networks(json["networks"], faults);
  read_own(json["executorResources"], &pod, faults);
  pod.volumes = read_pod_volumes(json["volumes"], faults);
  const PodParts parts{json, pod.has_network};
  std::set<std::string> names;
  std::set<std::string> endpoints;
  std::size_t ports = 0;
  for (std::size_t i = 0; i < containers.items().size(); ++i) {
    Faults own;
    PodContainer container = read_container(parts, containers.items()[i], ports, from, &own);
    if (!names.insert(container.name).second) {
      own.push_back({"/name", "is already used by another container"});
    }
    for (const PodEndpoint& endpoint : container.endpoints) {
      ports += endpoint.place ? 1 : 0;
      if (!endpoints.insert(endpoint.name).second) {
        own.push_back({"/endpoints", "two endpoints of the pod are named " + endpoint.name});
      }
    }
    for (Fault& fault : own) {
      fault.path = at(i) + (fault.path == "/" ? "" : fault.path);
      faults->push_back(std::move(fault));
    }
    pod.containers.push_back(std::move(container));
  }
  return pod;
}

// What it needs altogether, and what else of the containers matters to the core.
void sum_up(const Pod& pod, core::App* app) {
  app->cpus_milli = pod.cpus_milli;
  app->mem_milli = pod.mem_milli;
  app->disk_milli = pod.disk_milli;
  app->ports.clear();
  app->kill_grace = Duration();
  app->volumes = pod.volumes;
  app->claims.clear();
  // By the place of a port: what it is and where it leads. Of the agent they are ports like those
  // that lead into a container.
  app->bridged = true;
  AppSecrets secrets;
  for (const PodContainer& container : pod.containers) {
    const core::App& one = container.app;
    app->cpus_milli += one.cpus_milli;
    app->mem_milli += one.mem_milli;
    app->disk_milli += one.disk_milli;
    app->ports.append_range(one.ports);
    app->kill_grace = std::max(app->kill_grace, one.kill_grace);
    for (const volumes::Claim& claim : claims_of(with_storage_of(*app, one))) {
      const auto same = std::ranges::find(app->claims, claim.name, &volumes::Claim::name);
      if (same == app->claims.end()) {
        app->claims.push_back(claim);
      } else if (claim.writes && same->kind != volumes::Kind::directory) {
        *same = claim;
      } else {
        same->writes |= claim.writes;
      }
    }
    app->health_checks += one.health_checks;
    AppSecrets own = secrets_of(one);
    secrets.sources.merge(own.sources);
    for (const auto& [name, secret] : own.variables) {
      secrets.variables[container.name + "." + name] = secret;
    }
    secrets.files.append_range(own.files);
  }
  app->keeps = core::declared_keeps(*app);
  app->secrets = text_of(secrets);
  app->lingers = lingers_of(*app).value_or(Duration());
}

Json parsed(const std::string& text) {
  auto json = json::parse(text);
  return json ? std::move(*json) : Json();
}

}  // namespace

core::App with_storage_of(const core::App& pod, core::App container) {
  for (const auto& label : pod.labels) {
    if (label.first.starts_with("storage.") || label.first.starts_with("limits.")) {
      container.labels.insert(label);
    }
  }
  return container;
}

Pod pod_of(const core::App& app) {
  Faults ignored;  // it was accepted once
  return read_pod(parsed(app.pod), PodFrom::record, &ignored);
}

std::vector<std::string> containers_in(const core::App& app) {
  std::vector<std::string> names;
  const Json pod = parsed(app.pod);
  for (const Json& container : pod["containers"].items()) {
    names.emplace_back(container["name"].as_string());
  }
  return names;
}

core::App pod_from_json(const Json& json, PodFrom from, Faults* faults) {
  if (!json.is_object()) {
    faults->push_back({"/", "error.expected.jsobject", true});
    return {};
  }
  core::App app = app_from(pod_as_app(json, faults), from, faults);
  app.command.clear();  // only containers have any
  const Pod pod = read_pod(json, from, faults);
  sum_up(pod, &app);
  // A pod always shows the roles that it uses, and `*` alone is the same as none.
  const std::string role = core::reserved_role(app);
  if (core::uses_unreserved(app)) {
    app.accepted_roles = {"*", role};
    app.accepted_roles.resize(!role.empty()                                              ? 2
                              : app.role.empty() || app.name.starts_with(app.role + "/") ? 0
                                                                                         : 1);
  }
  if (from == PodFrom::user && faults->empty()) {
    check_pod_types(json, faults);
  }
  // Of a wrong one not all containers were read.
  app.pod = faults->empty() ? json::to_string(pod_in_full(json, pod)) : "-";
  // What records keep beside: numbers by which balancers know its ports.
  const auto& numbers = json["servicePorts"].items();
  for (std::size_t i = 0; i < std::min(numbers.size(), app.ports.size()); ++i) {
    app.ports[i].number = static_cast<std::uint32_t>(numbers[i].as_int());
  }
  if (from == PodFrom::user && faults->empty()) {
    check_app(app, faults);
  }
  return app;
}

core::App changed_pod(core::App app, const Json& json, Faults* faults) {
  for (const auto& [name, value] : json.members()) {
    const bool is_same = name == "id" && core::absolute_name(value.as_string(),
                                                             core::group_of(app.name)) == app.name;
    if (name == "instances" && value.as_int(-1) >= 0 && value.as_int() <= UINT32_MAX) {
      app.instances = static_cast<std::uint32_t>(value.as_int());
      if (app.instances > parsed(app.pod)["scaling"]["maxInstances"].as_int(INT64_MAX)) {
        faults->push_back({"/instances", "must not be above the pod's maxInstances"});
      }
    } else if (!is_same && !says_nothing(value) && !is_told_only(name)) {
      faults->push_back({"/" + name, "belongs to a pod: change it through /v2/pods"});
    }
  }
  return app;
}

}  // namespace synod::services
