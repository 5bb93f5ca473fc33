#include "orchestration/controllers/upgrade/record.h"

#include <algorithm>
#include <array>

namespace synod::upgrade {
namespace {

constexpr std::array step_names = {"backup", "distribute", "install", "done", "halted"};
constexpr std::array state_names = {"pending",   "staged",  "installing", "upgraded",
                                    "opted_out", "skipped", "failed"};

template <typename Enum, typename Names>
std::optional<Enum> named(const Names& names, std::string_view name) {
  const auto found = std::ranges::find(names, name);
  return found == names.end() ? std::nullopt
                              : std::optional(static_cast<Enum>(found - names.begin()));
}

}  // namespace

const char* name_of(Step step) { return step_names.at(static_cast<std::size_t>(step)); }
const char* name_of(NodeState state) { return state_names.at(static_cast<std::size_t>(state)); }

std::optional<NodeState> node_state_named(std::string_view name) {
  return named<NodeState>(state_names, name);
}

json::Value to_json(const Upgrade& upgrade) {
  json::Value nodes = json::Value::array();
  for (const auto& [host, node] : upgrade.nodes) {
    nodes.push(json::Value::object({{"host", host},
                                    {"name", node.name},
                                    {"state", name_of(node.state)},
                                    {"note", node.note},
                                    {"backup_at_ms", node.backup_at.millis}}));
  }
  json::Value apps = json::Value::array();
  for (const std::string& app : upgrade.unhealthy_apps) {
    apps.push(app);
  }
  const auto& known = upgrade.known_conditions;
  return json::Value::object(
      {{"format", 1},
       {"id", upgrade.id},
       {"file", upgrade.file},
       {"sha256", upgrade.sha256},
       {"size", upgrade.size},
       {"batch", upgrade.batch},
       {"by", upgrade.by},
       {"step", name_of(upgrade.step)},
       {"failure", upgrade.failure},
       {"unhealthy_apps", apps},
       {"known_conditions",
        known ? json::Value::Array(known->begin(), known->end()) : json::Value()},
       {"rollback", upgrade.is_rollback},
       {"canary", upgrade.is_canary},
       {"dismissed", upgrade.is_dismissed},
       {"nodes", nodes}});
}

Result<Upgrade> decode_upgrade(std::string_view text) {
  SYNOD_TRY_ASSIGN(const json::Value stored, json::parse(text));
  if (stored["format"].as_int() != 1) {
    return Error{ErrorCode::unsupported, "a later release has written the record of the upgrade"};
  }
  Upgrade upgrade;
  upgrade.id = stored["id"].as_string();
  upgrade.file = stored["file"].as_string();
  upgrade.sha256 = stored["sha256"].as_string();
  upgrade.size = stored["size"].as_int();
  upgrade.batch = stored["batch"].as_int();
  upgrade.by = stored["by"].as_string();
  upgrade.step = named<Step>(step_names, stored["step"].as_string()).value_or(Step::halted);
  upgrade.failure = stored["failure"].as_string();
  for (const json::Value& app : stored["unhealthy_apps"].items()) {
    upgrade.unhealthy_apps.emplace(app.as_string());
  }
  if (stored["known_conditions"].is_array()) {
    auto& known = upgrade.known_conditions.emplace();
    for (const json::Value& key : stored["known_conditions"].items()) {
      known.emplace(key.as_string());
    }
  }
  upgrade.is_rollback = stored["rollback"].as_bool();
  upgrade.is_canary = stored["canary"].as_bool();
  upgrade.is_dismissed = stored["dismissed"].as_bool();
  for (const json::Value& node : stored["nodes"].items()) {
    upgrade.nodes[std::string(node["host"].as_string())] = {
        std::string(node["name"].as_string()),
        node_state_named(node["state"].as_string()).value_or(NodeState::skipped),
        std::string(node["note"].as_string()), WallTime{node["backup_at_ms"].as_int()}};
  }
  return upgrade;
}

}  // namespace synod::upgrade
