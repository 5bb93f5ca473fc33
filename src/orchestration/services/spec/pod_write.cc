// Writes pods, with the fields that a client of Marathon expects.
#include "orchestration/services/spec/pods.h"

namespace synod::services {
namespace {

using Json = json::Value;

Json accepted_roles_of(const core::App& app) {
  Json roles = core::uses_unreserved(app) ? Json::array().push("*") : Json::array();
  const std::string role = core::reserved_role(app);
  return role.empty() ? roles : roles.push(role);
}

Json scheduling_of(const Json& app, const Json& roles) {
  Json constraints = Json::array();
  for (const Json& said : app["constraints"].items()) {
    Json one = Json::object({{"fieldName", said.items()[0]}, {"operator", said.items()[1]}});
    if (said.items().size() > 2) {
      one.set("value", said.items()[2]);
    }
    constraints.push(std::move(one));
  }
  return Json::object(
      {{"backoff", Json::object({{"backoff", app["backoffSeconds"]},
                                 {"backoffFactor", app["backoffFactor"]},
                                 {"maxLaunchDelay", app["maxLaunchDelaySeconds"]}})},
       {"upgrade", app["upgradeStrategy"]},
       {"placement",
        Json::object({{"constraints", constraints}, {"acceptedResourceRoles", roles}})},
       {"killSelection", app["killSelection"]},
       {"unreachableStrategy", app["unreachableStrategy"]}});
}

}  // namespace

Json pod_to_json(const core::App& app) {
  const Json as_app = app_to_json(app);
  Json json = Json::object({{"id", "/" + app.name}, {"labels", as_app["labels"]}});
  const auto own = json::parse(app.pod);
  for (const auto& [name, value] : own ? own->members() : Json::Object()) {
    json.set(name, value);
  }
  if (!app.role.empty()) {
    json.set("role", app.role);
  }
  Json scaling = Json::object({{"kind", "fixed"}, {"instances", app.instances}});
  if (const Json* most = json["scaling"].find("maxInstances")) {
    scaling.set("maxInstances", *most);
  }
  return json.set("scaling", std::move(scaling))
      .set("scheduling", scheduling_of(as_app, accepted_roles_of(app)));
}

}  // namespace synod::services
