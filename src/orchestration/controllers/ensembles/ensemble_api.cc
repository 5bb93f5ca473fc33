#include "orchestration/controllers/ensembles/ensemble_api.h"

#include <algorithm>
#include <utility>

#include "orchestration/controllers/ensembles/ensemble_json.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/reach.h"
#include "platform/ports/entropy.h"

namespace synod::services {
namespace {

// Each is asked once a second.
constexpr std::size_t ensembles_max = 200;
constexpr std::size_t ensembles_in_namespace_max = 20;

const char* role_of_member(const ensembles::Member& member, const ensembles::View& view) {
  const auto sight = view.members.find(member.id);
  const auto report = sight == view.members.end() ? std::nullopt : sight->second.report;
  return !member.is_placed() ? "pending"
         : !report           ? "down"
         : report->leads     ? "leader"
         : !report->serves   ? "looking"
         : report->votes     ? "follower"
                             : "learner";
}

json::Value ensemble_view(const EnsembleController::Kept& kept) {
  using Json = json::Value;
  const ensembles::Ensemble& ensemble = kept.record;
  Json members = Json::array();
  std::string connect;
  std::string refusal;
  for (const ensembles::Member& member : ensemble.members) {
    const ensembles::Site& site = member.site;
    const std::string address =
        member.is_placed() ? ports::to_string(ports::HostPort{site.address, site.client_port}) : "";
    connect += (connect.empty() || address.empty() ? "" : ",") + address;
    const auto news = kept.news.find(member.id);
    const auto sight = kept.view.members.find(member.id);
    const auto report = sight == kept.view.members.end() ? std::nullopt : sight->second.report;
    refusal =
        news == kept.news.end() || news->second.refusal.empty() ? refusal : news->second.refusal;
    members.push(
        Json::object({{"id", member.id},
                      {"app", app_of_member(ensemble.name, member.id)},
                      {"agent", site.agent_name},
                      {"agent_id", site.agent_id},
                      {"host", site.hostname},
                      {"zone", site.zone},
                      {"address", address},
                      {"metrics_port", std::int64_t{site.http_port}},
                      {"role", role_of_member(member, kept.view)},
                      {"version", report ? report->version : ""},
                      {"slot", report ? report->slot : 0},
                      {"draining", member.draining},
                      {"error", news == kept.news.end() ? "" : news->second.answer.error}}));
  }
  return Json::object(
      {{"name", ensemble.name},
       {"state", ensembles::to_string(kept.state)},
       {"message", kept.message},
       {"refusal", refusal},
       {"deleting", ensemble.removed},
       {"connect", connect},
       {"members", std::move(members)},
       {"definition", ensemble_spec_to_json(ensemble.spec).set("id", "/" + ensemble.name)}});
}

}  // namespace

void EnsembleApi::serve(http::Router& router, Changed changed) {
  changed_ = std::move(changed);
  using access::Right;
  using access::Where;
  constexpr char one[] = "/synod/v1/ensembles/{id...}";
  router.add("GET", "/synod/v1/ensembles", {Right::see, Where::behind},
             at_leader(Right::see, &EnsembleApi::list));
  router.add("GET", one, {Right::see, Where::behind}, at_leader(Right::see, &EnsembleApi::show));
  for (const auto& [method, work] : {std::pair("PUT", &EnsembleApi::put),
                                     {"PATCH", &EnsembleApi::put},
                                     {"POST", &EnsembleApi::post},
                                     {"DELETE", &EnsembleApi::remove}}) {
    router.add(method, one, {Right::change, Where::behind}, at_leader(Right::change, work));
  }
}

http::Handler EnsembleApi::at_leader(access::Right right, Work work) {
  return [this, right, work](const http::Request& request, http::Responder responder) {
    const auto id = request.params.find("id");
    const std::string name = id == request.params.end() ? "" : core::absolute_name(id->second, "");
    const Api::LeaderStatus status = leader_();
    if (auto no = work == &EnsembleApi::list ? std::nullopt
                                             : forbidden(request.pass, right, "/" + name)) {
      responder.respond(std::move(*no));
    } else if (status.leads) {
      (this->*work)(name, request, std::move(responder));
    } else {
      responder.respond(operations::refer_to_leader(status, request));
    }
  };
}

const EnsembleController::Kept* EnsembleApi::find(const std::string& name,
                                                  http::Responder& responder) const {
  const auto found = controller_.all().find(name);
  if (found == controller_.all().end()) {
    responder.respond(refusal(404, "there is no ensemble " + name));
    return nullptr;
  }
  return &found->second;
}

void EnsembleApi::list(const std::string& /*name*/, const http::Request& request,
                       http::Responder responder) {
  json::Value all = json::Value::array();
  for (const auto& [name, kept] : controller_.all()) {
    if (request.pass.may(access::Right::see, "/" + name)) {
      all.push(ensemble_view(kept));
    }
  }
  responder.respond(answer(200, json::Value::object({{"ensembles", std::move(all)}})));
}

void EnsembleApi::show(const std::string& name, const http::Request& request,
                       http::Responder responder) {
  if (const EnsembleController::Kept* kept = find(name, responder)) {
    json::Value view = ensemble_view(*kept);
    // For scheduled backups. An administrator can read the members' disks anyway.
    if (flag(request, "credentials") && request.pass.may(access::Right::own, "/")) {
      view.set("credentials", "digest:super:" + kept->record.password);
    }
    responder.respond(answer(200, view));
  }
}

// Its members' apps lie below its name, which is also its name in DNS.
std::string EnsembleApi::why_taken(const std::string& name) const {
  if (controller_.all().size() >= ensembles_max) {
    return "a cluster has at most " + std::to_string(ensembles_max) + " ensembles";
  }
  const std::string top = name.substr(0, name.find('/'));
  std::size_t neighbours = 0;
  for (const auto& [other, kept] : controller_.all()) {
    if (core::is_within(other, top) && ++neighbours == ensembles_in_namespace_max) {
      return "a top-level namespace has at most " + std::to_string(neighbours) + " ensembles";
    }
    if (core::is_within(other, name) || core::is_within(name, other)) {
      return "the name overlaps that of the ensemble " + other;
    }
  }
  for (std::string above = name; !above.empty(); above = core::group_of(above)) {
    if (apps_.apps().contains(above)) {
      return "there is an app " + above;
    }
  }
  for (auto below = apps_.apps().lower_bound(name + "/");
       below != apps_.apps().end() && below->first.starts_with(name + "/"); ++below) {
    if (!below->second.removed) {
      return "the name is a namespace with apps in it";
    }
  }
  return "";
}

// Members' apps are never refused, so that a full namespace can still replace a member. The quota
// is therefore checked here, against what all ensembles will reserve.
std::string EnsembleApi::quota_excess(const ensembles::Ensemble& changed) const {
  using Amounts = core::Quotas::Amounts;
  std::map<std::string, Amounts> more;
  const auto count = [&](const std::string& name, const Amounts& amounts, std::int64_t times) {
    for (const auto& [folder, quota] : apps_.quotas().folders()) {
      for (std::size_t i = 0; i < amounts.size() && core::is_within(name, folder); ++i) {
        more[folder][i] += amounts[i] * times;
      }
    }
  };
  const auto count_desired = [&](const ensembles::Ensemble& one, std::int64_t sign) {
    const ensembles::Spec& spec = one.spec;
    count(one.name, {spec.cpus_milli, spec.mem_milli, spec.disk_milli, 1000, 1000, spec.mem_milli},
          sign * static_cast<std::int64_t>(spec.members));
  };
  count_desired(changed, 1);
  if (const auto known = controller_.all().find(changed.name); known != controller_.all().end()) {
    count_desired(known->second.record, -1);
  }
  const std::map<std::string, Amounts> growth = more;
  for (const auto& [name, kept] : controller_.all()) {
    count_desired(kept.record, kept.record.removed ? 0 : 1);
    for (const ensembles::Member& member : kept.record.members) {
      const auto app = apps_.apps().find(app_of_member(name, member.id));
      if (app != apps_.apps().end() && !app->second.removed) {
        count(name, apps_.quotas().amounts_of(app->second.app), -1);
      }
    }
  }
  // Only what this change increases can be refused.
  for (auto& [folder, amounts] : more) {
    const auto grown = growth.find(folder);
    for (std::size_t i = 0; i < amounts.size(); ++i) {
      amounts[i] = grown != growth.end() && grown->second[i] > 0 ? amounts[i] : 0;
    }
  }
  const auto excess = apps_.quotas().excess(more);
  return excess ? "/" + excess->folder + " would need " + core::in_words(*excess) : "";
}

// PUT gives the whole definition, PATCH some fields. With "If-None-Match: *" it must be new.
void EnsembleApi::put(const std::string& name, const http::Request& request,
                      http::Responder responder) {
  http::Response refused;
  const auto body = body_of(request, &refused);
  if (!body) {
    return responder.respond(std::move(refused));
  }
  const bool is_partial = request.method == "PATCH";
  if (is_partial && find(name, responder) == nullptr) {
    return;
  }
  const auto known = controller_.all().find(name);
  const bool is_new = known == controller_.all().end();
  ensembles::Ensemble ensemble = is_new ? ensembles::Ensemble() : known->second.record;
  Faults faults;
  check_ensemble_name(name, &faults);
  const ensembles::Spec spec =
      ensemble_spec_from(is_partial ? ensemble.spec : ensembles::Spec(), *body, &faults);
  if (body->find("id") != nullptr && core::absolute_name((*body)["id"].as_string(), "") != name) {
    faults.push_back({"/id", "must be the name in the path"});
  }
  if (!faults.empty()) {
    return responder.respond(refusal(faults));
  }
  const std::string conflict = is_new             ? why_taken(name)
                               : ensemble.removed ? "an ensemble of that name is being deleted"
                               : request.headers.get("If-None-Match") == "*"
                                   ? "an ensemble of that name exists"
                                   : "";
  if (!conflict.empty()) {
    return responder.respond(refusal(409, conflict));
  }
  ensemble.name = name;
  const ensembles::Spec before = std::exchange(ensemble.spec, spec);
  if (const std::string excess = quota_excess(ensemble); !excess.empty()) {
    return responder.respond(refusal(422, excess));
  }
  if (is_new) {
    auto pem =
        make_peer_pem_ ? make_peer_pem_() : Error{ErrorCode::unsupported, "no way to make keys"};
    if (!pem) {
      return responder.respond(refusal(500, pem.error().message));
    }
    ensemble.peer_pem = std::move(*pem);
    ensemble.password = to_string(lane_.entropy().uuid());
    ensemble.created_ms = lane_.wall().millis;
  } else if (spec.mem_milli != before.mem_milli) {
    ++ensemble.restart;  // for the new limit of its state
  }
  changed_(name);
  store(ensemble, is_new ? 201 : 200, std::move(responder));
}

void EnsembleApi::post(const std::string& name, const http::Request& request,
                       http::Responder responder) {
  if (!flag(request, "restart")) {
    return responder.respond(refusal(400, "POST needs ?restart=true; PUT creates an ensemble"));
  }
  if (const EnsembleController::Kept* kept = find(name, responder)) {
    ensembles::Ensemble ensemble = kept->record;
    ++ensemble.restart;
    store(ensemble, 200, std::move(responder));
  }
}

void EnsembleApi::remove(const std::string& name, const http::Request& request,
                         http::Responder responder) {
  const EnsembleController::Kept* kept = find(name, responder);
  if (kept == nullptr) {
    return;
  }
  ensembles::Ensemble ensemble = kept->record;
  if (ensembles::may_start(ensemble) && !ensemble.removed && !flag(request, "wipe")) {
    return responder.respond(
        refusal(409, "its data would be deleted with it; that needs wipe=true"));
  }
  // Asked again, it gives up on agents that are gone.
  if (ensemble.removed && flag(request, "force")) {
    ensemble.retired.clear();
  }
  ensemble.removed = true;
  changed_(name);
  store(ensemble, 200, std::move(responder));
}

void EnsembleApi::store(const ensembles::Ensemble& ensemble, int status,
                        http::Responder responder) {
  const auto known = controller_.all().find(ensemble.name);
  const bool is_same = known != controller_.all().end() && known->second.record == ensemble;
  controller_.store(ensemble, [this, status, is_same, name = ensemble.name,
                               to = std::make_shared<http::Responder>(std::move(responder))] {
    to->respond(
        answer(status, ensemble_view(controller_.all().at(name)).set("unchanged", is_same)));
  });
}

}  // namespace synod::services
