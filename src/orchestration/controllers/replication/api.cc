#include "orchestration/controllers/replication/api.h"

#include <algorithm>
#include <array>

#include "orchestration/controllers/replication/removal.h"
#include "orchestration/services/core/storage/bindings.h"

namespace synod::services::replicas {
namespace {

using replication::Resource;
using replication::Stage;

constexpr char replicated_route[] = "/synod/v1/stored-volumes/replicated";

Error rejected(std::string why) { return {ErrorCode::invalid_argument, std::move(why)}; }

bool is_part_of(const core::App& app, const std::string& target) {
  return access::is_within("/" + app.name, access::place_of_app(target));
}

// `target`: an app, a project, a volume or an id; empty: all.
std::vector<const Tracked*> visible_resources(const Controller& controller,
                                              const access::Pass& pass, const std::string& target) {
  std::vector<const Tracked*> found;
  for (const auto& [id, one] : controller.all()) {
    const auto is_named = [&](const core::Core::Entry* user) {
      return is_part_of(user->app, target);
    };
    if (pass.may(access::Right::see, one.record.name_space) &&
        (target.empty() || target == id || one.record.volumes.contains(target) ||
         std::ranges::any_of(controller.users_of(one.record), is_named))) {
      found.push_back(&one);
    }
  }
  return found;
}

// The volumes of a namespace are shared by all of its apps.
Status check_right(const access::Pass& pass, const std::string& name_space) {
  if (name_space == "/" && !pass.is_to_all()) {
    return rejected("with access control, only apps in a namespace can have replicated volumes");
  }
  const auto no = pass.judge(access::Right::change, name_space);
  return no ? Status(Error{ErrorCode::permission_denied, no->text}) : Status();
}

// The next record to store; nullopt: all is as requested.
using Next = Result<std::optional<Resource>>;

Next with_consent(const Resource& forced, bool loses_data) {
  return loses_data ? Next(std::optional(forced))
                    : rejected(
                          "the other copy may have later writes, which would be lost for good. To "
                          "accept that, pass --lose-data");
}

Next replicate(Controller& controller, const access::Pass& pass, const std::string& target,
               bool loses_data) {
  std::optional<Resource> next;
  bool has_volumes = false;
  for (const auto& [name, entry] : controller.core().apps()) {
    if (!core::is_shown(entry) || !is_part_of(entry.app, target) ||
        !pass.may(access::Right::see, "/" + name) ||
        (entry.app.keeps != core::Keeps::volumes && core::named_volumes_of(entry.app).empty())) {
      continue;
    }
    has_volumes = true;
    SYNOD_TRY(check_right(pass, core::volume_namespace_of(entry.app)));
    if (const std::string why = core::why_not_replicable(entry.app); !why.empty()) {
      return with_context(name + " cannot have replicated volumes", rejected(why));
    }
    SYNOD_TRY_ASSIGN(const Resource record, controller.plan(entry.app, loses_data));
    if (record.id.empty() || record != controller.all().at(record.id).record) {
      next = record;
    }
  }
  return has_volumes ? Next(next) : rejected("no app in " + target + " has a named volume");
}

Next end_replication(const Controller& controller, const Tracked& one, bool loses_data,
                     bool is_named_by_id) {
  Resource record = one.record;
  if (!one.rival.empty()) {
    record.stage = Stage::deleting;
    return loses_data && is_named_by_id ? Next(std::optional(record)) : rejected(choice_of(one));
  }
  for (const core::Core::Entry* user : controller.users_of(record)) {
    if (!user->removed && core::asks_for_replicas(user->app)) {
      return rejected(
          user->app.name +
          " asks for replication: first deploy it without the label synod.storage.replicas");
    }
  }
  const auto& primary = one.seen.primary;
  const NodeReport* node = controller.links().report(record.primary.id);
  if (controller.now() - one.available_at > Duration::seconds(20) &&
      (record.stage != Stage::creating || one.is_in_doubt)) {
    for (const replication::Member& member : {record.primary, record.standby}) {
      const NodeReport* report = controller.links().report(member.id);
      if (report != nullptr && report->copies.contains(record.id) &&
          (one.is_in_doubt ||
           report->copies.at(record.id).device.disk >= replication::Disk::outdated) &&
          report->copies.at(record.id).error.empty()) {
        return rejected(member.name + " still has a copy: use `synod volume promote`");
      }
    }
    if (const auto older = controller.former_copies(record); !older.empty()) {
      return rejected(older.front().name + " still has a copy: use `synod volume promote`");
    }
    record.stage = Stage::deleting;
    return loses_data ? Next(std::optional(record))
                      : rejected("no copy is available. To delete both copies, pass --lose-data");
  }
  if (record.is_ending) {
    return std::optional<Resource>();
  }
  if (record.keeps_both_versions() && !loses_data) {
    return rejected("its copies differ. " + repair_advice(record));
  }
  if (one.is_in_doubt || !primary || node == nullptr) {
    return Error{ErrorCode::busy, "its nodes have not reported yet"};
  }
  record.is_ending = true;
  return node->files_free_mib < primary->files.used_mib
             ? rejected(record.primary.name + " has no disk space for a local copy")
             : Next(std::optional(record));
}

Next promote(Controller& controller, const Tracked& one, const std::string& agent,
             bool loses_data) {
  const Resource& record = record_for(agent, one.record, one.found);
  const bool is_down =
      one.is_in_doubt || controller.now() - one.available_at > Duration::seconds(20);
  for (const replication::Member& former : controller.former_copies(record)) {
    if (former.id == agent && is_down && !one.is_in_doubt) {
      return with_consent(forced_back_onto(record, former), loses_data);
    }
  }
  if (!record.has_member(agent)) {
    return rejected("the copies are on " + record.primary.name + " and " + record.standby.name);
  }
  if (one.is_confirmed && agent == one.record.primary.id) {
    return std::optional(one.record);  // instead of its rival
  }
  const bool is_complete = record.names(replication::Content::to_import).empty()
                               ? record.stage != Stage::creating
                               : is_down && !record.names(replication::Content::ready).empty();
  if (agent == record.primary.id &&
      (!is_down || (record.sync == replication::Sync::stale && !one.is_in_doubt))) {
    controller.switch_over(record.id, false);
    return record.stage == Stage::releasing ? Next(Error{ErrorCode::busy, "it is switching over"})
                                            : std::optional<Resource>();
  }
  if (!is_down && record.sync == replication::Sync::current && is_complete &&
      holds_names(controller.links(), record, agent)) {
    if (record.integrity.differing_kib > 0) {
      return rejected("its copies differ. " + repair_advice(record));
    }
    SYNOD_TRY(controller.check_standby_fits(record.id));
    controller.switch_over(record.id);
    return std::optional<Resource>();
  }
  const NodeReport* node = controller.links().report(agent);
  if (!is_down || node == nullptr || !node->copies.contains(record.id) ||
      (!is_complete && agent != record.primary.id) ||
      (!one.is_in_doubt && node->copies.at(record.id).device.disk < replication::Disk::outdated)) {
    return rejected("that copy cannot take over now; see `synod volume ls`");
  }
  return with_consent(forced_onto(record, agent), loses_data);
}

Next repair_files(const Tracked& one) {
  Resource record = one.record;
  const auto& primary = one.seen.primary;
  const bool cannot_mount = primary && primary->device.is_primary && !primary->files.is_mounted &&
                            !primary->error.empty();
  if (record.integrity.repair != 0 || !(record.integrity.has_errors || cannot_mount)) {
    return std::optional<Resource>();
  }
  if (one.is_in_doubt || !primary) {
    return Error{ErrorCode::busy, "its nodes have not reported yet"};
  }
  if (record.integrity.comparison != 0 && record.sync == replication::Sync::current &&
      !cannot_mount) {
    return Error{ErrorCode::busy, "its copies are being compared, because one may be intact"};
  }
  record.integrity.repair = record.epoch + 1;
  return std::optional(record);
}

// The core then makes that copy the primary, and overwrites the blocks that differ on the other.
Next repair(const Tracked& one, const std::string& agent, bool loses_data) {
  Resource record = one.record;
  if (record.integrity.differing_kib == 0) {
    return repair_files(one);
  }
  if (!record.has_member(agent) || one.is_in_doubt) {
    return rejected(one.is_in_doubt ? "the cluster was restored; see `synod status`"
                                    : repair_advice(record));
  }
  record.integrity.kept = agent;
  if (agent != record.primary.id && record.sync != replication::Sync::current) {
    const auto& standby = one.seen.standby;
    if (!standby || standby->device.disk < replication::Disk::outdated) {
      return rejected("that copy cannot take over now; see `synod volume ls`");
    }
    return with_consent(forced_onto(record, agent), loses_data);
  }
  return record == one.record ? std::nullopt : std::optional(record);
}

Next next_change(Controller& controller, const access::Pass& pass, const json::Value& asked) {
  const std::string target(asked["target"].as_string());
  const std::string agent(asked["promote"].as_string());
  const bool loses_data = asked["lose_data"].as_bool();
  const bool repairs = asked["repair"].as_bool();
  const std::array verbs = {asked["replicate"].kind() == json::Value::Kind::boolean, !agent.empty(),
                            repairs};
  if (target.empty() || std::ranges::count(verbs, true) != 1) {
    return rejected("the body needs target, and one of replicate, promote and repair");
  }
  if (asked["replicate"].as_bool()) {
    return replicate(controller, pass, target, loses_data);
  }
  const std::vector<const Tracked*> found = visible_resources(controller, pass, target);
  if (found.empty() || std::ranges::any_of(found, [&](const Tracked* one) {
        return one->record.name_space != found.front()->record.name_space;
      })) {
    return rejected(target + (found.empty() ? " has no replicated volume"
                                            : " is in several namespaces; name an app"));
  }
  SYNOD_TRY(check_right(pass, found.front()->record.name_space));
  for (const Tracked* one : found) {
    if (one->record.stage == Stage::deleting) {
      continue;
    }
    Next next = one->storing ? Error{ErrorCode::busy, "its replicated volumes are being changed"}
                : repairs    ? repair(*one, std::string(asked["keep"].as_string()), loses_data)
                : agent.empty()
                    ? end_replication(controller, *one, loses_data, target == one->record.id)
                    : promote(controller, *one, agent, loses_data);
    if (!next || next->has_value()) {
      return next;
    }
  }
  return std::optional<Resource>();
}

http::Response listing_of(const Controller& controller, const access::Pass& pass,
                          const std::string& target) {
  json::Value rows = json::Value::array();
  for (const Tracked* one : visible_resources(controller, pass, target)) {
    rows.push(row_of(controller, *one));
  }
  return http::json_response(
      200, json::to_string(json::Value::object({{"replicated", std::move(rows)}})));
}

http::Response failure_of(const Error& error) {
  return http::error_response(error.code == ErrorCode::busy                ? 409
                              : error.code == ErrorCode::permission_denied ? 403
                                                                           : 422,
                              error.message);
}

// False if the request is about something else.
bool change_superseded(Controller& controller, const access::Pass& pass, const json::Value& asked,
                       const Respond& respond) {
  const std::string target(asked["target"].as_string());
  const auto found = std::ranges::find_if(controller.superseded(), [&](const auto& one) {
    return target == one.first + std::string(superseded_suffix) &&
           pass.may(access::Right::see, one.second.begin()->second.name_space);
  });
  if (found == controller.superseded().end()) {
    return false;
  }
  const std::string id = found->first;
  const auto done = [&controller, pass, target, respond] {
    respond(listing_of(controller, pass, target));
  };
  if (const Status may = check_right(pass, found->second.begin()->second.name_space); !may) {
    respond(failure_of(may.error()));
  } else if (asked["replicate"] != json::Value(false) || !asked["lose_data"].as_bool()) {
    respond(failure_of(
        rejected("these copies are not in use. To delete them: `synod volume replicate " + target +
                 " --off --lose-data`")));
  } else if (!controller.delete_superseded(id, done)) {
    respond(failure_of({ErrorCode::busy, "its replicated volumes are being changed"}));
  }
  return true;
}

}  // namespace

void change_resources(Controller& controller, const access::Pass& pass, const json::Value& asked,
                      const Respond& respond) {
  if (change_superseded(controller, pass, asked, respond)) {
    return;
  }
  const Next next = next_change(controller, pass, asked);
  if (!next) {
    return respond(failure_of(next.error()));
  }
  if (const std::optional<Resource>& record = *next) {
    return controller.store(*record, [&controller, pass, asked, respond] {
      change_resources(controller, pass, asked, respond);
    });
  }
  respond(listing_of(controller, pass, std::string(asked["target"].as_string())));
}

void serve(http::Router& router, const operations::FindLeader& leader, Controller& controller) {
  router.add(
      "GET", replicated_route, {access::Right::see, access::Where::behind},
      operations::leader_route(leader, [&controller](http::Request request, http::Responder to) {
        to.respond(listing_of(controller, request.pass, request.query["target"]));
      }));
  router.add("POST", replicated_route, {access::Right::change, access::Where::behind},
             operations::leader_route(
                 leader, [&controller](const http::Request& request, http::Responder to) {
                   const auto kept = std::make_shared<http::Responder>(std::move(to));
                   change_resources(
                       controller, request.pass, json::parse(request.body).value_or({}),
                       [kept](http::Response answer) { kept->respond(std::move(answer)); });
                 }));
  router.add("POST", "/synod/v1/stored-volumes/replicated/removal",
             {access::Right::change, access::Where::root},
             operations::leader_route(
                 leader, [&controller](const http::Request& request, http::Responder to) {
                   const json::Value asked = json::parse(request.body).value_or({});
                   const std::string agent(asked["agent_id"].as_string());
                   const json::Value view = removal_view(controller, agent);
                   if (asked["switch"].as_bool() && view["switching"].is_string()) {
                     controller.expect_to_leave(agent);
                   }
                   to.respond(http::json_response(200, json::to_string(view)));
                 }));
  router.add(
      "POST", "/synod/v1/stored-volumes/replicated/all-returned",
      {access::Right::change, access::Where::root},
      operations::leader_route(leader, [&controller](const http::Request&, http::Responder to) {
        const Status ended = controller.expect_no_more_nodes();
        to.respond(ended ? http::json_response(200, "{}") : failure_of(ended.error()));
      }));
}

}  // namespace synod::services::replicas
