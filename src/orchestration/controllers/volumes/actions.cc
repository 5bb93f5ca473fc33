#include "orchestration/controllers/volumes/actions.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/services/core/suspensions/suspensions.h"
#include "platform/ports/entropy.h"

namespace synod::services::volume_ops {
namespace {

std::string reason_of(const Operation& operation) {
  return fmt::format("volume {} by {}", name_of(operation.kind), operation.by);
}

Status check_agent(const Facts& facts, const std::string& id, bool gets_instance) {
  const AgentFacts* agent = facts.find(id);
  if (agent == nullptr || agent->state == "gone") {
    return Error{ErrorCode::not_found, "its agent was removed, and no data was changed"};
  }
  if (!agent->is_reachable()) {
    return Error{ErrorCode::unreachable, "the agent " + agent->name + " is " + agent->state};
  }
  if (gets_instance && agent->state != "active") {
    return Error{ErrorCode::busy,
                 agent->name + " accepts no tasks any more, and no data was changed"};
  }
  return {};
}

}  // namespace

AppView app_view_of(const core::Core& core, const Operation& operation) {
  AppView view;
  const auto found = core.apps().find(operation.app);
  if (found == core.apps().end()) {
    return view;
  }
  const core::Core::Entry& entry = found->second;
  view.is_stateful =
      is_stateful(entry) || (operation.kind == Kind::move && has_movable_containers(entry));
  view.is_changing = core.is_taking();
  view.instances = entry.removed ? 0 : entry.app.instances;
  view.changed_ms = entry.app.changed_ms;
  for (const auto& [instance, home] : stateful_app_of(entry).homes) {
    view.homes[instance] = home.agent_id;
    if (home.has_task) {
      view.with_task.insert(instance);
    }
  }
  if (const auto own = entry.suspensions.find(operation.id); own != entry.suspensions.end()) {
    view.suspended = own->second.instances;
    view.stays_suspended = own->second.is_half_done;
  }
  view.has_half_done_work = core::has_half_done_suspension(entry);
  return view;
}

void Actions::run(const Action& action, const Operation& operation, Transfers& transfers,
                  const Agents::Answered& done) {
  using Do = Action::Kind;
  switch (action.kind) {
    case Do::check_agents: return check_agents(operation, done);
    case Do::suspend:
    case Do::keep_suspended: return suspend(operation, done);
    case Do::resume:
      return submit_(core::Suspend{lane_.now(), request(done), operation.app, operation.id});
    case Do::scale: return scale(operation, static_cast<std::uint32_t>(action.number), done);
    case Do::copy:
      transfers.abort();  // of the last attempt
      return transfers.copy(operation.parts[action.number], done);
    case Do::commit: return commit(operation, operation.parts[action.number], done);
    case Do::clean: {
      const Part& part = operation.parts[action.number];
      return agents_.ask(part.from_agent, "DELETE",
                         "?volume=" + http::percent_encode(part.left_path), {}, done);
    }
    case Do::place: return place(operation, operation.after[action.number], done);
    case Do::discard: discard(operation); return done(Bytes());
  }
}

std::uint64_t Actions::request(const Agents::Answered& done) {
  requests_[++requests_made_] = done;
  return requests_made_;
}

void Actions::on_reply(const core::Reply& reply) {
  if (const auto asked = requests_.extract(reply.request)) {
    asked.mapped()(reply.error.empty() ? Result<Bytes>(Bytes())
                                       : Error{ErrorCode::io, reply.error});
  }
}

void Actions::end_orphaned_suspensions(const Records& records) {
  std::vector<core::Suspend> ends;
  for (const auto& [app, entry] : core_.apps()) {
    for (const auto& [id, suspension] : entry.suspensions) {
      const auto own = records.operations.find(id);
      if (!suspension.is_half_done &&
          (own == records.operations.end() || own->second.step == Step::done)) {
        ends.push_back({lane_.now(), 0, app, id});
      }
    }
  }
  std::ranges::for_each(ends, submit_);
}

void Actions::check_agents(const Operation& operation, const Agents::Answered& done) {
  AppView app = app_view_of(core_, operation);
  std::map<std::string, bool> gets_instance;  // by agent
  for (const Part& part : operation.parts) {
    gets_instance.try_emplace(part.from_agent, false);
    gets_instance[part.to_agent] |= part.to_agent != app.homes[part.instance];
  }
  gets_instance.erase("");
  agents_.look([gets_instance, done](const Result<Facts>& facts) {
    for (const auto& [id, gets] : gets_instance) {
      if (const Status fit = facts.ok() ? check_agent(*facts, id, gets) : facts.error();
          !fit.ok()) {
        return done(fit.error());
      }
    }
    done(Bytes());
  });
}

void Actions::suspend(const Operation& operation, const Agents::Answered& done) {
  const AppView app = app_view_of(core_, operation);
  core::Suspension suspension{app.suspended.value_or(instances_to_stop(operation, app)),
                              reason_of(operation), operation.is_half_done};
  submit_(core::Suspend{lane_.now(), request(done), operation.app, operation.id,
                        std::move(suspension)});
}

// Only for an operation that a scheduler of 0.6.0 has begun, or may have to finish.
void Actions::scale(const Operation& operation, std::uint32_t instances,
                    const Agents::Answered& done) {
  core::Deploy change{lane_.now(), request(done), to_string(lane_.entropy().uuid()),
                      std::max(lane_.wall().millis, core_.next_version_ms()), true};
  change.apps = {core_.apps().at(operation.app).app};
  change.apps.front().instances = instances;
  change.by = reason_of(operation);
  submit_(change);
}

void Actions::commit(const Operation& operation, const Part& part, const Agents::Answered& done) {
  std::string query = fmt::format(
      "/transfers/{}?namespace={}{}{}", part.upload, http::percent_encode(part.name_space),
      part.sets_aside ? "&set_aside=true" : "", operation.is_restricted ? "&only_own=true" : "");
  // A container that never starts there would not record it, and `down -v` would leave it.
  if (operation.kind == Kind::move && is_anonymous_name(part.name, operation.app, part.instance)) {
    query += "&owner=" + http::percent_encode(anonymous_owner(operation.app));
  }
  agents_.ask(part.to_agent, "PUT", query, {}, done);
}

void Actions::place(const Operation& operation, const Site& site, const Agents::Answered& done) {
  submit_(core::Wipe{lane_.now(),
                     request(done),
                     operation.app,
                     {site.instance},
                     lane_.wall().millis,
                     std::pair(site.agent_id, site.agent_name),
                     operation.kind != Kind::move && !site.agent_id.empty()});
}

// Nobody waits for it: an agent that does not hear this deletes the upload later.
void Actions::discard(const Operation& operation) {
  for (const Part& part : operation.parts) {
    if (!part.upload.empty() && !part.is_committed) {
      agents_.ask(part.to_agent, "DELETE", "/transfers/" + part.upload, {}, [](const auto&) {});
    }
  }
}

}  // namespace synod::services::volume_ops
