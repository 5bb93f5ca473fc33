#include "orchestration/controllers/volumes/api.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "orchestration/containerizer/volume_seeds.h"
#include "orchestration/controllers/volumes/backup_targets.h"
#include "orchestration/controllers/volumes/listing.h"
#include "orchestration/controllers/volumes/restore_plan.h"
#include "orchestration/controllers/volumes/sites.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/unknown_volumes.h"
#include "orchestration/services/explain/idempotency.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/author.h"

namespace synod::services::volume_ops {
namespace {

constexpr std::size_t volume_name_size_max = 200;
constexpr std::int64_t keep_s_default = std::int64_t{7} * 86'400;
constexpr std::int64_t keep_s_max = std::int64_t{3650} * 86'400;

http::Response failure_response(const Error& error) {
  const int status = error.code == ErrorCode::invalid_argument    ? 422
                     : error.code == ErrorCode::permission_denied ? 403
                     : error.code == ErrorCode::not_found         ? 404
                                                                  : 409;
  return answer(status, failure_document(error));
}

Status may_change(const access::Pass& pass, const std::string& place) {
  const auto no = pass.judge(access::Right::change, place);
  return no ? Status(Error{ErrorCode::permission_denied, no->text}) : Status();
}

// Its data is for callers who are trusted as far as the one who has begun it.
bool may_follow(const access::Pass& pass, const Operation& operation) {
  return pass.may(access::Right::change, operation.place) &&
         (operation.is_restricted || pass.may_everywhere(access::Right::own));
}

// As Docker's.
bool is_volume_name(const std::string& name) {
  const auto is_plain = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; };
  return !name.empty() && name.size() <= volume_name_size_max && is_plain(name.front()) &&
         std::ranges::all_of(
             name, [&](char c) { return is_plain(c) || c == '_' || c == '.' || c == '-'; });
}

// Its plan takes the place of the consent that other operations ask for.
Status read_restore(const json::Value& body, Request* request) {
  const json::Value& given = body["restore"];
  const std::set<std::string> fields = {"id",       "scope", "plan", "keep_s",
                                        "state_in", "undo",  "more", "checked"};
  for (const auto& [name, value] : given.members()) {
    if (!fields.contains(name)) {
      return Error{ErrorCode::invalid_argument, "unknown field \"restore." + name + "\""};
    }
  }
  const std::string id(given["id"].as_string());
  const std::string_view scope = given["scope"].as_string();
  const std::int64_t keep_s = given["keep_s"].as_int(keep_s_default);
  if (request->kind != Kind::restore || id.size() != 8 ||
      id.find_first_not_of("0123456789abcdef") != std::string::npos || keep_s < 0 ||
      keep_s > keep_s_max || (!scope.empty() && scope != "lost" && scope != "all")) {
    return Error{ErrorCode::invalid_argument,
                 "restore has an id of eight hexadecimal digits, keep_s of at most ten years, and "
                 "the scope lost or all"};
  }
  const std::string undone(given["undo"].as_string());
  request->scope = scope.empty() ? Scope::by_default : scope == "lost" ? Scope::lost : Scope::all;
  request->only_plans = given["plan"].as_bool();
  request->has_consent = true;
  std::string subject = fmt::format("{} {}{}", request->target, request->volume_id, undone);
  for (const json::Value& saved : request->manifest["instances"].items()) {
    subject += fmt::format(" {}", saved["instance"].as_int());
  }
  request->restore = {.id = id,
                      .subject = subject,
                      .awaits_state = !given["state_in"].items().empty(),
                      .undoes = undone,
                      .keep_ms = keep_s * 1000,
                      .is_checked = given["checked"].as_bool()};
  for (const json::Value& place : given["state_in"].items()) {
    request->restore.state_in.emplace(place.as_string());
  }
  return {};
}

Result<Request> request_of(const json::Value& body) {
  const std::set<std::string> fields = {
      "kind",           "app",          "instance",   "agent_id",   "volume",
      "path",           "live",         "yes",        "manifest",   "force",
      "only",           "volume_id",    "host_paths", "restricted", "if_stopped",
      "with_instances", "with_volumes", "held",       "queue",      "restore"};
  for (const auto& [name, value] : body.members()) {
    if (!fields.contains(name)) {
      return Error{ErrorCode::invalid_argument, "unknown field \"" + name + "\""};
    }
  }
  Request request;
  const auto kind = kind_named(body["kind"].as_string());
  request.kind = kind.value_or(Kind::backup);
  request.target = body["app"].as_string();
  request.volume_id = body["volume_id"].as_string();
  request.is_restricted = body["restricted"].as_bool();
  request.path = body["path"].as_string();
  request.with_host_paths = body["host_paths"].as_bool();
  for (const auto& [field, names] : {std::pair("only", &request.only),
                                     {"with_instances", &request.with_instances},
                                     {"with_volumes", &request.with_volumes},
                                     {"held", &request.held}}) {
    for (const json::Value& name : body[field].items()) {
      names->emplace(name.as_string());
    }
  }
  request.queues = body["queue"].as_bool();
  request.agent_id = body["agent_id"].as_string();
  request.volume = body["volume"].as_string();
  request.is_live = body["live"].as_bool();
  request.has_consent = body["yes"].as_bool();
  request.force = body["force"].as_bool();
  request.if_stopped = body["if_stopped"].as_bool();
  request.manifest = body["manifest"];
  if (!body["instance"].is_null()) {
    request.instance = static_cast<std::uint32_t>(
        std::clamp<std::int64_t>(body["instance"].as_int(), 0, INT32_MAX));
  }
  SYNOD_TRY(body["restore"].is_null() ? Status() : read_restore(body, &request));
  const bool copies = kind == Kind::backup || kind == Kind::restore;
  const char* fault = !kind ? "kind must be backup, restore, import, move or remove"
                      : request.is_live && kind != Kind::backup        ? "only a backup can be live"
                      : kind == Kind::move && request.agent_id.empty() ? "a move needs agent_id"
                      : !request.only.empty() && !copies ? "only applies to a backup or restore"
                      : request.is_joint() && !copies
                          ? "with_instances and with_volumes apply to a backup or restore"
                      : (kind == Kind::backup || kind == Kind::remove) && !request.agent_id.empty()
                          ? "agent_id does not apply"
                      : kind == Kind::import && !is_volume_name(request.volume)
                          ? "a volume's name has letters, digits, _, . and -"
                          : nullptr;
  return fault == nullptr ? Result<Request>(std::move(request))
                          : Error{ErrorCode::invalid_argument, fault};
}

std::string origins_of(const Situation& situation, const std::vector<Site>& sites) {
  std::string text = std::to_string(situation.target.instances);
  for (const Site& site : sites) {
    text += " " + situation.set_of(site.instance).agent_id;
  }
  return text;
}

// The row of a listing; null if it has none.
json::Value row_at(const json::Value& listed, const std::string& agent, const std::string& path) {
  for (const json::Value& one : listed[path.starts_with('/') ? "directories" : "volumes"].items()) {
    const std::string its = one["path"].is_null() && one["type"].as_string() == "named"
                                ? std::string(named_directory).append(one["name"].as_string())
                                : std::string(one["path"].as_string());
    if (one["agent_id"].as_string() == agent && its == path) {
      return one;
    }
  }
  return {};
}

http::Action operation_action(const http::Request& request) {
  const json::Value body = json::parse(request.body).value_or({});
  const std::string app(body["app"].as_string());
  return {.call = "volume " + std::string(body["kind"].as_string()),
          .subject = app.empty() ? std::string(body["volume"].as_string()) : app};
}

}  // namespace

