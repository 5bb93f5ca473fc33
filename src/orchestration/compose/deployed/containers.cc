#include "orchestration/compose/deployed/containers.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/compose/draft.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"
#include "platform/base/checksum.h"

namespace synod::compose {
namespace {

constexpr std::string_view layer_prefix = "synod.layer=";

// What 0.6.0 took for a container's identity.
Json whole_definition(const Draft& draft) {
  return Json::array()
      .push(Json(draft.app).set("instances", 0))
      .push(draft.labels)
      .push(draft.container)
      .push(draft.docker)
      .push(draft.parameters);
}

// Without what follows from its number of replicas, from other services, from where it is placed,
// and from the contents of its configs and secrets: Compose replaces no container for these.
Json own_definition(const Draft& draft) {
  constexpr std::string_view derived[] = {"instances", "upgradeStrategy", "dependencies", "files",
                                          "colocate",  "constraints",     "allowFrom"};
  Json app = Json::object();
  for (const auto& [name, value] : draft.app.members()) {
    if (!std::ranges::contains(derived, name)) {
      app.set(name, value);
    }
  }
  const std::vector<std::string> rules =
      texts_of(draft.service["deploy"]["placement"]["constraints"]);
  app.set("constraints", Json::Array(rules.begin(), rules.end()));
  Json parts = Json::array().push(app).push(draft.docker).push(draft.container["volumes"]);
  // Two containers with the same files cannot overlap, so a new config would drop requests.
  const bool overlaps = draft.service["deploy"]["update_config"]["order"].text == "start-first";
  for (const Json& file : draft.app["files"].items()) {
    parts.push(overlaps ? file : file["path"]);
  }
  for (const auto& [name, value] : draft.labels.members()) {
    if (!name.starts_with("discovery.") && name != pin_label && name != first_home_label &&
        name != managers_label && (overlaps || name != secrets_label)) {
      parts.push(name).push(value);
    }
  }
  for (const Json& parameter : draft.parameters.items()) {
    if (parameter["key"].as_string() != "hostname" || !draft.service["hostname"].is_null()) {
      parts.push(parameter);
    }
  }
  for (const Json& port : draft.container["portMappings"].items()) {
    parts.push(port["containerPort"]).push(port["protocol"]).push(port["hostIp"]);
    parts.push(port["hostPort"].as_int() + port["servicePort"].as_int());
  }
  for (const Node& network : draft.service["networks"].children) {
    parts.push(fmt::format("{}:{}", network.key, fmt::join(texts_of(network["aliases"]), ",")));
  }
  for (const Node& link : draft.service["links"].children) {
    parts.push(link.text);
  }
  // The app is the same for `always` and `unless-stopped`.
  return parts.push(draft.service["container_name"].text).push(draft.service["restart"].text);
}

}  // namespace

void add_container_identity(Draft* draft) {
  const Site& site = draft->site;
  const std::string& service = draft->service.key;
  if (const auto renewed = site.renewed.find(service);
      renewed != site.renewed.end() && renewed->second != 0) {
    draft->labels.set(renewed_label, std::to_string(renewed->second));
  }
  const auto created = site.created.find(service);
  if (created == site.created.end() || site.is_stack) {
    return;
  }
  draft->labels.set(created_label, created->second);
  const auto key_of = [&created](const Json& definition) {
    return fmt::format("{}-{:08x}", created->second, crc32c(0, json::to_string(definition)));
  };
  std::string key = key_of(whole_definition(*draft));
  // An unchanged service of 0.6.0 stays exactly as it is.
  if (const auto deployed = site.layers.find(service);
      deployed == site.layers.end() || deployed->second != key) {
    if (const std::string& policy = draft->service["restart"].text;
        policy == "no" || policy == "false") {
      draft->labels.set(once_label, "true");
    }
    key = key_of(own_definition(*draft));
    // For the Docker socket.
    for (const std::string field : {"container_name", "image"}) {
      if (!draft->service[field].text.empty()) {
        draft->labels.set("compose." + field, draft->service[field].text);
      }
    }
  }
  draft->parameter("label", std::string(layer_prefix) + key);
}

void follow_network_owner(Draft* draft) {
  const std::vector<ServiceApp>& before = draft->translation.apps;
  const auto owner = std::ranges::find(before, network_owner_of(draft->project, draft->service).key,
                                       &ServiceApp::service);
  if (owner != before.end() && network_mode_of(draft->project, draft->service) != "host") {
    const Json version = Json(owner->app).set("instances", 0).set("upgradeStrategy", Json());
    draft->labels.set("compose.network",
                      fmt::format("{:08x}", crc32c(0, json::to_string(version))));
  }
}

std::set<std::string> restarted_with(const Project& project,
                                     const std::set<std::string>& services) {
  std::set<std::string> dependents;
  for (const Node& service : project.model["services"].children) {
    if (const Node& owner = network_owner_of(project, service);
        &owner != &service && services.contains(owner.key)) {
      dependents.insert(service.key);
    }
    for (const Node& other : service["depends_on"].children) {
      if (services.contains(other.key) && read_boolean(other["restart"].text).value_or(false)) {
        dependents.insert(service.key);
      }
    }
  }
  return dependents;
}

std::string layer_of(const Json& app) {
  for (const Json& parameter : app["container"]["docker"]["parameters"].items()) {
    if (const auto value = parameter["value"].as_string();
        parameter["key"].as_string() == "label" && value.starts_with(layer_prefix)) {
      return std::string(value.substr(layer_prefix.size()));
    }
  }
  return "";
}

Json stand_in_for(const Json& app, std::int64_t number, const std::optional<Pin>& agent,
                  const std::string& unique) {
  Json copy =
      Json::object({{"id", fmt::format("{}.{}.cp-{}", app["id"].as_string(), number, unique)},
                    {"portDefinitions", Json::array()},
                    {"taskKillGracePeriodSeconds", 0},
                    {"upgradeStrategy", Json::object({{"order", "stop-first"}})},
                    {"restart", Json::object({{"policy", "never"}, {"runToCompletion", false}})}});
  for (const char* field : {"args", "user", "env", "cpus", "mem", "resourceLimits", "constraints",
                            "files", "secrets"}) {
    if (!app[field].is_null()) {
      copy.set(field, app[field]);
    }
  }
  if (agent) {
    copy.set("constraints",
             Json::array().push(Json::array().push(agent->field).push("IS").push(agent->value)));
  }
  Json labels =
      Json::object({{project_label, app["labels"][project_label]},
                    {oneoff_label, "held"},
                    {service_label,
                     fmt::format("{}-run-{}", app["labels"][service_label].as_string(), unique)}});
  if (const Json* renewed = app["labels"].find(renewed_label)) {
    labels.set(renewed_label, *renewed);
  }
  Json::Array parameters = app["container"]["docker"]["parameters"].items();
  std::erase_if(parameters, [](const Json& one) {
    const std::string_view key = one["key"].as_string();
    return key == "tty" || key == "internal" || key == "network" || key == "sysctl";
  });
  parameters.push_back(Json::object({{"key", "hold"}, {"value", "true"}}));
  parameters.push_back(Json::object({{"key", "network"}, {"value", "none"}}));
  const Json docker = Json(app["container"]["docker"]).set("parameters", parameters);
  return copy.set("labels", labels)
      .set("container", Json::object({{"type", "DOCKER"},
                                      {"docker", docker},
                                      {"volumes", app["container"]["volumes"].items()}}));
}

// Their names are like "shop_db.1-r1766738400000.anonymous.data-5f3a1c22".
std::int64_t last_renewal(const std::vector<HeldVolume>& held, const std::string& owner) {
  std::int64_t last = 0;
  for (const HeldVolume& volume : held) {
    const std::string instance = volume.name.substr(0, volume.name.find(".anonymous."));
    if (const std::size_t mark = instance.find("-r", instance.rfind('.'));
        volume.owner == owner && mark != std::string::npos) {
      last = std::max(last, read_integer(instance.substr(mark + 2)).value_or(0));
    }
  }
  return last;
}

}  // namespace synod::compose
