#include "orchestration/controllers/nodes/stored_nodes.h"

#include <algorithm>
#include <array>

#include "platform/json/value.h"

namespace synod::nodes {
namespace {

constexpr std::array<const char*, 6> step_names = {"cordon",         "move_apps",    "stop_tasks",
                                                   "leave_ensemble", "stop_servers", "forget"};
constexpr std::array<const char*, 3> preference_names = {"promoted", "automatic", "demoted"};

json::Value encode_node(const Node& node) {
  json::Value json = json::Value::object({{"number", node.number},
                                          {"listed", node.is_listed},
                                          {"demoted_at", node.demoted_at.millis}});
  if (node.preference != Preference::automatic) {
    json.set("preference", name_of(node.preference));
  }
  if (node.is_vacated) {
    json.set("vacated", true);
  }
  if (node.has_failed) {
    json.set("failed", true);
  }
  return json;
}

json::Value encode_operation(const Operation& one) {
  json::Value json = json::Value::object(
      {{"agent", one.agent},
       {"name", one.name},
       {"host", one.host},
       {"certificate", one.certificate},
       {"removes", one.removes},
       {"now", one.now},
       {"grace_ms", one.grace ? json::Value(one.grace->millis()) : json::Value()},
       {"step", name_of(one.step)}});
  // Absent unless they are set.
  const auto add = [&json](const char* name, const auto& value) {
    if (value != std::remove_cvref_t<decltype(value)>()) {
      json.set(name, value);
    }
  };
  add("keeps_data", one.keeps_data);
  add("force", one.force);
  add("deadline", one.deadline.millis);
  add("runs_until", one.runs_until.millis);
  add("by", one.by);
  return json;
}

Result<Operation> decode_operation(const json::Value& json) {
  const auto text = [&json](const char* name) { return std::string(json[name].as_string()); };
  const auto* step = std::ranges::find(step_names, text("step"));
  if (step == step_names.end()) {
    return Error{ErrorCode::unsupported, "a node operation has an unknown step"};
  }
  Operation one{text("agent"),
                text("name"),
                text("host"),
                text("certificate"),
                json["removes"].as_bool(),
                json["now"].as_bool()};
  if (!json["grace_ms"].is_null()) {
    one.grace = Duration::millis(json["grace_ms"].as_int());
  }
  one.step = static_cast<Operation::Step>(step - step_names.begin());
  one.keeps_data = json["keeps_data"].as_bool();
  one.force = json["force"].as_bool();
  one.deadline = WallTime{json["deadline"].as_int()};
  one.runs_until = WallTime{json["runs_until"].as_int()};
  one.by = text("by");
  return one;
}

json::Value encode_machines(const Records& records) {
  json::Value all = json::Value::object();
  for (const auto& [host, one] : records.machines) {
    all.append_member(host, json::Value::object({{"id", one.id},
                                                 {"agent", one.agent},
                                                 {"name", one.name},
                                                 {"region", one.region},
                                                 {"zone", one.zone},
                                                 {"subnet", one.subnet}}));
  }
  return all;
}

Machine decode_machine(const json::Value& json) {
  const auto text = [&json](const char* name) { return std::string(json[name].as_string()); };
  return {text("id"), text("agent"), text("name"), text("region"), text("zone"), text("subnet")};
}

}  // namespace

const char* name_of(Operation::Step step) { return step_names.at(static_cast<std::size_t>(step)); }

const char* name_of(Preference preference) {
  return preference_names.at(static_cast<std::size_t>(preference));
}

std::optional<Preference> preference_named(std::string_view name) {
  const auto* found = std::ranges::find(preference_names, name);
  return found == preference_names.end()
             ? std::nullopt
             : std::optional(static_cast<Preference>(found - preference_names.begin()));
}

std::string encode_nodes(const StoredNodes& stored) {
  const Records& records = stored.records;
  json::Value nodes = json::Value::object();
  for (const auto& [host, node] : records.nodes) {
    nodes.append_member(host, encode_node(node));
  }
  json::Value operations = json::Value::object();
  for (const auto& [key, operation] : records.operations) {
    operations.append_member(key, encode_operation(operation));
  }
  json::Value tokens = json::Value::object();
  for (const auto& [id, token] : stored.tokens) {
    tokens.append_member(id, json::Value::object({{"hash", token.hash},
                                                  {"control_plane", token.is_control_plane},
                                                  {"expires", token.expires.millis}}));
  }
  json::Value all = json::Value::object({{"format", 1},
                                         {"managed", records.is_managed},
                                         {"size", records.size},
                                         {"replace_after_ms", records.replace_after.millis()},
                                         {"voters_max", records.voters_max},
                                         {"last_number", records.last_number},
                                         {"super_digest", stored.super_digest},
                                         {"overlay", stored.overlay},
                                         {"nodes", std::move(nodes)},
                                         {"operations", std::move(operations)},
                                         {"tokens", std::move(tokens)}});
  if (!records.machines.empty()) {
    all.set("machines", encode_machines(records));
  }
  return json::to_string(all);
}

Result<StoredNodes> decode_nodes(const std::string& text) {
  SYNOD_TRY_ASSIGN(const json::Value json, json::parse(text));
  if (json["format"].as_int() != 1) {
    return Error{ErrorCode::unsupported, "the node records have an unknown format"};
  }
  const auto number = [](const json::Value& one) {
    return static_cast<std::uint32_t>(one.as_int());
  };
  StoredNodes stored;
  Records& records = stored.records;
  records.is_managed = json["managed"].as_bool();
  records.size = number(json["size"]);
  records.replace_after = Duration::millis(json["replace_after_ms"].as_int());
  records.voters_max = number(json["voters_max"]);
  records.last_number = number(json["last_number"]);
  stored.super_digest = json["super_digest"].as_string();
  stored.overlay = json["overlay"].as_string();
  for (const auto& [host, node] : json["nodes"].members()) {
    records.nodes[host] = {
        number(node["number"]),
        node["listed"].as_bool(),
        WallTime{node["demoted_at"].as_int()},
        preference_named(node["preference"].as_string()).value_or(Preference::automatic),
        node["failed"].as_bool(),
        node["vacated"].as_bool()};
  }
  for (const auto& [host, machine] : json["machines"].members()) {
    records.machines[host] = decode_machine(machine);
  }
  for (const auto& [key, operation] : json["operations"].members()) {
    SYNOD_TRY_ASSIGN(records.operations[key], decode_operation(operation));
  }
  for (const auto& [id, token] : json["tokens"].members()) {
    stored.tokens[id] = {std::string(token["hash"].as_string()), token["control_plane"].as_bool(),
                         WallTime{token["expires"].as_int()}};
  }
  return stored;
}

}  // namespace synod::nodes