void VolumeApi::serve(http::Router& router) {
  const auto on = [&](const char* method, const std::string& path, access::Right right, Work work) {
    router.add(method, path, {right, access::Where::behind},
               operations::leader_route(
                   leader_status_, [this, work](const http::Request& request, http::Responder to) {
                     (this->*work)(request, std::make_shared<http::Responder>(std::move(to)));
                   }));
  };
  using access::Right;
  const std::string volumes = "/synod/v1/stored-volumes";
  const std::string operations = "/synod/v1/volume-operations";
  on("GET", volumes, Right::read, &VolumeApi::list_volumes);
  on("DELETE", volumes, Right::change, &VolumeApi::remove_volume);
  on("GET", operations, Right::see, &VolumeApi::list_operations);
  on("POST", operations, Right::change, &VolumeApi::begin);
  on("GET", operations + "/{id}", Right::change, &VolumeApi::show);
  on("POST", operations + "/{id}", Right::change, &VolumeApi::exchange);
  on("DELETE", operations + "/{id}", Right::change, &VolumeApi::cancel);
  router.describe("POST", operations, operation_action);
  router.describe("POST", operations + "/{id}", http::read_only);
  router.describe("DELETE", volumes, [](const http::Request& request) {
    return http::Action{.changes = query_of(request, "dryRun") != "true",
                        .call = "volume remove",
                        .subject = query_of(request, "volume")};
  });
}

