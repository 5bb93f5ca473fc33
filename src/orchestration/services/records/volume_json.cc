#include "orchestration/services/records/volume_json.h"

#include <algorithm>
#include <array>

#include "platform/json/value.h"

namespace synod::services {
namespace {

constexpr std::array volume_kinds = {"named",      "anonymous", "directory",
                                     "persistent", "host_path", "share"};
constexpr std::array volume_states = {"creating",  "unverified", "current",
                                      "set_aside", "deleting",   "lost"};
constexpr std::array volume_owners = {"nobody", "app", "job", "project"};

template <typename Enum, typename Names>
std::optional<Enum> enumerator_named(const Names& names, std::string_view name) {
  const auto* found = std::ranges::find(names, name);
  return found == names.end() ? std::nullopt
                              : std::optional(static_cast<Enum>(found - names.begin()));
}

}  // namespace

const char* volume_kind_name(volumes::Kind kind) {
  return volume_kinds.at(static_cast<std::size_t>(kind));
}

const char* volume_state_name(volumes::State state) {
  return volume_states.at(static_cast<std::size_t>(state));
}

std::optional<volumes::Kind> volume_kind_named(std::string_view name) {
  return enumerator_named<volumes::Kind>(volume_kinds, name);
}

Bytes volume_to_json(const volumes::Volume& volume) {
  json::Value attributes = json::Value::object();
  for (const auto& [name, value] : volume.node.attributes) {
    attributes.append_member(name, value);
  }
  return json::to_string(json::Value::object(
      {{"format", 1},
       {"id", volume.id},
       {"kind", volume_kind_name(volume.kind)},
       {"name", volume.name},
       {"namespace", volume.name_space},
       {"owner_kind", volume_owners.at(static_cast<std::size_t>(volume.owner.kind))},
       {"owner", volume.owner.name},
       {"agent_id", volume.node.id},
       {"agent", volume.node.name},
       {"attributes", std::move(attributes)},
       {"state", volume_state_name(volume.state)},
       {"written", volume.is_written},
       {"users", json::Value::Array(volume.users.begin(), volume.users.end())},
       {"backed_up_ms", volume.backed_up_ms},
       {"expires_ms", volume.expires_ms}}));
}

Result<volumes::Volume> volume_from_json(const Bytes& text) {
  SYNOD_TRY_ASSIGN(const json::Value json, json::parse(text));
  const auto field = [&json](const char* name) { return std::string(json[name].as_string()); };
  const auto kind = volume_kind_named(field("kind"));
  const auto state = enumerator_named<volumes::State>(volume_states, field("state"));
  const auto owner = enumerator_named<volumes::Owner::Kind>(volume_owners, field("owner_kind"));
  if (json["format"].as_int() != 1 || !kind || !state || !owner || field("id").empty()) {
    return Error{ErrorCode::unsupported, "the volume has an unknown format"};
  }
  volumes::Volume volume{.id = field("id"),
                         .kind = *kind,
                         .name = field("name"),
                         .name_space = field("namespace"),
                         .owner = {*owner, field("owner")},
                         .node = {field("agent_id"), field("agent")},
                         .state = *state,
                         .is_written = json["written"].as_bool(),
                         .backed_up_ms = json["backed_up_ms"].as_int(),
                         .expires_ms = json["expires_ms"].as_int()};
  for (const auto& [name, value] : json["attributes"].members()) {
    volume.node.attributes[name] = value.as_string();
  }
  for (const json::Value& user : json["users"].items()) {
    volume.users.emplace(user.as_string());
  }
  return volume;
}

}  // namespace synod::services
