#include "orchestration/replication/messages.h"

#include <algorithm>
#include <array>
#include <cctype>

namespace synod::replication {
namespace {

using json::Value;

constexpr std::array stages = {"creating",  "serving",   "importing",
                               "releasing", "exporting", "deleting"};
constexpr std::array syncs = {"current", "syncing", "stale"};
constexpr std::array survivors = {"none", "primary", "standby"};
constexpr std::array contents = {"to_create", "to_import", "ready"};
constexpr std::array links = {"down", "standalone", "connecting", "connected"};
constexpr std::array disks = {"unknown",  "failed",     "inconsistent",
                              "outdated", "consistent", "up_to_date"};

const char* word_for(const auto& words, auto value) {
  return words.at(static_cast<std::size_t>(value));
}

template <typename Enum>
bool read_word(const auto& words, const Value& word, Enum* value) {
  const auto* const found = std::find(words.begin(), words.end(), word.as_string());
  *value = found == words.end() ? *value : static_cast<Enum>(found - words.begin());
  return found != words.end();
}

std::string text_of(const Value& value) { return std::string(value.as_string()); }

Value member_json(const Member& one) {
  return Value::object(
      {{"id", one.id}, {"name", one.name}, {"host", one.host}, {"copy", one.copy}});
}

Member member_from(const Value& json) {
  return {text_of(json["id"]), text_of(json["name"]), text_of(json["host"]), json["copy"].as_int()};
}

Value integrity_json(const Integrity& one) {
  return Value::object({{"comparison", one.comparison},
                        {"compared_at_ms", one.compared_at_ms},
                        {"differing_kib", one.differing_kib},
                        {"kept", one.kept},
                        {"unerased_from_mib", one.unerased_from_mib},
                        {"errors", one.has_errors},
                        {"repair", one.repair}});
}

Integrity integrity_from(const Value& json) {
  return {json["comparison"].as_int(),
          json["compared_at_ms"].as_int(),
          json["differing_kib"].as_int(),
          text_of(json["kept"]),
          json["unerased_from_mib"].is_null() ? -1 : json["unerased_from_mib"].as_int(),
          json["errors"].as_bool(),
          json["repair"].as_int()};
}

}  // namespace

const char* to_string(Stage stage) { return word_for(stages, stage); }
const char* to_string(Sync sync) { return word_for(syncs, sync); }
const char* to_string(Disk disk) { return word_for(disks, disk); }

bool is_plain_name(std::string_view name) {
  const auto is_letter = [](unsigned char c) { return std::isalnum(c) != 0; };
  return !name.empty() && name.size() <= 200 && is_letter(name.front()) &&
         std::ranges::all_of(
             name, [&](char c) { return is_letter(c) || c == '_' || c == '.' || c == '-'; });
}

Value list_of(const std::set<std::string>& names) {
  return Value::Array(names.begin(), names.end());
}

std::set<std::string> names_in(const Value& list) {
  std::set<std::string> names;
  for (const Value& name : list.items()) {
    names.insert(text_of(name));
  }
  return names;
}

Value to_json(const Resource& record) {
  Value volumes = Value::object();
  for (const auto& [name, content] : record.volumes) {
    volumes.set(name, word_for(contents, content));
  }
  return Value::object({{"format", 1},
                        {"id", record.id},
                        {"number", record.number},
                        {"secret", record.secret},
                        {"namespace", record.name_space},
                        {"epoch", record.epoch},
                        {"stage", to_string(record.stage)},
                        {"sync", to_string(record.sync)},
                        {"survivor", word_for(survivors, record.survivor)},
                        {"primary", member_json(record.primary)},
                        {"standby", member_json(record.standby)},
                        {"former", list_of(record.former)},
                        {"volumes", std::move(volumes)},
                        {"size_mib", record.size_mib},
                        {"ending", record.is_ending},
                        {"synchronous", list_of(record.synchronous)},
                        {"zxid_epoch", record.zxid_epoch},
                        {"lineage", record.lineage},
                        {"integrity", integrity_json(record.integrity)}});
}

Result<Resource> resource_from(const Value& json) {
  Resource record{.id = text_of(json["id"]),
                  .number = json["number"].as_int(),
                  .secret = text_of(json["secret"]),
                  .name_space = text_of(json["namespace"]),
                  .epoch = json["epoch"].as_int(),
                  .primary = member_from(json["primary"]),
                  .standby = member_from(json["standby"]),
                  .former = names_in(json["former"]),
                  .size_mib = json["size_mib"].as_int(),
                  .is_ending = json["ending"].as_bool(),
                  .synchronous = names_in(json["synchronous"]),
                  .zxid_epoch = json["zxid_epoch"].as_int(),
                  .lineage = text_of(json["lineage"]),
                  .integrity = integrity_from(json["integrity"])};
  bool is_valid = json["format"].as_int() == 1 && is_plain_name(record.id) && record.epoch > 0 &&
                  record.epoch < INT64_MAX / 2 && record.name_space.starts_with('/') &&
                  record.number >= first_number && record.number < first_number + numbers &&
                  record.size_mib >= size_mib_min && record.size_mib <= size_mib_max &&
                  read_word(stages, json["stage"], &record.stage) &&
                  read_word(syncs, json["sync"], &record.sync) &&
                  read_word(survivors, json["survivor"], &record.survivor);
  for (const auto& [name, content] : json["volumes"].members()) {
    is_valid &= is_plain_name(name) && read_word(contents, content, &record.volumes[name]);
  }
  if (!is_valid) {
    return Error{ErrorCode::malformed, "not a record of a replicated volume, in format 1"};
  }
  return record;
}

Value to_json(const Copy& copy) {
  const auto& [device, setup, files, error] = copy;
  return Value::object({{"link", word_for(links, device.link)},
                        {"disk", to_string(device.disk)},
                        {"peer_disk", to_string(device.peer_disk)},
                        {"primary", device.is_primary},
                        {"frozen", device.is_frozen},
                        {"hung", device.is_hung},
                        {"cannot_connect", device.cannot_connect},
                        {"out_of_sync_kib", device.out_of_sync_kib},
                        {"epoch", setup.epoch},
                        {"copy", setup.copy},
                        {"disk_mib", setup.size_mib},
                        {"attached", setup.is_attached},
                        {"open", setup.is_open},
                        {"in_group", setup.is_in_group},
                        {"paused", setup.is_paused},
                        {"aliased", setup.is_aliased},
                        {"links", list_of(setup.links)},
                        {"mounted", files.is_mounted},
                        {"copying", files.is_copying},
                        {"failed_copy", files.has_failed_copy},
                        {"exported", files.is_exported},
                        {"verify_due", files.is_verify_due},
                        {"comparison", files.comparison},
                        {"compared", files.is_compared},
                        {"errors", files.has_errors},
                        {"lacks_volume", files.lacks_volume},
                        {"repair", files.repair},
                        {"size_mib", files.size_mib},
                        {"used_mib", files.used_mib},
                        {"import_mib", files.import_mib},
                        {"volumes", list_of(files.volumes)},
                        {"removed", list_of(files.removed)},
                        {"imported", list_of(files.imported)},
                        {"error", error}});
}

Setup setup_from(const Value& json) {
  return {json["epoch"].as_int(),     json["copy"].as_int(),      json["disk_mib"].as_int(),
          json["attached"].as_bool(), json["open"].as_bool(),     json["paused"].as_bool(),
          names_in(json["links"]),    json["in_group"].as_bool(), json["minor"].as_int(),
          json["aliased"].as_bool()};
}

Files files_from(const Value& json) {
  const auto mib = [&json](const char* name) {
    return std::clamp<std::int64_t>(json[name].as_int(), 0, INT32_MAX);
  };
  return {json["mounted"].as_bool(),
          json["copying"].as_bool(),
          json["failed_copy"].as_bool(),
          json["exported"].as_bool(),
          json["verify_due"].as_bool(),
          mib("size_mib"),
          mib("used_mib"),
          mib("import_mib"),
          names_in(json["volumes"]),
          names_in(json["removed"]),
          names_in(json["imported"]),
          json["comparison"].as_int(),
          json["compared"].as_bool(),
          json["errors"].as_bool(),
          json["lacks_volume"].as_bool(),
          json["repair"].as_int()};
}

Copy copy_from(const Value& json) {
  Device device{.is_primary = json["primary"].as_bool(),
                .is_frozen = json["frozen"].as_bool(),
                .out_of_sync_kib = json["out_of_sync_kib"].as_int(),
                .is_hung = json["hung"].as_bool(),
                .cannot_connect = json["cannot_connect"].as_bool()};
  read_word(links, json["link"], &device.link);
  read_word(disks, json["disk"], &device.disk);
  read_word(disks, json["peer_disk"], &device.peer_disk);
  return {device, setup_from(json), files_from(json), text_of(json["error"])};
}

}  // namespace synod::replication