void VolumeApi::list_volumes(const http::Request& request, const Reply& to) {
  const std::string only = query_of(request, "app");
  const auto entry = core_.apps().find(only);
  const bool has_volumes =
      entry == core_.apps().end()
          ? !core_.volumes().owned_by({volumes::Owner::Kind::project, only}).empty()
          : is_stateful(entry->second) || !core::recorded_claims(entry->second.app).empty();
  if (!only.empty() && (!has_volumes || !request.pass.may(access::Right::read, "/" + only))) {
    return to->respond(
        failure_response({ErrorCode::not_found, "there is no app \"" + only + "\" with volumes"}));
  }
  inventory_.look([this, to, only, pass = request.pass, sizes = flag(request, "sizes", true),
                   targets = flag(request, "targets", false),
                   around = query_of(request, "around")](Result<Facts> facts) {
    if (!facts) {
      return to->respond(refusal(503, facts.error().message));
    }
    facts->has_sizes = sizes;
    Request asked;
    asked.target = only;
    std::set<std::string> ids;
    if (around.empty()) {
      for (const AgentFacts& agent : facts->agents) {
        ids.insert(agent.id);
      }
    } else {
      Situation before{core_, asked, pass, *facts, is_in_project_};
      ids = narrow_to_backups(around, &before);
    }
    inventory_.list(*std::move(facts), ids, [=, this](const Facts& listed) {
      Situation situation{core_, asked, pass, listed, is_in_project_};
      if (!around.empty()) {
        narrow_to_backups(around, &situation);  // again: the listing adopts anonymous volumes
      }
      json::Value document = volumes_document(situation, controller_.records());
      if (targets) {
        document.set("targets", backup_targets(situation)).set("jobs", job_volumes(situation));
        document.set("awaits_nodes", !core::awaited_nodes(core_).empty());
      }
      to->respond(answer(200, document));
    });
  });
}

// One that no instance has. With `group`, the agent keeps it if it is another project's.
// `dryRun` only checks the permission that it will need once its app is deleted.
// `forget` only drops the record that the project has it there.
void VolumeApi::remove_volume(const http::Request& request, const Reply& to) {
  const std::string agent = query_of(request, "agent_id");
  const std::string path = query_of(request, "volume");
  const std::string group = query_of(request, "group");
  if (query_of(request, "forget") == "true" && query_of(request, "dryRun") != "true") {
    if (const auto no =
            request.pass.judge(access::Right::change, group.starts_with('/') ? group : "/")) {
      return to->respond(failure_response({ErrorCode::permission_denied, no->text}));
    }
    const volumes::Volume* known = core_.volumes().find({agent, path.substr(path.find('/') + 1)});
    if (known != nullptr && known->is_live() && (group.empty() || place_of(*known) == group)) {
      inventory_.mark(known->key(), volumes::State::set_aside);
    }
    return controller_.when_stored([to] { to->respond(answer(200, json::Value::object())); });
  }
  const auto remove = [this, request, to](const Facts& facts) {
    remove_listed(request, facts, to);
  };
  inventory_.look([this, to, agent, remove](Result<Facts> facts) {
    facts ? inventory_.list({facts->agents, false}, {agent}, remove)
          : to->respond(refusal(503, facts.error().message));
  });
}

