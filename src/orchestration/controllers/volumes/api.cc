#include "orchestration/controllers/volumes/api.h"

#include <algorithm>
#include <charconv>

#include "orchestration/containerizer/volume_seeds.h"
#include "orchestration/controllers/volumes/listing.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/explain/idempotency.h"
#include "orchestration/services/forecast/volume_forecast.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/author.h"

namespace synod::services::volume_ops {
namespace {

constexpr std::size_t volume_name_size_max = 200;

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

Result<Request> request_of(const json::Value& body) {
  const std::set<std::string> fields = {"kind", "app",  "instance", "agent_id", "volume",
                                        "path", "live", "yes",      "manifest", "force"};
  for (const auto& [name, value] : body.members()) {
    if (!fields.contains(name)) {
      return Error{ErrorCode::invalid_argument, "unknown field \"" + name + "\""};
    }
  }
  Request request;
  const auto kind = kind_named(body["kind"].as_string());
  request.kind = kind.value_or(Kind::backup);
  request.agent_id = body["agent_id"].as_string();
  request.volume = body["volume"].as_string();
  request.is_live = body["live"].as_bool();
  request.has_consent = body["yes"].as_bool();
  request.force = body["force"].as_bool();
  request.manifest = body["manifest"];
  if (!body["instance"].is_null()) {
    request.instance = static_cast<std::uint32_t>(
        std::clamp<std::int64_t>(body["instance"].as_int(), 0, INT32_MAX));
  }
  const char* fault = !kind ? "kind must be backup, restore, import, move or remove"
                      : request.is_live && kind != Kind::backup        ? "only a backup can be live"
                      : kind == Kind::move && request.agent_id.empty() ? "a move needs agent_id"
                      : (kind == Kind::backup || kind == Kind::remove) && !request.agent_id.empty()
                          ? "agent_id does not apply"
                      : kind == Kind::import && !is_volume_name(request.volume)
                          ? "a volume's name has letters, digits, _, . and -"
                          : nullptr;
  return fault == nullptr ? Result<Request>(std::move(request))
                          : Error{ErrorCode::invalid_argument, fault};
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
  if (const auto entry = core_.apps().find(only);
      !only.empty() && (entry == core_.apps().end() || !is_stateful(entry->second) ||
                        !request.pass.may(access::Right::read, "/" + only))) {
    return to->respond(
        failure_response({ErrorCode::not_found, "there is no app \"" + only + "\" with volumes"}));
  }
  agents_.look([this, to, only, pass = request.pass,
                sizes = flag(request, "sizes", true)](Result<Facts> facts) {
    if (!facts.ok()) {
      return to->respond(refusal(503, facts.error().message));
    }
    facts->has_sizes = sizes;
    std::set<std::string> ids;
    for (const AgentFacts& agent : facts->agents) {
      ids.insert(agent.id);
    }
    agents_.list(*std::move(facts), ids, [=, this](const Facts& listed) {
      to->respond(answer(
          200, volumes_document(stateful_apps(core_), listed, controller_.records(), pass, only)));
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
  const bool is_dry = query_of(request, "dryRun") == "true";
  const std::string name = path.substr(path.find('/') + 1);
  if (query_of(request, "forget") == "true" && !is_dry) {
    if (const auto no =
            request.pass.judge(access::Right::change, group.starts_with('/') ? group : "/")) {
      return to->respond(failure_response({ErrorCode::permission_denied, no->text}));
    }
    controller_.forget_volume(group, name, agent);
    return to->respond(answer(200, json::Value::object()));
  }
  const auto remove = [=, this, pass = request.pass](const Facts& facts) {
    if (const AgentFacts* its = facts.find(agent); its != nullptr && !its->volumes.ok()) {
      return to->respond(failure_response({ErrorCode::io, its->volumes.error().message}));
    }
    const json::Value listed =
        volumes_document(stateful_apps(core_), facts, {}, access::Pass::to_all(), "");
    const auto& rows = listed["volumes"].items();
    const auto row = std::ranges::find_if(rows, [&](const json::Value& one) {
      return one["agent_id"].as_string() == agent && one["path"].as_string() == path;
    });
    const std::string owner(row == rows.end() ? "/" : (*row)["owner"].as_string());
    if (row == rows.end() || !pass.may(access::Right::read, owner)) {
      return to->respond(
          failure_response({ErrorCode::not_found, "that agent lists no volume " + path}));
    }
    const std::string instance((*row)["instance"].as_string());
    // Data without an owner may be anybody's.
    const bool will_have_none =
        is_dry && (*row)["project"].as_string().empty() && (*row)["namespace"].as_string().empty();
    const auto no = owner == "/" || will_have_none ? pass.judge(access::Right::own, "/")
                                                   : pass.judge(access::Right::change, owner);
    if (is_dry && !no) {
      return to->respond(answer(200, json::Value::object()));
    }
    if (no || !instance.empty()) {
      return to->respond(
          failure_response(no ? Error{ErrorCode::permission_denied, no->text}
                              : Error{ErrorCode::busy, path + " belongs to " + instance}));
    }
    agents_.ask(
        agent, "DELETE",
        "?volume=" + http::percent_encode(path) + "&group=" + http::percent_encode(group), {},
        [=, this](const Result<Bytes>& removed) {
          if (removed.ok() && json::parse(*removed).value_or({})["kept_for"].as_string().empty()) {
            controller_.forget_volume("", name, agent);
          }
          to->respond(removed.ok() ? http::json_response(200, *removed)
                                   : failure_response(removed.error()));
        });
  };
  agents_.look([this, to, agent, remove](Result<Facts> facts) {
    facts.ok() ? agents_.list({facts->agents, false}, {agent}, remove)
               : to->respond(refusal(503, facts.error().message));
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

Result<Situation> VolumeApi::situation_of(const http::Request& request,
                                          const json::Value& body) const {
  Situation situation;
  SYNOD_TRY_ASSIGN(situation.request, request_of(body));
  Request& wanted = situation.request;
  situation.apps = stateful_apps(core_);
  const std::string name(body["app"].as_string());
  wanted.place = access::place_of_app(
      std::string(wanted.kind == Kind::import ? body["path"].as_string() : name));
  const auto entry = core_.apps().find(name);
  const bool moves_containers = wanted.kind == Kind::move && entry != core_.apps().end() &&
                                has_movable_containers(entry->second);
  if (moves_containers && !is_stateful(entry->second)) {
    situation.apps.push_back(stateful_app_of(entry->second));
  }
  const auto app = std::ranges::find_if(situation.apps, [&](const StatefulApp& one) {
    const bool is_meant =
        wanted.kind != Kind::import
            ? one.name == name
            : one.mounts(wanted.volume) &&
                  (wanted.place == "/" || core::is_within(one.name, wanted.place.substr(1)));
    return is_meant && request.pass.may(access::Right::read, "/" + one.name);
  });
  if (app != situation.apps.end()) {
    situation.app = *app;
    wanted.place = "/" + app->name;
  } else if (wanted.kind == Kind::import) {
    situation.app.volumes = {{true, wanted.volume}};
  } else {
    return Error{ErrorCode::not_found, "there is no app \"" + name + "\" with volumes"};
  }
  SYNOD_TRY(may_change(request.pass, wanted.place));
  wanted.is_restricted = !request.pass.may_everywhere(access::Right::own);
  for (const StatefulApp& one : situation.apps) {
    if (!request.pass.may(access::Right::see, "/" + one.name)) {
      wanted.hidden_apps.insert(one.name);
    }
  }
  wanted.limits = request.pass.walls_at(wanted.place);
  if (wanted.is_restricted && wanted.place == "/") {
    return Error{ErrorCode::invalid_argument,
                 "name the path that is to own the volume: --for /NAMESPACE"};
  }
  const bool moves_home = wanted.kind == Kind::move && situation.app.has_host_data;
  if (situation.app.volumes.empty() && wanted.kind != Kind::remove && !moves_containers &&
      !moves_home) {
    return Error{ErrorCode::unsupported,
                 situation.app.is_pod
                     ? "the named volumes of pods cannot be copied"
                     : name + " has no named or persistent volume; others cannot be copied"};
  }
  return situation;
}

void VolumeApi::begin(const http::Request& request, const Reply& to) {
  http::Response refused;
  const auto body = body_of(request, &refused);
  if (!body.ok()) {
    return to->respond(std::move(refused));
  }
  auto situation = situation_of(request, *body);
  if (!situation.ok()) {
    return to->respond(failure_response(situation.error()));
  }
  const auto planning = std::make_shared<Planning>(Planning{
      *std::move(situation), author_of(request), to, id_of_request(request), request.pass});
  if (answer_repetition(*planning)) {
    return;
  }
  agents_.look([this, planning](Result<Facts> facts) {
    if (!facts.ok()) {
      return planning->to->respond(refusal(503, facts.error().message));
    }
    planning->situation.facts = *std::move(facts);
    choose_agents(planning);
  });
}

bool VolumeApi::answer_repetition(const Planning& planning) {
  const auto& all = controller_.records().operations;
  const auto earlier = all.find(planning.id);
  if (earlier == all.end()) {
    return false;
  }
  const Request& request = planning.situation.request;
  if (!may_follow(planning.pass, earlier->second) || earlier->second.kind != request.kind ||
      earlier->second.place != request.place) {
    planning.to->respond(failure_response({ErrorCode::busy, "the idempotency key is in use"}));
    return true;
  }
  controller_.confirm(planning.id, [to = planning.to](const Operation& stored) {
    to->respond(answer(200, operation_document(stored)));
  });
  return true;
}

void VolumeApi::choose_agents(const std::shared_ptr<Planning>& planning) {
  auto sites = choose_sites(planning->situation);
  if (!sites.ok()) {
    return planning->to->respond(failure_response(sites.error()));
  }
  planning->sites = *std::move(sites);
  snapshots_(forecast::Freshness::current, [this, planning](const forecast::SnapshotPtr& snapshot) {
    if (const Status fits = forecast_sites(snapshot, *planning); !fits.ok()) {
      return planning->to->respond(failure_response(fits.error()));
    }
    std::set<std::string> ids;
    for (const Site& site : planning->sites) {
      ids.insert({site.agent_id, planning->situation.app.home_of(site.instance).agent_id});
    }
    agents_.list(planning->situation.facts, ids, [this, planning](Facts facts) {
      planning->situation.facts = std::move(facts);
      all_know_(suspensions_feature, [this, planning](const Result<bool>& known) {
        known.ok() ? finish_plan(planning, *known)
                   : planning->to->respond(refusal(503, known.error().message));
      });
    });
  });
}

// The scheduler's own placement judges the agents that instances go to, or chooses them.
Status VolumeApi::forecast_sites(const forecast::SnapshotPtr& snapshot, Planning& planning) const {
  const Situation& situation = planning.situation;
  std::vector<forecast::Relocation> relocations;
  std::vector<Site*> moved;
  for (Site& site : planning.sites) {
    if (site.agent_id.empty() || site.agent_id != situation.app.home_of(site.instance).agent_id) {
      relocations.push_back({site.instance, site.agent_id});
      moved.push_back(&site);
    }
  }
  if (moved.empty() || situation.app.name.empty() || situation.request.kind == Kind::remove) {
    return {};
  }
  const auto entry = core_.apps().find(situation.app.name);
  if (snapshot == nullptr || entry == core_.apps().end()) {
    return Error{ErrorCode::unreachable, "no master has answered, or the app was deleted"};
  }
  const auto placed = forecast::forecast_relocations(core_, *snapshot, entry->second, relocations);
  for (std::size_t i = 0; i < placed.size(); ++i) {
    if (!situation.facts.is_reachable(placed[i].agent_id)) {
      const std::string why = placement::describe(placed[i].rejections);
      const bool is_constraint = std::ranges::any_of(placed[i].rejections, [](const auto& node) {
        return std::holds_alternative<placement::ConstraintUnmet>(node.rejection);
      });
      return Error{is_constraint ? ErrorCode::invalid_argument : ErrorCode::full,
                   situation.app.name + " could not run there: " +
                       (why.empty() ? "no such agent is offered to the app scheduler" : why)};
    }
    moved[i]->agent_id = placed[i].agent_id;
    moved[i]->agent_name = placed[i].agent_name;
  }
  return {};
}

void VolumeApi::finish_plan(const std::shared_ptr<Planning>& planning, bool suspends) {
  if (answer_repetition(*planning)) {
    return;
  }
  const StatefulApp& planned = planning->situation.app;
  auto operation = plan(planning->situation, planning->sites, suspends);
  // Another operation may have ended while the agents were asked.
  const auto entry = core_.apps().find(planned.name);
  const StatefulApp now =
      entry == core_.apps().end() ? StatefulApp() : stateful_app_of(entry->second);
  if (operation.ok() && (now.instances != planned.instances ||
                         std::ranges::any_of(planning->sites, [&](const Site& site) {
                           return now.home_of(site.instance).agent_id !=
                                  planned.home_of(site.instance).agent_id;
                         }))) {
    operation = Error{ErrorCode::busy, planned.name + " has just been changed; repeat the command"};
  }
  if (operation.ok()) {
    operation->id = planning->id;
    operation->by = planning->by;
  }
  const Status begun =
      operation.ok() ? controller_.begin(*std::move(operation),
                                         [to = planning->to](const Operation& stored) {
                                           to->respond(answer(200, operation_document(stored)));
                                         })
                     : operation.error();
  if (!begun.ok()) {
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
      to->respond(piece.ok() ? http::Response{200,
                                              {{"Content-Type", "application/octet-stream"}},
                                              *std::move(piece)}
                             : failure_response(piece.error()));
    });
  }
}

void VolumeApi::cancel(const http::Request& request, const Reply& to) {
  if (const Operation* operation = find(request, to)) {
    const Status cancelled = controller_.cancel(operation->id);
    to->respond(cancelled.ok() ? answer(200, operation_document(*operation))
                               : failure_response(cancelled.error()));
  }
}

}  // namespace synod::services::volume_ops
