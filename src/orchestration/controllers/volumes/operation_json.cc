#include "orchestration/controllers/volumes/operation_json.h"

#include <algorithm>
#include <array>
#include <utility>

namespace synod::services::volume_ops {
namespace {

constexpr std::array<const char*, 5> kind_names = {"backup", "restore", "import", "move", "remove"};
constexpr std::array<const char*, 7> step_names = {"uploading", "stopping", "copying", "committing",
                                                   "cleaning",  "resuming", "done"};

constexpr std::array<std::pair<const char*, std::string Part::*>, 16> part_texts = {
    {{"kind", &Part::kind},
     {"name", &Part::name},
     {"file", &Part::file},
     {"from_agent", &Part::from_agent},
     {"from_path", &Part::from_path},
     {"left_path", &Part::left_path},
     {"to_agent", &Part::to_agent},
     {"to_path", &Part::to_path},
     {"namespace", &Part::name_space},
     {"user", &Part::user},
     {"mounted_by", &Part::mounted_by},
     {"former_agent", &Part::former_agent},
     {"within", &Part::within},
     {"kept_for", &Part::kept_for},
     {"copy", &Part::copy},
     {"upload", &Part::upload}}};
constexpr std::array<std::pair<const char*, bool Part::*>, 9> part_flags = {
    {{"keeps_other_users", &Part::keeps_other_users},
     {"maps_users", &Part::maps_users},
     {"needs_user", &Part::needs_user},
     {"sets_aside", &Part::sets_aside},
     {"kept", &Part::is_kept},
     {"stays_behind", &Part::stays_behind},
     {"holds_others", &Part::holds_others},
     {"held", &Part::is_held},
     {"committed", &Part::is_committed}}};

json::Value encode_part(const Part& part) {
  json::Value json = json::Value::object({{"instance", part.instance}});
  for (const auto& [name, member] : part_texts) {
    json.set(name, part.*member);
  }
  for (const auto& [name, member] : part_flags) {
    json.set(name, part.*member);
  }
  return json;
}

Part decode_part(const json::Value& json) {
  Part part{static_cast<std::uint32_t>(json["instance"].as_int())};
  for (const auto& [name, member] : part_texts) {
    part.*member = json[name].as_string();
  }
  for (const auto& [name, member] : part_flags) {
    part.*member = json[name].as_bool();
  }
  return part;
}

json::Value encode_sites(const std::vector<Site>& sites) {
  json::Value rows = json::Value::array();
  for (const Site& site : sites) {
    rows.push(json::Value::object({{"instance", site.instance},
                                   {"agent_id", site.agent_id},
                                   {"agent", site.agent_name},
                                   {"app", site.app}}));
  }
  return rows;
}

std::vector<Site> decode_sites(const json::Value& rows) {
  std::vector<Site> sites;
  for (const json::Value& row : rows.items()) {
    sites.push_back({static_cast<std::uint32_t>(row["instance"].as_int()),
                     std::string(row["agent_id"].as_string()),
                     std::string(row["agent"].as_string()), std::string(row["app"].as_string())});
  }
  return sites;
}

template <typename Pairs>
json::Value encode_pairs(const Pairs& pairs) {
  json::Value rows = json::Value::array();
  for (const auto& [first, second] : pairs) {
    rows.push(json::Value::array().push(first).push(second));
  }
  return rows;
}

template <typename Pairs>
void decode_pairs(const json::Value& rows, Pairs* pairs) {
  for (const json::Value& row : rows.items()) {
    if (const auto& both = row.items(); both.size() == 2) {
      pairs->insert(pairs->end(),
                    std::pair(std::string(both[0].as_string()), std::string(both[1].as_string())));
    }
  }
}

json::Value encode_restore(const Restore& restore) {
  return json::Value::object(
      {{"id", restore.id},
       {"subject", restore.subject},
       {"state_in", json::Value::Array(restore.state_in.begin(), restore.state_in.end())},
       {"awaits_state", restore.awaits_state},
       {"lost_agents", json::Value::Array(restore.lost_agents.begin(), restore.lost_agents.end())},
       {"undoes", restore.undoes},
       {"repairs", json::Value::Array(restore.repairs.begin(), restore.repairs.end())},
       {"keep_ms", restore.keep_ms},
       {"has_replaced", restore.has_replaced},
       {"expires_at_ms", restore.expires_ms}});
}

Restore decode_restore(const json::Value& json) {
  Restore restore{.id = std::string(json["id"].as_string()),
                  .subject = std::string(json["subject"].as_string()),
                  .awaits_state = json["awaits_state"].as_bool(),
                  .undoes = std::string(json["undoes"].as_string()),
                  .keep_ms = json["keep_ms"].as_int(),
                  .has_replaced = json["has_replaced"].as_bool(),
                  .expires_ms = json["expires_at_ms"].as_int()};
  for (const auto& [field, ids] : {std::pair("lost_agents", &restore.lost_agents),
                                   {"repairs", &restore.repairs},
                                   {"state_in", &restore.state_in}}) {
    for (const json::Value& id : json[field].items()) {
      ids->emplace(id.as_string());
    }
  }
  return restore;
}

json::Value encode_operation(const Operation& operation) {
  json::Value parts = json::Value::array();
  for (const Part& part : operation.parts) {
    parts.push(encode_part(part));
  }
  json::Value json = operation_document(operation);
  json.set("parts", std::move(parts));
  json.set("pins", encode_pairs(operation.pins))
      .set("left_behind", encode_pairs(operation.left_behind));
  json.set("restricted", operation.is_restricted);
  return json;
}

Result<Operation> decode_operation(const json::Value& json) {
  const auto text = [&json](const char* name) { return std::string(json[name].as_string()); };
  const auto kind = kind_named(text("kind"));
  const auto* step = std::ranges::find(step_names, text("step"));
  if (!kind || step == step_names.end()) {
    return Error{ErrorCode::unsupported, "a volume operation has an unknown kind or step"};
  }
  Operation operation;
  operation.id = text("id");
  operation.kind = *kind;
  operation.step = static_cast<Step>(step - step_names.begin());
  operation.app = text("app");
  operation.place = text("path");
  operation.by = text("by");
  operation.is_live = json["live"].as_bool();
  operation.is_restricted = json["restricted"].as_bool();
  operation.suspends = json["suspends"].as_bool();
  operation.force = json["force"].as_bool();
  operation.if_stopped = json["if_stopped"].as_bool();
  operation.stops = json["stops"].as_bool();
  operation.instances = static_cast<std::uint32_t>(json["instances"].as_int());
  for (const json::Value& part : json["parts"].items()) {
    operation.parts.push_back(decode_part(part));
  }
  operation.after = decode_sites(json["after"]);
  operation.others = decode_sites(json["others"]);
  decode_pairs(json["pins"], &operation.pins);
  decode_pairs(json["left_behind"], &operation.left_behind);
  operation.target = !text("target").empty() ? text("target")
                     : operation.app.empty() && !operation.parts.empty()
                         ? operation.parts.front().name
                         : operation.app;
  for (const json::Value& note : json["notes"].items()) {
    operation.notes.emplace_back(note.as_string());
  }
  if (const json::Value& failure = json["failure"]; !failure.is_null()) {
    const std::string_view its = failure["kind"].as_string();
    operation.failure = Error{its == "usage"         ? ErrorCode::invalid_argument
                              : its == "unavailable" ? ErrorCode::unreachable
                                                     : ErrorCode::io,
                              std::string(failure["message"].as_string())};
  }
  operation.is_half_done = json["half_done"].as_bool();
  operation.ended_ms = json["ended_at_ms"].as_int();
  operation.restore = decode_restore(json["restore"]);
  return operation;
}

}  // namespace

const char* name_of(Kind kind) { return kind_names.at(static_cast<std::size_t>(kind)); }
const char* name_of(Step step) { return step_names.at(static_cast<std::size_t>(step)); }

std::optional<Kind> kind_named(std::string_view name) {
  const auto* found = std::ranges::find(kind_names, name);
  return found == kind_names.end() ? std::nullopt
                                   : std::optional(static_cast<Kind>(found - kind_names.begin()));
}

Bytes encode(const Records& records) {
  json::Value operations = json::Value::array();
  for (const auto& [id, operation] : records.operations) {
    operations.push(encode_operation(operation));
  }
  json::Value backups = json::Value::object();
  for (const auto& [instance, at_ms] : records.backups) {
    backups.append_member(instance, at_ms);
  }
  return json::to_string(json::Value::object(
      {{"format", 1}, {"operations", std::move(operations)}, {"backups", std::move(backups)}}));
}

Result<Records> decode_records(const Bytes& text) {
  SYNOD_TRY_ASSIGN(const json::Value json,
                   json::parse(text, {.size_bytes_max = text.size(), .values_max = SIZE_MAX}));
  if (json["format"].as_int() != 1) {
    return Error{ErrorCode::unsupported, "the volume operations have an unknown format"};
  }
  Records records;
  for (const json::Value& one : json["operations"].items()) {
    SYNOD_TRY_ASSIGN(records.operations[std::string(one["id"].as_string())], decode_operation(one));
  }
  for (const auto& [instance, at_ms] : json["backups"].members()) {
    records.backups[instance] = at_ms.as_int();
  }
  for (const json::Value& one : json["project_volumes"].items()) {
    const auto field = [&one](const char* name) { return std::string(one[name].as_string()); };
    records.project_volumes[{field("group"), field("name")}] = {field("agent_id")};
  }
  return records;
}

json::Value failure_document(const Error& error) {
  return json::Value::object({{"message", error.message},
                              {"kind", error.code == ErrorCode::invalid_argument ? "usage"
                                       : error.code == ErrorCode::unreachable    ? "unavailable"
                                       : error.code == ErrorCode::already_exists ? "later"
                                       : error.code == ErrorCode::full           ? "no_room"
                                                                                 : "failed"}});
}

json::Value operation_document(const Operation& operation) {
  json::Value parts = json::Value::array();
  for (const Part& part : operation.parts) {
    parts.push(json::Value::object({{"instance", part.instance},
                                    {"kind", part.kind},
                                    {"name", part.name},
                                    {"namespace", part.name_space},
                                    {"mounted_by", part.mounted_by},
                                    {"from_agent", part.from_agent},
                                    {"former_agent", part.former_agent},
                                    {"kept_for", part.kept_for},
                                    {"file", part.file}}));
  }
  return json::Value::object(
      {{"id", operation.id},
       {"kind", name_of(operation.kind)},
       {"step", name_of(operation.step)},
       {"app", operation.app},
       {"target", operation.target},
       {"path", operation.place},
       {"by", operation.by},
       {"live", operation.is_live},
       {"stops", operation.stops},
       {"suspends", operation.suspends},
       {"force", operation.force},
       {"if_stopped", operation.if_stopped},
       {"instances", operation.instances},
       {"parts", std::move(parts)},
       {"after", encode_sites(operation.after)},
       {"others", encode_sites(operation.others)},
       {"notes", json::Value::Array(operation.notes.begin(), operation.notes.end())},
       {"failure", operation.failure ? failure_document(*operation.failure) : json::Value()},
       {"half_done", operation.is_half_done},
       {"restore",
        operation.restore.is_staged() ? encode_restore(operation.restore) : json::Value()},
       {"ended_at_ms", operation.ended_ms}});
}

}  // namespace synod::services::volume_ops