void VolumeApi::remove_listed(const http::Request& request, const Facts& facts, const Reply& to) {
  const std::string agent = query_of(request, "agent_id");
  const std::string path = query_of(request, "volume");
  const std::string group = query_of(request, "group");
  const bool is_dry = query_of(request, "dryRun") == "true";
  const bool is_directory = path.starts_with('/');
  const volumes::Key key{agent, is_directory ? path : path.substr(path.find('/') + 1)};
  const bool only_marks = core_.volumes().find(key) != nullptr && group.empty() &&
                          (is_directory || !facts.is_reachable(agent));
  if (const AgentFacts* its = facts.find(agent); its != nullptr && !its->volumes && !only_marks) {
    return to->respond(failure_response({ErrorCode::io, its->volumes.error().message}));
  }
  const json::Value row = row_at(
      volumes_document({core_, Request(), access::Pass::to_all(), facts, is_in_project_}, {}),
      agent, path);
  const std::string owner(row["owner"].as_string());
  if (row.is_null() || !request.pass.may(access::Right::read, owner)) {
    return to->respond(
        failure_response({ErrorCode::not_found, "that agent lists no volume " + path}));
  }
  const std::string instance(row["instance"].as_string());
  // Data without an owner may be anybody's.
  const bool will_have_none = is_dry && row["project"].as_string().empty() &&
                              row["namespace"].as_string().empty() && !row["size_bytes"].is_null();
  const auto no = owner == "/" || will_have_none ? request.pass.judge(access::Right::own, "/")
                                                 : request.pass.judge(access::Right::change, owner);
  if (is_dry && !no) {
    return to->respond(answer(200, json::Value::object()));
  }
  if (no || (!instance.empty() && row["state"].as_string() != "missing")) {
    return to->respond(
        failure_response(no ? Error{ErrorCode::permission_denied, no->text}
                            : Error{ErrorCode::busy, path + " belongs to " + instance}));
  }
  if (row["state"].as_string() == "missing" && !row["id"].is_null() && group.empty() &&
      request.pass.may(access::Right::change, place_of(*core_.volumes().find(key)))) {
    inventory_.mark(key, std::nullopt);  // its agent would refuse while a task tries to start
    return controller_.when_stored([to] { to->respond(answer(200, json::Value::object())); });
  }
  if (only_marks) {
    // Its agent has not confirmed whose it is, so a team only gives it up.
    const bool deletes = !is_directory && request.pass.may_everywhere(access::Right::own);
    inventory_.mark(key, deletes ? volumes::State::deleting : volumes::State::set_aside);
    return controller_.when_stored([to, deletes] {
      to->respond(answer(200, json::Value::object({{"copy", deletes ? "deleting" : "set_aside"}})));
    });
  }
  agents_.ask(agent, "DELETE",
              "?volume=" + http::percent_encode(path) + "&group=" + http::percent_encode(group), {},
              [=, this](const Result<Bytes>& removed) {
                if (removed && json::parse(*removed).value_or({})["kept_for"].as_string().empty()) {
                  inventory_.mark(key, std::nullopt);
                }
                to->respond(removed ? http::json_response(200, *removed)
                                    : failure_response(removed.error()));
              });
}

void VolumeApi::list_operations(const http::Request& request, const Reply& to) {
  json::Value rows = json::Value::array();
  for (const auto& [id, operation] : controller_.records().operations) {
    if (request.pass.may(access::Right::see, operation.place)) {
      rows.push(operation_document(operation));
    }
  }
  to->respond(answer(200, json::Value::object({{"operations", std::move(rows)}})));
}

Result<Situation> VolumeApi::situation_of(const Planning& planning, const Request& request) const {
  Situation situation{core_, request, planning.pass, planning.facts, is_in_project_};
  situation.why_no_secrets = why_no_secrets_;
  if (!request.restore.undoes.empty()) {
    const auto undone = controller_.records().operations.find(request.restore.undoes);
    if (undone == controller_.records().operations.end() ||
        !may_follow(planning.pass, undone->second)) {
      return Error{ErrorCode::not_found, "there is no such restore that you may undo"};
    }
    situation.target.place = undone->second.place;
    return situation;
  }
  SYNOD_TRY_ASSIGN(situation.target, find_target(situation));
  const std::string advice = "name the path that is to own the volume: --for /NAMESPACE";
  if (const Status may = may_change(planning.pass, situation.target.place); !may) {
    const bool lacks_owner = request.kind == Kind::import && request.path.empty();
    return lacks_owner ? Error{may.error().code, may.error().message + "; " + advice} : may.error();
  }
  SYNOD_TRY(check_companions(situation));
  if (situation.is_restricted() && situation.target.place == "/") {
    return Error{ErrorCode::invalid_argument, advice};
  }
  return situation;
}

