#include "orchestration/services/records/intent_json.h"

#include <algorithm>

#include "orchestration/services/records/record_json.h"

namespace synod::services {
namespace {

using Json = json::Value;

template <typename Names>
Json names_to_json(const Names& names) {
  Json array = Json::array();
  for (const std::string& name : names) {
    array.push(name);
  }
  return array;
}

template <typename Names>
Names names_in(const Json& array) {
  Names names;
  for (const Json& name : array.items()) {
    names.insert(names.end(), std::string(name.as_string()));
  }
  return names;
}

}  // namespace

std::size_t intent_parts(const core::Deploy& change) {
  return (change.apps.size() + apps_per_intent_part - 1) / apps_per_intent_part;
}

std::string intent_part_to_json(const core::Deploy& change, std::size_t part) {
  Json apps = Json::array();
  const std::size_t first = part * apps_per_intent_part;
  const std::size_t end = std::min(first + apps_per_intent_part, change.apps.size());
  for (std::size_t i = first; i < end; ++i) {
    const core::App& app = change.apps[i];
    Json one = Json::object({{"app", stored_app(app)}});
    if (!app.keeps_all_output) {
      one.set("output_moved", true);
    }
    write_upgrade_beside(app, "", &one);
    apps.push(std::move(one));
  }
  return json::to_string(Json::object({{"format", 1}, {"apps", apps}}));
}

Result<std::vector<core::App>> intent_part_from_json(const std::string& text) {
  SYNOD_TRY_ASSIGN(const Json json, json::parse(text));
  if (json["format"].as_int() != 1) {
    return Error{ErrorCode::unsupported, "a change of another format"};
  }
  std::vector<core::App> apps;
  for (const Json& one : json["apps"].items()) {
    SYNOD_TRY_ASSIGN(core::App app, app_from_stored(one["app"]));
    app.keeps_all_output = !one["output_moved"].as_bool();
    read_upgrade_beside(one, "", &app);
    apps.push_back(std::move(app));
  }
  return apps;
}

std::string intent_to_json(const core::Intent& intent) {
  const core::Deploy& change = *intent.change;
  Json groups = Json::object();
  for (const auto& [name, dependencies] : change.groups) {
    groups.append_member(name, dependencies ? names_to_json(*dependencies) : Json());
  }
  core::Plan plan;
  plan.steps = intent.steps;
  return json::to_string(
      Json::object({{"format", 1},
                    {"id", change.id},
                    {"at", change.at_ms},
                    {"by", change.by},
                    {"passing", change.passing},
                    {"removed", names_to_json(change.removed)},
                    {"restarted", names_to_json(change.restarted)},
                    {"chosen", names_to_json(change.chosen)},
                    {"groups", groups},
                    {"steps", steps_to_json(plan)},
                    {"parts", static_cast<std::uint64_t>(intent_parts(change))}}));
}

Result<StoredIntent> intent_from_json(const std::string& text) {
  using Names = std::vector<std::string>;
  SYNOD_TRY_ASSIGN(const Json json, json::parse(text));
  if (json["format"].as_int() != 1) {
    return Error{ErrorCode::unsupported, "a change of another format"};
  }
  StoredIntent intent;
  core::Deploy& change = intent.change;
  change.id = std::string(json["id"].as_string());
  change.at_ms = json["at"].as_int();
  change.by = std::string(json["by"].as_string());
  change.passing = json["passing"].as_bool();
  change.force = true;
  change.removed = names_in<Names>(json["removed"]);
  change.restarted = names_in<Names>(json["restarted"]);
  change.chosen = names_in<std::set<std::string>>(json["chosen"]);
  for (const auto& [name, dependencies] : json["groups"].members()) {
    auto& known = change.groups[name];
    if (dependencies.is_array()) {
      known = names_in<Names>(dependencies);
    }
  }
  intent.steps = steps_from_json(json["steps"]);
  intent.parts = static_cast<std::size_t>(json["parts"].as_int());
  return intent;
}

}  // namespace synod::services
