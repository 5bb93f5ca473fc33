#include "orchestration/controllers/projects/core/planning_json.h"

#include <algorithm>

#include "orchestration/compose/service.h"
#include "orchestration/compose/translate.h"
#include "platform/base/text/data_paths.h"

namespace synod::projects {
namespace {

using compose::Node;
using Json = json::Value;

Json json_of_node(const Node& node) {
  Json json = node.is_scalar() ? Json(node.text) : node.is_map() ? Json::object() : Json();
  for (const Node& child : node.children) {
    if (node.is_map()) {
      json.append_member(child.key, json_of_node(child));
    } else {
      json.push(json_of_node(child));
    }
  }
  return json;
}

Json members_of(const Node& node, std::initializer_list<const char*> keys) {
  Json json = Json::object();
  for (const char* key : keys) {
    if (!node[key].is_null()) {
      json.set(key, json_of_node(node[key]));
    }
  }
  return json;
}

Node node_of_json(const Json& json) {
  Node node;
  node.kind = json.is_object()   ? Node::Kind::map
              : json.is_array()  ? Node::Kind::list
              : json.is_string() ? Node::Kind::scalar
                                 : Node::Kind::null;
  node.text = json.as_string();
  node.where = json["where"].as_string();
  for (const Json& item : json.items()) {
    node.children.push_back(node_of_json(item));
  }
  for (const auto& [key, value] : json.members()) {
    node.children.emplace_back(node_of_json(value)).key = key;
  }
  return node;
}

Json placement_keys_of(const Node& service) {
  Json json =
      members_of(service, {"image", "scale", "network_mode", "networks", "ports", "volumes"});
  json.set("build", service["build"].is_map() ? Json::object() : Json());
  json.set("labels",
           members_of(service["labels"], {compose::oneoff_label, text::shared_paths_label}));
  return json.set("deploy", members_of(service["deploy"], {"mode", "replicas", "placement"})
                                .set("labels", members_of(service["deploy"]["labels"],
                                                          {text::shared_paths_label})));
}

Status check_model(const Node& services, bool is_bounded) {
  constexpr std::size_t services_max = 200;
  constexpr std::size_t mounts_max = 1000;
  std::size_t mounts = 0;
  for (const Node& service : services.children) {
    mounts += service["volumes"].children.size() +
              service["deploy"]["placement"]["constraints"].children.size();
    if (!service["volumes_from"].children.empty()) {  // from a client of 0.8.0
      return Error{ErrorCode::invalid_argument, "volumes_from is not supported"};
    }
  }
  if (is_bounded && (services.children.size() > services_max || mounts > mounts_max)) {
    return Error{ErrorCode::too_large,
                 "the project has more than 200 services, or more than 1,000 mounts and "
                 "constraints"};
  }
  constexpr std::string_view prefix = "service:";
  for (const Node& service : services.children) {
    std::size_t steps = 0;
    for (const Node* mode = &service["network_mode"]; mode->text.starts_with(prefix);
         mode = &services[mode->text.substr(prefix.size())]["network_mode"]) {
      if (++steps > services.children.size()) {
        return Error{ErrorCode::invalid_argument, "services share their networks in a cycle"};
      }
    }
  }
  return {};
}

template <typename Map, typename Convert>
Json object_from(const Map& map, Convert convert) {
  Json json = Json::object();
  for (const auto& [name, value] : map) {
    json.append_member(name, convert(value));
  }
  return json;
}

template <typename Convert>
auto map_from(const Json& json, Convert convert) {
  std::map<std::string, decltype(convert(json))> map;
  for (const auto& [name, value] : json.members()) {
    map[name] = convert(value);
  }
  return map;
}

}  // namespace

Json to_json(const PlanRequest& request) {
  const compose::Project& file = request.file;
  Json services = Json::object();
  Json volumes = Json::object();
  Json networks = Json::object();
  for (const Node& service : file.model["services"].children) {
    services.append_member(service.key, placement_keys_of(service));
  }
  for (const Node& volume : file.model["volumes"].children) {
    Json options = members_of(volume["driver_opts"], {"type", "device"});
    options.set("o", volume["driver_opts"]["o"].text == "bind" ? Json("bind") : Json());
    volumes.append_member(
        volume.key, members_of(volume, {"name", "external", "driver"})
                        .set("driver_opts", options)
                        .set("labels", members_of(volume["labels"], {compose::disposable_label}))
                        .set("where", volume.where));
  }
  for (const Node& network : file.model["networks"].children) {
    networks.append_member(network.key, members_of(network, {"name", "driver"}));
  }
  return Json::object(
      {{"group", request.group},
       {"name", file.name},
       {"directory", file.directory},
       {"model",
        Json::object({{"services", services}, {"volumes", volumes}, {"networks", networks}})},
       {"prefixed_volumes", list_of(file.prefixed_volumes)},
       {"portable", file.is_portable},
       {"stack", request.is_stack},
       {"spread", request.spreads},
       {"leave_data", request.leaves_data},
       {"addresses", list_of(request.addresses)}});
}

Result<PlanRequest> plan_request_from(const Json& json, bool is_bounded) {
  PlanRequest request{std::string(json["group"].as_string()),
                      {},
                      json["stack"].as_bool(),
                      json["spread"].as_bool(),
                      json["leave_data"].as_bool(),
                      names_in(json["addresses"])};
  compose::Project& file = request.file;
  file.name = json["name"].as_string();
  file.directory = json["directory"].as_string();
  file.model = node_of_json(json["model"]);
  file.prefixed_volumes = names_in(json["prefixed_volumes"]);
  file.is_portable = json["portable"].as_bool();
  if (file.name.empty() || !request.group.starts_with('/') || !file.directory.starts_with('/') ||
      !file.model.is_map()) {
    return Error{ErrorCode::invalid_argument,
                 "a project needs a name, a group, a directory and a model"};
  }
  SYNOD_TRY(check_model(file.model["services"], is_bounded));
  return request;
}

Json to_json(const Result<Plan>& plan) {
  if (!plan) {
    return Json::object(
        {{"error", to_string(plan.error().code)}, {"message", plan.error().message}});
  }
  const auto plain = [](const auto& value) { return Json(value); };
  const auto pin = [](const compose::Pin& one) {
    return Json::object({{"field", one.field}, {"value", one.value}});
  };
  const auto agent = [&pin](const compose::Agent& one) -> Json {
    return pin(one.pin).set("agent", one.id_and_name);
  };
  const compose::Placement& placed = plan->placement;
  return Json::object({{"spans", placed.spans},
                       {"pins", object_from(placed.pins, pin)},
                       {"colocated", list_of(placed.colocated)},
                       {"first_homes", object_from(placed.first_homes, agent)},
                       {"moves", object_from(placed.moves, agent)},
                       {"explanation", placed.explanation},
                       {"left_behind", object_from(placed.left_behind, plain)},
                       {"managers", object_from(placed.managers, plain)},
                       {"volume_names", object_from(plan->volume_names, plain)},
                       {"former_volumes", object_from(plan->former_volumes, plain)},
                       {"obstacles", object_from(plan->obstacles, plain)},
                       {"renewed", object_from(plan->renewed, plain)},
                       {"active_agents", list_of(plan->active_agents)},
                       {"warnings", Json::Array(plan->warnings.begin(), plan->warnings.end())}});
}

Result<Plan> plan_from(const Json& json) {
  const auto text = [](const Json& value) { return std::string(value.as_string()); };
  if (const std::string code = text(json["error"]); !code.empty()) {
    return Error{code == to_string(ErrorCode::busy)        ? ErrorCode::busy
                 : code == to_string(ErrorCode::not_found) ? ErrorCode::not_found
                                                           : ErrorCode::invalid_argument,
                 text(json["message"])};
  }
  const auto pin = [&text](const Json& one) {
    return compose::Pin{text(one["field"]), text(one["value"])};
  };
  const auto agent = [&](const Json& one) {
    return compose::Agent{.pin = pin(one), .machine = "", .id_and_name = text(one["agent"])};
  };
  Plan plan{{json["spans"].as_bool(), map_from(json["pins"], pin), names_in(json["colocated"]),
             map_from(json["first_homes"], agent), map_from(json["moves"], agent),
             text(json["explanation"]), map_from(json["left_behind"], text),
             map_from(json["managers"], text)},
            map_from(json["volume_names"], text),
            map_from(json["former_volumes"], text),
            map_from(json["obstacles"], text),
            map_from(json["renewed"], [](const Json& one) { return one.as_int(); }),
            names_in(json["active_agents"]),
            {}};
  std::ranges::transform(json["warnings"].items(), std::back_inserter(plan.warnings), text);
  return plan;
}

}  // namespace synod::projects