void VolumeApi::begin(const http::Request& request, const Reply& to) {
  http::Response refused;
  const auto body = body_of(request, &refused);
  if (!body) {
    return to->respond(std::move(refused));
  }
  const auto planning = std::make_shared<Planning>(
      Planning{{}, author_of(request), to, id_of_request(request), request.pass});
  json::Value::Array bodies = {*body};
  for (json::Value more : (*body)["restore"]["more"].items()) {
    for (const char* common : {"kind", "force", "restricted"}) {
      more.set(common, (*body)[common]);
    }
    bodies.push_back(more.set("restore", json::Value((*body)["restore"]).set("more", {})));
  }
  for (const json::Value& one : bodies) {
    auto asked = request_of(one);
    if (!asked) {
      return to->respond(failure_response(asked.error()));
    }
    planning->members.push_back({*std::move(asked)});
  }
  const auto situation = situation_of(*planning, planning->request());
  if (!situation) {
    return to->respond(failure_response(situation.error()));
  }
  if (answer_repetition(*planning, situation->target.place)) {
    return;
  }
  inventory_.look([this, planning](Result<Facts> facts) {
    if (!facts) {
      return planning->to->respond(refusal(503, facts.error().message));
    }
    planning->facts = *std::move(facts);
    list_origins(planning, [this, planning] {
      if (!planning->request().restore.undoes.empty()) {
        return finish_plan(planning);
      }
      snapshots_(forecast::Freshness::current,
                 [this, planning](const forecast::SnapshotPtr& snapshot) {
                   choose_agents(planning, snapshot.get());
                 });
    });
  });
}

bool VolumeApi::answer_repetition(const Planning& planning, const std::string& place) {
  const auto& all = controller_.records().operations;
  const auto earlier = all.find(planning.id);
  if (earlier == all.end()) {
    return answer_repeated_restore(planning);
  }
  if (!may_follow(planning.pass, earlier->second) ||
      earlier->second.kind != planning.request().kind || earlier->second.place != place) {
    planning.to->respond(failure_response({ErrorCode::busy, "the idempotency key is in use"}));
    return true;
  }
  controller_.confirm(planning.id, [to = planning.to](const Operation& stored) {
    to->respond(answer(200, operation_document(stored)));
  });
  return true;
}

// An upload ends with its client. Any later step is continued, and none is done twice.
bool VolumeApi::answer_repeated_restore(const Planning& planning) {
  const Restore& asked = planning.request().restore;
  for (const auto& [id, earlier] : controller_.records().operations) {
    if (!asked.is_staged() || planning.request().only_plans || earlier.restore.id != asked.id ||
        earlier.restore.subject != asked.subject || !may_follow(planning.pass, earlier)) {
      continue;
    }
    if (earlier.step == Step::uploading) {
      static_cast<void>(controller_.cancel(id));  // it has not begun to commit
    } else if (!earlier.failure || earlier.restore.has_replaced) {
      controller_.confirm(id, [to = planning.to](const Operation& stored) {
        to->respond(answer(200, operation_document(stored)));
      });
      return true;
    }
  }
  return false;
}

void VolumeApi::list_origins(const std::shared_ptr<Planning>& planning,
                             const std::function<void()>& then) {
  std::set<std::string> ids;
  for (const Member& member : planning->members) {
    if (const auto situation = situation_of(*planning, member.request);
        situation && member.request.scope != Scope::all) {
      for (const auto& [number, set] : situation->target.sets) {
        ids.insert(set.agent_id);
      }
    }
  }
  const auto& all = controller_.records().operations;
  if (const auto undone = all.find(planning->request().restore.undoes); undone != all.end()) {
    for (const Part& part : undone->second.parts) {
      ids.insert({part.to_agent, part.former_agent});
    }
  }
  if (ids.empty()) {
    return then();
  }
  planning->facts.has_sizes = false;
  inventory_.list(planning->facts, ids, [planning, then](Facts facts) {
    planning->facts = std::move(facts);
    then();
  });
}

