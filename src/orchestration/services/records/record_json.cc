#include "orchestration/services/records/record_json.h"

#include <algorithm>

#include "orchestration/services/records/rollback.h"
#include "orchestration/services/records/status_json.h"
#include "orchestration/services/records/suspension_json.h"
#include "orchestration/services/spec/app_json.h"
#include "orchestration/services/spec/canary.h"
#include "orchestration/services/spec/pods.h"
#include "orchestration/services/spec/scaling/autoscale.h"
#include "orchestration/services/spec/upgrade_policy.h"
#include "platform/base/service_limits.h"

namespace synod::services {
namespace {

using Json = json::Value;

// 1: apps without folders, labels and what else Marathon has; still read.
constexpr std::int64_t record_format = 2;
// The same, with instances in documents beside it.
constexpr std::int64_t record_format_with_blocks = 3;

const char* to_string(core::RestartPolicy policy) {
  switch (policy) {
    case core::RestartPolicy::always: return "always";
    case core::RestartPolicy::on_failure: return "on_failure";
    case core::RestartPolicy::never: return "never";
  }
  return "always";
}

Result<core::App> app_from(const Json& json, std::int64_t format) {
  core::App app;
  Faults faults;
  const Json* pod = json.find("pod");
  app = pod != nullptr ? pod_from_json(*pod, PodFrom::record, &faults)
                       : restored_from(std::move(app), json, &faults);
  if (!faults.empty()) {
    return Error{ErrorCode::invalid_argument, in_words(faults)};
  }
  if (format == 1) {
    app.restarts_max = core::restarts_without_end;  // 5 was all that there was
  }
  return app;
}

Json wiped_to_json(const std::vector<core::WipedVolumes>& wiped) {
  Json all = Json::array();
  for (const core::WipedVolumes& one : wiped) {
    all.push(Json::object({{"agent_id", one.agent_id}, {"generation", one.generation}}));
  }
  return all;
}

Json times_of(const core::App& app) {
  return Json::array().push(app.changed_ms).push(app.configured_ms).push(app.scaled_ms);
}

void read_times(const Json& times, core::App* app) {
  const auto& items = times.items();
  if (items.size() == 3) {
    app->changed_ms = items[0].as_int();
    app->configured_ms = items[1].as_int();
    app->scaled_ms = items[2].as_int();
  }
}

template <typename Items>
Json list(const Items& items) {
  Json array = Json::array();
  for (const auto& item : items) {
    array.push(item);
  }
  return array;
}

std::set<std::string> words(const Json& array) {
  std::set<std::string> found;
  for (const Json& word : array.items()) {
    found.emplace(word.as_string());
  }
  return found;
}

void write_eviction(const core::Instance& instance, Json& json) {
  if (instance.must_move) {
    json.set("must_move", true);
  }
  if (instance.is_forced_out) {
    json.set("forced_out", true);
  }
  if (instance.eviction != core::Eviction::none) {
    json.set("evicted", true);
  }
  if (const auto& held = instance.nomination) {
    json.set("nomination", Json::object({{"agent_id", held->agent_id},
                                         {"agent", held->agent_name},
                                         {"victims", list(held->victims)}}));
  }
  if (!instance.preempted_by.empty()) {
    json.set("preempted_by", instance.preempted_by);
  }
}

Json instance_to_json(const core::Instance& instance) {
  Json ports = Json::array();
  for (std::uint32_t port : instance.ports) {
    ports.push(port);
  }
  Json json = Json::object({{"index", instance.index},
                            {"task_id", instance.task_id},
                            {"agent_id", instance.agent_id},
                            {"agent_name", instance.agent_name},
                            {"ports", ports},
                            {"version", instance.version},
                            {"restarts", instance.restarts}});
  if (instance.host != instance.agent_name) {
    json.set("host", instance.host);
  }
  if (instance.staged_ms != 0) {
    json.set("staged", instance.staged_ms);
  }
  if (!instance.traits.empty()) {
    Json traits = Json::object();
    for (const auto& [name, value] : instance.traits) {
      traits.append_member(name, value);
    }
    json.set("traits", traits);
  }
  if (instance.ready) {
    json.set("ready", true);
  }
  if (!instance.home.empty()) {
    json.set("home", Json::array().push(instance.home).push(instance.home_name));
    if (instance.home != instance.agent_id) {
      json.set("away", true);
    }
    if (!instance.lost_task.empty()) {
      json.set("lost_task", instance.lost_task);
    }
    if (instance.home_is_new) {  // 0.6.0 knows the first, and takes it for certain
      const bool is_certain = instance.task_id.empty() && instance.lost_task.empty();
      json.set(is_certain ? "home_new" : "home_unconfirmed", true);
    }
  }
  if (instance.generation != 0 || instance.next_generation != 0) {
    json.set("wipe", Json::object({{"generation", instance.generation},
                                   {"next", instance.next_generation},
                                   {"left", instance.has_wiped_volumes}}));
  }
  if (!instance.wiped.empty()) {
    json.set("wiped", wiped_to_json(instance.wiped));
  }
  write_eviction(instance, json);
  if (instance.stop_time != Duration()) {
    json.set("stop_ms", instance.stop_time.millis());
  }
  if (instance.failures != 0) {
    json.set("failures", instance.failures);
  }
  if (instance.crashes.count != 0) {
    json.set("crashes", crashes_to_json(instance.crashes));
  }
  if (core::is_over(instance.phase) || instance.phase == core::Phase::resting) {
    json.set("phase", core::to_string(instance.phase));
    json.set("last", instance.last);
  }
  return json;
}

core::Instance instance_from_json(const Json& json) {
  core::Instance instance;
  instance.index = static_cast<std::uint32_t>(json["index"].as_int());
  instance.task_id = std::string(json["task_id"].as_string());
  instance.agent_id = std::string(json["agent_id"].as_string());
  instance.agent_name = std::string(json["agent_name"].as_string());
  instance.host =
      json.find("host") == nullptr ? instance.agent_name : std::string(json["host"].as_string());
  instance.staged_ms = json["staged"].as_int();
  instance.ready = json["ready"].as_bool();
  for (const auto& [name, value] : json["traits"].members()) {
    instance.traits[name] = std::string(value.as_string());
  }
  for (const Json& port : json["ports"].items()) {
    instance.ports.push_back(static_cast<std::uint32_t>(port.as_int()));
  }
  instance.version = static_cast<std::uint64_t>(json["version"].as_int());
  instance.restarts = static_cast<std::uint32_t>(json["restarts"].as_int());
  if (const auto& home = json["home"].items(); home.size() == 2) {
    // 0.8.0 ties fewer apps. After a rollback it moves them, and leaves `home` as it is.
    const bool has_moved = !instance.task_id.empty() && !json["away"].as_bool();
    instance.home = has_moved ? instance.agent_id : home[0].as_string();
    instance.home_name = has_moved ? instance.agent_name : home[1].as_string();
    instance.lost_task = std::string(json["lost_task"].as_string());
    instance.home_is_new = json["home_new"].as_bool() || json["home_unconfirmed"].as_bool();
  }
  instance.generation = json["wipe"]["generation"].as_int();
  instance.next_generation = json["wipe"]["next"].as_int();
  instance.has_wiped_volumes = json["wipe"]["left"].as_bool();
  for (const Json& one : json["wiped"].items()) {
    instance.wiped.push_back(
        {std::string(one["agent_id"].as_string()), one["generation"].as_int()});
  }
  instance.stop_time = Duration::millis(json["stop_ms"].as_int());
  instance.must_move = json["must_move"].as_bool();
  instance.failures = static_cast<std::uint32_t>(json["failures"].as_int());
  instance.crashes = crashes_from_json(json["crashes"]);
  instance.preempted_by = std::string(json["preempted_by"].as_string());
  instance.last = instance.crashes.cause;
  instance.is_forced_out = json["forced_out"].as_bool();
  instance.eviction = json["evicted"].as_bool() ? core::Eviction::stored : core::Eviction::none;
  if (const Json* held = json.find("nomination")) {
    const std::set<std::string> victims = words((*held)["victims"]);
    instance.nomination = {std::string((*held)["agent_id"].as_string()),
                           std::string((*held)["agent"].as_string()),
                           {victims.begin(), victims.end()}};
  }
  for (const core::Phase phase :
       {core::Phase::failed, core::Phase::finished, core::Phase::resting}) {
    if (json["phase"].as_string() == core::to_string(phase)) {
      instance.phase = phase;
      instance.last = std::string(json["last"].as_string());
    }
  }
  return instance;
}

Json nodes_to_json(const std::map<std::uint32_t, core::Node>& nodes) {
  Json all = Json::array();
  for (const auto& [place, node] : nodes) {
    all.push(Json::object({{"place", place}, {"agent_id", node.agent_id}, {"name", node.name}}));
  }
  return all;
}

// The app with all that lies beside it, as members of `json`.
void write_version(const core::App& app, Json* json) {
  json->set("app", stored_app(app));
  json->set("version", app.version).set("times", times_of(app)).set("by", app.changed_by);
  write_upgrade_beside(app, "", json);
}

Result<core::App> read_version(const Json& app_json, const Json& json, std::int64_t format) {
  SYNOD_TRY_ASSIGN(core::App app, app_from(app_json, format));
  app.version = static_cast<std::uint64_t>(json["version"].as_int());
  read_times(json["times"], &app);
  app.changed_by = std::string(json["by"].as_string());
  read_upgrade_beside(json, "", &app);
  return app;
}

}  // namespace

void write_upgrade_beside(const core::App& app, const std::string& prefix, Json* json) {
  if (!app.canary.empty()) {
    json->set(prefix + "canary", canary_to_json(app));
  }
  if (Json policy = upgrade_policy_to_json(app); !policy.members().empty()) {
    json->set(prefix + "upgrade", std::move(policy));
  }
  if (app.priority != placement::default_priority) {
    json->set(prefix + "priority", app.priority);
  }
  if (app.min_available != 0) {
    json->set(prefix + "min_available", app.min_available);
  }
  write_autoscale(app, prefix + "autoscale", json);
  if (!app.allow_from.empty()) {
    json->set(prefix + "allow_from", app.allow_from);
  }
  if (app.forbids_overlap) {
    json->set(prefix + "forbids_overlap", true);
  }
  if (app.requeues) {
    json->set(prefix + "requeues", true);
  }
  if (!app.applied_fields.empty()) {
    json->set(prefix + "applied_fields", list(app.applied_fields));
  }
  if (const core::ApplySet& set = app.apply_set; set != core::ApplySet()) {
    Json one = Json::object({{"name", set.name}, {"ms", set.applied_ms}});
    json->set(prefix + "apply_set",
              set.pruned_instances == 0 ? one : one.set("pruned", set.pruned_instances));
  }
  if (const auto& once = app.canary_override) {
    json->set(prefix + "canary_override",
              Json::object({{"version", once->version}, {"own", list(once->own)}}));
  }
  if (!app.image.digest.empty()) {
    json->set(prefix + "image_digest", app.image.digest);
  }
  if (app.image.refreshes) {
    json->set(prefix + "image_refreshes", true);
  }
  if (app.relocations != 0) {
    json->set(prefix + "relocations", app.relocations);
  }
}

void read_upgrade_beside(const Json& json, const std::string& prefix, core::App* app) {
  Faults ignored;
  read_canary(json[prefix + "canary"], app, &ignored);
  read_upgrade_policy(json[prefix + "upgrade"], app, &ignored);
  app->priority = static_cast<std::uint32_t>(json[prefix + "priority"].as_int(app->priority));
  app->min_available = static_cast<std::uint32_t>(json[prefix + "min_available"].as_int());
  read_autoscale(json.find(prefix + "autoscale"), app, &ignored);
  app->allow_from = json[prefix + "allow_from"].as_string();
  app->forbids_overlap = json[prefix + "forbids_overlap"].as_bool();
  app->requeues = json[prefix + "requeues"].as_bool();
  const std::set<std::string> fields = words(json[prefix + "applied_fields"]);
  app->applied_fields.assign(fields.begin(), fields.end());
  const Json& set = json[prefix + "apply_set"];
  app->apply_set = {std::string(set["name"].as_string()), set["ms"].as_int(),
                    static_cast<std::uint32_t>(set["pruned"].as_unsigned())};
  if (const Json* once = json.find(prefix + "canary_override")) {
    app->canary_override = {(*once)["version"].as_unsigned(), {}};
    for (const Json& weight : (*once)["own"].items()) {
      app->canary_override->own.push_back(static_cast<std::uint32_t>(weight.as_int()));
    }
  }
  app->image.digest = json[prefix + "image_digest"].as_string();
  app->image.refreshes = json[prefix + "image_refreshes"].as_bool();
  app->relocations = json[prefix + "relocations"].as_unsigned();
}

Json stored_app(const core::App& app) {
  if (app.priority != placement::default_priority || app.min_available != 0 || app.autoscale ||
      !app.allow_from.empty()) {
    core::App plain = app;  // these are stored beside the app
    plain.min_available = 0;
    plain.autoscale.reset();
    plain.allow_from.clear();
    plain.priority = placement::default_priority;
    return stored_app(plain);
  }
  if (is_pod(app)) {
    Json numbers = Json::array();
    for (const core::Port& port : app.ports) {
      numbers.push(port.number);
    }
    core::App pod = app;  // without what release 0.4.0 would reject there
    pod.progress_deadline = pod.min_healthy = Duration();
    pod.auto_revert = pod.stops_first = false;
    pod.canary_latency_milli = 0;
    return Json::object(
        {{"id", "/" + app.name}, {"pod", pod_to_json(pod).set("servicePorts", numbers)}});
  }
  Json json = app_without_canary(app);  // earlier releases refuse one there
  if (!app.keeps_result) {
    json.set("restartPolicy", to_string(app.restart));
  }
  return json;
}

Result<core::App> app_from_stored(const Json& json) { return app_from(json, record_format); }

std::string record_to_json(const core::Record& record, const std::vector<std::string>& blocks) {
  Json instances = Json::array();
  for (const core::Instance& instance : record.instances) {
    instances.push(instance_to_json(instance));
  }
  Json json = Json::object({{"format", blocks.empty() ? record_format : record_format_with_blocks},
                            {"app", stored_app(record.app)},
                            {"version", record.app.version},
                            {"times", times_of(record.app)},
                            {"by", record.app.changed_by},
                            {"removed", record.removed},
                            {"instances", instances}});
  // Beside the apps: older releases refuse what they do not know in them.
  if (!record.app.keeps_all_output) {
    json.set("output_moved", true);
  }
  if (record.former) {
    json.set("former", stored_app(*record.former));
    if (!record.former->keeps_all_output) {
      json.set("former_output_moved", true);
    }
    json.set("former_version", record.former->version);
    json.set("former_times", times_of(*record.former));
    json.set("former_by", record.former->changed_by);
  }
  if (const auto& move = record.move) {
    json.set("move", Json::object({{"place", move->place},
                                   {"agent_id", move->agent_id},
                                   {"agent", move->agent_name},
                                   {"version", move->version}}));
  }
  write_suspensions(record, &json);
  write_upgrade_beside(record.app, "", &json);
  if (!record.app.canary.empty()) {
    json.set("canary_step", record.canary_step).set("canary_passed", record.canary_passed);
  }
  if (record.former) {
    write_upgrade_beside(*record.former, "former_", &json);
  }
  if (!record.overtaken.empty()) {
    Json overtaken = Json::array();
    for (const core::App& app : record.overtaken) {
      Json one = Json::object({{"output_moved", !app.keeps_all_output}});
      write_version(app, &one);
      overtaken.push(std::move(one));
    }
    json.set("overtaken", std::move(overtaken));
  }
  if (!record.status.health.cause.reason.empty() || !record.status.deployments.empty()) {
    json.set("status", status_to_json(record.status));
  }
  if (!record.after.empty() || record.status.awaits_image) {
    json.set("after", list(record.after));
    json.set("held", record.held);
  }
  if (!record.places.empty() && *record.places.rbegin() != record.places.size()) {
    json.set("places", list(record.places));
  }
  if (!record.nodes.empty()) {
    json.set("nodes", nodes_to_json(record.nodes));
  }
  if (!blocks.empty()) {
    json.set("blocks", list(blocks));
  }
  return json::to_string(json);
}

std::string instances_to_json(const std::vector<core::Instance>& instances) {
  Json all = Json::array();
  for (const core::Instance& instance : instances) {
    all.push(instance_to_json(instance));
  }
  return json::to_string(all);
}

Result<std::vector<core::Instance>> instances_from_json(const std::string& text) {
  SYNOD_TRY_ASSIGN(const Json json, json::parse(text));
  std::vector<core::Instance> instances;
  for (const Json& instance : json.items()) {
    instances.push_back(instance_from_json(instance));
  }
  return instances;
}

std::size_t record_size_of(const core::App& app, const core::App* former) {
  core::Record largest;
  largest.app = app;
  if (former != nullptr) {
    largest.former = *former;
  }
  return record_to_json(largest).size();
}

std::optional<std::string> wrong_with_size(const core::App& app, const core::App* former) {
  const std::size_t size = record_size_of(app, former);
  return size <= limits::app_size.value
             ? std::nullopt
             : std::optional("/" + app.name + " takes " + std::to_string(size) +
                             " bytes: " + limits::past(limits::app_size));
}

Result<core::Record> record_from_json(const std::string& text, std::vector<std::string>* blocks) {
  SYNOD_TRY_ASSIGN(const Json json, json::parse(text));
  const std::int64_t format = json["format"].as_int();
  if (format < 1 || format > (blocks == nullptr ? record_format : record_format_with_blocks)) {
    return Error{ErrorCode::unsupported, "a record of format " + std::to_string(format)};
  }
  core::Record record;
  SYNOD_TRY_ASSIGN(record.app, read_version(json["app"], json, format));
  record.app.keeps_all_output = !json["output_moved"].as_bool();
  if (const Json* former = json.find("former")) {
    SYNOD_TRY_ASSIGN(record.former, app_from(*former, format));
    record.former->version = static_cast<std::uint64_t>(json["former_version"].as_int());
    read_times(json["former_times"], &*record.former);
    record.former->changed_by = std::string(json["former_by"].as_string());
    record.former->keeps_all_output = !json["former_output_moved"].as_bool();
  }
  for (const Json& one : json["overtaken"].items()) {
    SYNOD_TRY_ASSIGN(core::App app, read_version(one["app"], one, format));
    app.keeps_all_output = !one["output_moved"].as_bool();
    record.overtaken.push_back(std::move(app));
  }
  record.status = status_from_json(json["status"]);
  record.canary_step = static_cast<std::uint32_t>(json["canary_step"].as_int());
  record.canary_passed = json["canary_passed"].as_bool();
  if (record.former) {
    read_upgrade_beside(json, "former_", &*record.former);
  }
  if (const Json* move = json.find("move")) {
    record.move = {static_cast<std::uint32_t>((*move)["place"].as_int()),
                   std::string((*move)["agent_id"].as_string()),
                   std::string((*move)["agent"].as_string()), (*move)["version"].as_unsigned()};
  }
  read_suspensions(json, &record);
  record.removed = json["removed"].as_bool();
  record.after = words(json["after"]);
  record.held = static_cast<std::uint32_t>(json["held"].as_int());
  for (const Json& place : json["places"].items()) {
    record.places.insert(static_cast<std::uint32_t>(place.as_int()));
  }
  for (const Json& node : json["nodes"].items()) {
    record.nodes[static_cast<std::uint32_t>(node["place"].as_int())] = {
        std::string(node["agent_id"].as_string()), std::string(node["name"].as_string())};
  }
  for (const Json& instance : json["instances"].items()) {
    record.instances.push_back(instance_from_json(instance));
  }
  for (const Json& name : json["blocks"].items()) {
    blocks->emplace_back(name.as_string());
  }
  return record;
}

// --- deployments

Json steps_to_json(const core::Plan& plan) {
  Json steps = Json::array();
  for (const auto& step : plan.steps) {
    Json actions = Json::array();
    for (const core::Action& action : step) {
      actions.push(
          Json::object({{"action", core::to_string(action.kind)}, {"app", "/" + action.app}}));
    }
    steps.push(Json::object({{"actions", actions}}));
  }
  return steps;
}

std::string plan_to_json(const core::Plan& plan) {
  Json json = Json::object(
      {{"format", 1}, {"id", plan.id}, {"version", plan.at_ms}, {"steps", steps_to_json(plan)}});
  if (plan.on_hold) {
    json.set("held", true);
  }
  return json::to_string(json);
}

std::vector<std::vector<core::Action>> steps_from_json(const Json& json) {
  using Kind = core::Action::Kind;
  std::vector<std::vector<core::Action>> steps;
  for (const Json& step : json.items()) {
    std::vector<core::Action> actions;
    for (const Json& action : step["actions"].items()) {
      const std::string_view id = action["app"].as_string();
      for (const Kind kind : {Kind::start, Kind::scale, Kind::restart, Kind::stop}) {
        if (action["action"].as_string() == core::to_string(kind) && id.starts_with('/')) {
          actions.push_back({kind, std::string(id.substr(1))});
        }
      }
    }
    steps.push_back(std::move(actions));
  }
  return steps;
}

Result<core::Plan> plan_from_json(const std::string& text) {
  SYNOD_TRY_ASSIGN(const Json json, json::parse(text));
  if (json["format"].as_int() != 1) {
    return Error{ErrorCode::unsupported, "a deployment of another format"};
  }
  core::Plan plan{std::string(json["id"].as_string()),
                  json["version"].as_int(),
                  steps_from_json(json["steps"]),
                  {}};
  plan.on_hold = json["held"].as_bool();
  return plan;
}

// --- what was

namespace {

// {"at":MS,"app":...}; without "app" it was taken down then.
Json whole(const core::Then& then) {
  Json json = Json::object({{"at", then.at_ms}});
  if (then.app) {
    write_version(*then.app, &json);
  }
  return json;
}

// `json`, with one member in the place of another.
Json with_other(const Json& json, std::string_view member, std::string name, Json value) {
  Json other = Json::object();
  for (const auto& [key, kept] : json.members()) {
    if (key == member) {
      other.append_member(std::move(name), std::move(value));
    } else {
      other.append_member(key, kept);
    }
  }
  return other;
}

// Of a whole version, where the next one is this app. null: the next has it, and this one had not.
Json unlike(const Json& version, const Json& next) {
  Json differs = Json::object();
  const Json& app = version["app"];
  for (const auto& [name, value] : app.members()) {
    if (!(next[name] == value)) {
      differs.append_member(name, value);
    }
  }
  for (const auto& [name, value] : next.members()) {
    if (app.find(name) == nullptr) {
      differs.append_member(name, nullptr);
    }
  }
  return with_other(version, "app", "unlike", std::move(differs));
}

// What `unlike` began with.
Json like(const Json& version, const Json& next) {
  const Json& differs = version["unlike"];
  std::set<std::string_view> named;
  for (const auto& [name, value] : differs.members()) {
    named.insert(name);
  }
  Json app = Json::object();
  for (const auto& [name, value] : next.members()) {
    if (!named.contains(name)) {
      app.append_member(name, value);
    }
  }
  for (const auto& [name, value] : differs.members()) {
    if (!value.is_null()) {
      app.append_member(name, value);
    }
  }
  return with_other(version, "unlike", "app", std::move(app));
}

void add_version(Json version, std::vector<Json>* newest_first) {
  const bool follows = version.find("app") != nullptr && !newest_first->empty() &&
                       newest_first->front().find("app") != nullptr;
  if (follows) {
    newest_first->front() = unlike(newest_first->front(), version["app"]);
  }
  newest_first->insert(newest_first->begin(), std::move(version));
}

// The next older version is stored as a difference to the one that goes.
void drop_version(std::size_t at, std::vector<Json>* newest_first) {
  const Json dropped = std::move((*newest_first)[at]);
  const auto older = newest_first->erase(newest_first->begin() + static_cast<std::ptrdiff_t>(at));
  if (older == newest_first->end() || older->find("unlike") == nullptr) {
    return;
  }
  if (dropped.find("app") != nullptr) {
    *older = like(*older, dropped["app"]);
    return;
  }
  Json differs = dropped["unlike"];
  for (const auto& [name, value] : (*older)["unlike"].members()) {
    differs.set(name, value);
  }
  older->set("unlike", std::move(differs));
}

void drop_old_versions(std::vector<Json>* newest_first) {
  std::vector<std::int64_t> definitions;
  for (const Json& version : *newest_first) {
    const auto& times = version["times"].items();
    definitions.push_back((times.size() == 3 ? times[1] : version["at"]).as_int());
  }
  const std::vector<bool> keep = versions_to_keep(definitions);
  for (std::size_t i = keep.size(); i-- > 0;) {
    if (!keep[i]) {
      drop_version(i, newest_first);
    }
  }
}

// As they are written today. Format 1 had all of them whole, the oldest first.
Result<std::vector<Json>> versions_in(const std::string& text) {
  std::vector<Json> newest_first;
  if (text.empty()) {
    return newest_first;
  }
  SYNOD_TRY_ASSIGN(const Json json, json::parse(text));
  const std::int64_t format = json["format"].as_int();
  if (format != 1 && format != 2) {
    return Error{ErrorCode::unsupported, "versions of another format"};
  }
  if (format == 2) {
    newest_first = json["versions"].items();
  }
  for (const Json& one : format == 1 ? json["versions"].items() : Json::Array()) {
    add_version(one, &newest_first);
  }
  return newest_first;
}

}  // namespace

std::string past_with(const std::string& text, const core::Versions& more, std::size_t size_max) {
  // What cannot be read is of no use to anybody: it is replaced.
  std::vector<Json> versions = versions_in(text).value_or({});
  for (const core::Then& then : more) {
    add_version(whole(then), &versions);
  }
  drop_old_versions(&versions);
  std::string all = R"({"format":2,"versions":[)";
  for (std::size_t i = 0; i < versions.size(); ++i) {
    const std::string one = json::to_string(versions[i]);
    if (i != 0 && all.size() + one.size() + 3 > size_max) {
      break;
    }
    all += (i == 0 ? "" : ",") + one;
  }
  return all + "]}";
}

Result<core::Versions> past_from_json(const std::string& text) {
  SYNOD_TRY_ASSIGN(const std::vector<Json> newest_first, versions_in(text));
  core::Versions versions;
  Json app;  // the next one
  for (const Json& one : newest_first) {
    core::Then then{one["at"].as_int(), std::nullopt};
    if (one.find("app") != nullptr || one.find("unlike") != nullptr) {
      app = one.find("app") != nullptr ? one["app"] : like(one, app)["app"];
      SYNOD_TRY_ASSIGN(then.app, read_version(app, one, record_format));
    }
    versions.push_back(std::move(then));
  }
  std::reverse(versions.begin(), versions.end());
  return versions;
}

std::string group_to_json(const core::GroupVersions& versions) {
  Json all = Json::array();
  for (const core::GroupThen& then : versions) {
    Json one = Json::object({{"at", then.at_ms}});
    if (then.dependencies) {
      one.set("dependencies", list(*then.dependencies));
    }
    all.push(std::move(one));
  }
  return json::to_string(Json::object({{"format", 1}, {"versions", all}}));
}

Result<core::GroupVersions> group_from_json(const std::string& text) {
  SYNOD_TRY_ASSIGN(const Json json, json::parse(text));
  if (json["format"].as_int() != 1 || json["versions"].items().empty()) {
    return Error{ErrorCode::unsupported, "a group of another format"};
  }
  core::GroupVersions versions;
  for (const Json& one : json["versions"].items()) {
    core::GroupThen then{one["at"].as_int(), std::nullopt};
    if (const Json* dependencies = one.find("dependencies")) {
      const std::set<std::string> all = words(*dependencies);
      then.dependencies.emplace(all.begin(), all.end());
    }
    versions.push_back(std::move(then));
  }
  return versions;
}

Result<std::map<std::string, core::GroupVersions>> old_groups_from_json(const std::string& text) {
  SYNOD_TRY_ASSIGN(const Json json, json::parse(text));
  if (json["format"].as_int() != 1) {
    return Error{ErrorCode::unsupported, "groups of another format"};
  }
  std::map<std::string, core::GroupVersions> groups;
  std::set<std::string> there;
  for (const Json& one : json["versions"].items()) {
    const std::int64_t at_ms = one["at"].as_int();
    std::set<std::string> gone = std::exchange(there, {});
    for (const auto& [name, dependencies] : one["groups"].members()) {
      const std::set<std::string> all = words(dependencies);
      const std::vector<std::string> sorted(all.begin(), all.end());
      core::GroupVersions& versions = groups[name];
      if (versions.empty() || versions.back().dependencies != sorted) {
        versions.push_back({at_ms, sorted});
      }
      gone.erase(name);
      there.insert(name);
    }
    for (const std::string& name : gone) {
      groups[name].push_back({at_ms, std::nullopt});
    }
  }
  return groups;
}

}  // namespace synod::services
