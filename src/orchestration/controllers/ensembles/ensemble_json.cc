#include "orchestration/controllers/ensembles/ensemble_json.h"

#include "orchestration/services/core/names.h"
#include "orchestration/services/spec/unknown_fields.h"

namespace synod::services {
namespace {

constexpr std::int64_t ensemble_format = 1;
// Up to 0.8.0, of an ensemble that held the cluster's own state.
constexpr std::int64_t adopted_format = 2;
constexpr std::int64_t member_mem_milli_min = 64'000;

void read_ensemble_part(const json::Value& part, ensembles::Spec* spec, Faults* faults) {
  if (!part.is_null() && !part.is_object()) {
    faults->push_back({"/ensemble", "error.expected.jsobject", true});
  }
  reject_unknown_fields(part, "/ensemble", {"members", "replaceAfterSeconds"}, faults);
  if (const json::Value* members = part.find("members")) {
    const std::int64_t count = members->as_int(0);
    if (count < 1 || count > 9 || count % 2 == 0) {
      faults->push_back({"/ensemble/members",
                         "must be 1, 3, 5, 7 or 9: an even number tolerates no more failures"});
    }
    spec->members = static_cast<std::uint32_t>(count);
  }
  if (const json::Value* after = part.find("replaceAfterSeconds")) {
    const std::int64_t seconds = after->as_int(0);
    if (seconds < 5 || seconds > 31'536'000) {
      faults->push_back({"/ensemble/replaceAfterSeconds", "must be from 5 to 31536000"});
    } else {
      spec->replace_after = Duration::seconds(seconds);
    }
  }
}

json::Value members_to_json(const std::vector<ensembles::Member>& members) {
  json::Value all = json::Value::array();
  for (const ensembles::Member& member : members) {
    const ensembles::Site& site = member.site;
    all.push(json::Value::object({{"id", member.id},
                                  {"agent_id", site.agent_id},
                                  {"agent", site.agent_name},
                                  {"address", site.address},
                                  {"hostname", site.hostname},
                                  {"zone", site.zone},
                                  {"client_port", std::int64_t{site.client_port}},
                                  {"peer_port", std::int64_t{site.peer_port}},
                                  {"http_port", std::int64_t{site.http_port}},
                                  {"draining", member.draining},
                                  {"restart", member.restart}}));
  }
  return all;
}

std::vector<ensembles::Member> members_from_json(const json::Value& all) {
  std::vector<ensembles::Member> members;
  for (const json::Value& one : all.items()) {
    const auto text = [&one](const char* name) { return std::string(one[name].as_string()); };
    const auto port = [&one](const char* name) {
      return static_cast<std::uint16_t>(one[name].as_int());
    };
    members.push_back({static_cast<ensembles::MemberId>(one["id"].as_int()),
                       {text("agent_id"), text("agent"), text("address"), text("hostname"),
                        text("zone"), port("client_port"), port("peer_port"), port("http_port")},
                       one["draining"].as_bool(),
                       one["restart"].as_int()});
  }
  return members;
}

}  // namespace

// The fields that it shares with apps are read as an app's.
ensembles::Spec ensemble_spec_from(ensembles::Spec spec, const json::Value& json, Faults* faults) {
  if (!json.is_object()) {
    faults->push_back({"/", "error.expected.jsobject", true});
    return spec;
  }
  read_ensemble_part(json["ensemble"], &spec, faults);
  reject_unknown_fields(json, "", {"id", "ensemble", "cpus", "mem", "disk", "constraints"}, faults);
  json::Value shared = ensemble_spec_to_json(spec);
  for (const char* name : {"cpus", "mem", "disk", "constraints"}) {
    if (const json::Value* value = json.find(name)) {
      shared.set(name, *value);
    }
  }
  const core::App app = changed_by(new_app(), shared.set("ensemble", {}), "", faults);
  if (app.mem_milli < member_mem_milli_min) {
    faults->push_back({"/mem", "must be at least 64 MiB"});
  }
  spec.cpus_milli = app.cpus_milli;
  spec.mem_milli = app.mem_milli;
  spec.disk_milli = app.disk_milli;
  spec.constraints =
      app.constraints.empty() ? "" : json::to_string(app_to_json(app)["constraints"]);
  return spec;
}

json::Value ensemble_spec_to_json(const ensembles::Spec& spec) {
  const auto amount = [](std::int64_t milli) { return static_cast<double>(milli) / 1000; };
  return json::Value::object(
      {{"ensemble", json::Value::object({{"members", spec.members},
                                         {"replaceAfterSeconds", spec.replace_after.seconds()}})},
       {"cpus", amount(spec.cpus_milli)},
       {"mem", amount(spec.mem_milli)},
       {"disk", amount(spec.disk_milli)},
       {"constraints", json::parse(spec.constraints).value_or(json::Value::array())}});
}

void check_ensemble_name(const std::string& name, Faults* faults) {
  if (const auto wrong = core::wrong_with_name(name)) {
    faults->push_back({"/id", *wrong});
  } else if (name.size() > 100 || name.starts_with(core::run_prefix)) {
    faults->push_back({"/id", "must have at most 100 characters, and not begin with \"job.\""});
  }
}

Bytes ensemble_to_record(const ensembles::Ensemble& ensemble) {
  return json::to_string(json::Value::object(
      {{"format", ensemble_format},
       {"name", ensemble.name},
       {"spec", ensemble_spec_to_json(ensemble.spec)},
       {"password", ensemble.password},
       {"peer_pem", ensemble.peer_pem},
       {"created_ms", ensemble.created_ms},
       {"restart", ensemble.restart},
       {"next_id", ensemble.next_id},
       {"founded", ensemble.founded},
       {"removed", ensemble.removed},
       {"members", members_to_json(ensemble.members)},
       {"retired", members_to_json(ensemble.retired)},
       {"restarting", ensemble.restarting},
       {"proposed", ensemble.proposed ? json::Value(*ensemble.proposed) : json::Value()}}));
}

Result<ensembles::Ensemble> ensemble_from_record(const Bytes& record) {
  SYNOD_TRY_ASSIGN(const json::Value json, json::parse(record));
  Faults faults;
  ensembles::Ensemble ensemble;
  ensemble.spec = ensemble_spec_from({}, json["spec"], &faults);
  const std::int64_t format = json["format"].as_int();
  if (format == adopted_format) {
    return Error{ErrorCode::unsupported, "it was adopted; release it with Synod 0.8.0"};
  }
  if (format != ensemble_format || !faults.empty()) {
    return Error{ErrorCode::unsupported, "it was written by a later release"};
  }
  ensemble.name = std::string(json["name"].as_string());
  ensemble.password = std::string(json["password"].as_string());
  ensemble.peer_pem = std::string(json["peer_pem"].as_string());
  ensemble.created_ms = json["created_ms"].as_int();
  ensemble.restart = json["restart"].as_int();
  ensemble.next_id = static_cast<ensembles::MemberId>(json["next_id"].as_int());
  ensemble.founded = json["founded"].as_bool();
  ensemble.removed = json["removed"].as_bool();
  ensemble.members = members_from_json(json["members"]);
  ensemble.retired = members_from_json(json["retired"]);
  ensemble.restarting = static_cast<ensembles::MemberId>(json["restarting"].as_int());
  if (json["proposed"].is_number()) {
    ensemble.proposed = json["proposed"].as_int();
  }
  return ensemble;
}

}  // namespace synod::services