void VolumeApi::choose_agents(const std::shared_ptr<Planning>& planning,
                              const forecast::Snapshot* snapshot) {
  std::set<std::string> ids;
  Relocations relocations;
  for (Member& member : planning->members) {
    const auto situation = situation_of(*planning, member.request);
    auto sites = situation ? choose_sites(*situation, snapshot, &relocations) : situation.error();
    if (!sites) {
      return planning->to->respond(failure_response(sites.error()));
    }
    member.sites = *std::move(sites);
    member.origins = origins_of(*situation, member.sites);
    for (const Site& site : member.sites) {
      ids.insert({site.agent_id, situation->set_of(site.instance).agent_id});
    }
  }
  // Measuring reads the directories of all volumes of the agent.
  planning->facts.has_sizes = planning->request().kind != Kind::backup;
  inventory_.list(planning->facts, ids, [this, planning](Facts facts) {
    planning->facts = std::move(facts);
    finish_plan(planning);
  });
}

Result<Operation> VolumeApi::plan_members(const Planning& planning, const Situation& first) const {
  const Restore& restore = planning.request().restore;
  if (!restore.undoes.empty()) {
    return plan_undo(first, controller_.records(), controller_.wall().millis);
  }
  std::vector<Operation> plans;
  for (const Member& member : planning.members) {
    SYNOD_TRY_ASSIGN(const Situation situation, situation_of(planning, member.request));
    // Another operation may have ended while the agents were asked.
    if (origins_of(situation, member.sites) != member.origins) {
      return Error{ErrorCode::busy,
                   situation.target.name + " has just been changed; repeat the command"};
    }
    SYNOD_TRY_ASSIGN(plans.emplace_back(), plan(situation, member.sites));
  }
  return restore.is_staged() ? joined_restore(first, std::move(plans), controller_.records())
                             : plans.front();
}

void VolumeApi::finish_plan(const std::shared_ptr<Planning>& planning) {
  const auto situation = situation_of(*planning, planning->request());
  if (!situation) {
    return planning->to->respond(failure_response(situation.error()));
  }
  if (answer_repetition(*planning, situation->target.place)) {
    return;
  }
  auto operation = plan_members(*planning, *situation);
  if (!operation) {
    return planning->to->respond(failure_response(operation.error()));
  }
  operation->id = planning->id;
  operation->by = planning->by;
  if (planning->request().only_plans) {
    std::vector<const json::Value*> manifests;
    manifests.reserve(planning->members.size());
    for (const Member& member : planning->members) {
      manifests.push_back(&member.request.manifest);
    }
    const std::vector<std::string> lines = describe_restore(*situation, *operation, manifests);
    return planning->to->respond(
        answer(200, operation_document(*operation)
                        .set("plan", json::Value::Array(lines.begin(), lines.end()))));
  }
  const Status begun = controller_.begin(*std::move(operation), planning->request().queues,
                                         [to = planning->to](const Operation& stored) {
                                           to->respond(answer(200, operation_document(stored)));
                                         });
  if (!begun) {
    planning->to->respond(failure_response(begun.error()));
  }
}

const Operation* VolumeApi::find(const http::Request& request, const Reply& to) {
  const auto& all = controller_.records().operations;
  const auto found = all.find(request.params.at("id"));
  if (found == all.end() || !may_follow(request.pass, found->second)) {
    to->respond(failure_response({ErrorCode::not_found, "there is no such volume operation"}));
    return nullptr;
  }
  controller_.touch(found->first);
  return &found->second;
}

void VolumeApi::show(const http::Request& request, const Reply& to) {
  if (const Operation* operation = find(request, to)) {
    json::Value shown = operation_document(*operation);
    to->respond(answer(200, shown.set("waits_for", controller_.waits_for(operation->id))));
  }
}

void VolumeApi::exchange(const http::Request& request, const Reply& to) {
  const std::string text = query_of(request, "piece");
  std::uint64_t number = UINT64_MAX;
  std::from_chars(text.data(), text.data() + text.size(), number);
  if (const Operation* operation = find(request, to)) {
    controller_.exchange(operation->id, number, request.body, [to](Result<Bytes> piece) {
      to->respond(piece ? http::Response{200,
                                         {{"Content-Type", "application/octet-stream"}},
                                         *std::move(piece)}
                        : failure_response(piece.error()));
    });
  }
}

void VolumeApi::cancel(const http::Request& request, const Reply& to) {
  if (const Operation* operation = find(request, to)) {
    const Status cancelled = controller_.cancel(operation->id);
    to->respond(cancelled ? answer(200, operation_document(*operation))
                          : failure_response(cancelled.error()));
  }
}

}  // namespace synod::services::volume_ops
