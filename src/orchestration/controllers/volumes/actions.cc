#include "orchestration/controllers/volumes/actions.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/controllers/volumes/other_writers.h"
#include "orchestration/controllers/volumes/restarts.h"
#include "orchestration/controllers/volumes/superseded.h"
#include "orchestration/services/records/volume_json.h"
#include "platform/access/limits.h"
#include "platform/ports/entropy.h"

namespace synod::services::volume_ops {
namespace {

constexpr std::string_view forced_pull = R"("forcePullImage":true)";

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

// Those whose home is still the former agent, after all instances of the operation are placed.
std::set<std::string> staying_with(const core::Core& core, const volumes::Volume* former,
                                   const Part& part) {
  std::set<std::string> users;
  if (former == nullptr || part.former_agent == part.to_agent) {
    return users;
  }
  if (part.kind == "named" && part.mounted_by.empty() &&
      core.volumes().is_reachable(part.former_agent)) {
    return former->users;  // only a reader has left
  }
  for (const std::string& user : former->users) {
    const auto entry = core.apps().find(volumes::app_of(user));
    const auto stays = [&](const auto& one) {
      return one.second.home == part.former_agent &&
             core::user_of(entry->second.app, one.first).name == user;
    };
    if (entry != core.apps().end() &&
        (entry->second.app.global || std::ranges::any_of(entry->second.instances, stays))) {
      users.insert(user);
    }
  }
  return users;
}

volumes::Volume result_of(const core::Core& core, const Operation& operation, const Part& part) {
  volumes::Volume volume{
      .kind = volume_kind_named(part.kind).value_or(volumes::Kind::named),
      .name = part.name,
      .name_space = operation.place == "/" ? "" : access::top_of(operation.place),
      .node = {part.to_agent, ""}};
  for (const Site& site : operation.after) {
    volume.node.name = site.agent_id == part.to_agent ? site.agent_name : volume.node.name;
  }
  if (const auto entry = core.apps().find(volumes::app_of(part.mounted_by));
      entry != core.apps().end()) {
    const volumes::User user = core::user_of(entry->second.app, 1);
    // Root may use the volume of another namespace.
    const bool is_own = part.name_space.empty() || part.name_space == access::top_of(user.place);
    volume.name_space = is_own ? volumes::namespace_of(user.place) : part.name_space;
    volume.owner = user.owner;
    volume.users = {part.mounted_by};
  }
  return volume;
}

// Whose volume the agent is to record.
std::string owner_query(const core::Core& core, const Operation& operation, const Part& part) {
  std::string query = fmt::format("&namespace={}&only_own={}",
                                  http::percent_encode(part.name_space), operation.is_restricted);
  // A container that never starts there would not record it, and `down -v` would leave it.
  const volumes::Volume* former = core.volumes().find({part.former_agent, part.name});
  if (part.kind == "anonymous") {
    const std::string app =
        part.mounted_by.empty() ? operation.app : volumes::app_of(part.mounted_by);
    query += "&owner=" + http::percent_encode(anonymous_owner(app));
  } else if (former != nullptr && former->owner.kind == volumes::Owner::Kind::project &&
             (part.to_agent != part.former_agent || part.sets_aside)) {
    query += "&owner=" + http::percent_encode("/" + former->owner.name);
  }
  return query;
}

}  // namespace

void Actions::run(const Action& action, const Operation& operation, Transfers& transfers,
                  const Agents::Answered& done) {
  using Do = Action::Kind;
  const std::string& app = action.app.empty() ? operation.app : action.app;
  switch (action.kind) {
    case Do::check_agents: return check_agents(operation, done);
    case Do::suspend:
    case Do::keep_suspended: return suspend(operation, app, done);
    case Do::resume: return submit_(core::Suspend{lane_.now(), request(done), app, operation.id});
    case Do::scale: return scale(operation, static_cast<std::uint32_t>(action.number), done);
    case Do::copy:
      transfers.abort();  // of the last attempt
      return transfers.copy(operation.parts[action.number], done);
    case Do::compare: return compare(operation.parts[action.number], done);
    case Do::commit: return commit(operation, operation.parts[action.number], done);
    case Do::check_copy: {
      const Part& part = operation.parts[action.number];
      return agents_.ask(part.to_agent, "POST", copy_route(part, part.copy), {}, done);
    }
    case Do::swap: return swap(operation, operation.parts[action.number], done);
    case Do::release: release(operation); return done(Bytes());
    case Do::clean: return clean(operation.parts[action.number], done);
    case Do::place:
      return place(operation,
                   (action.app.empty() ? operation.after : operation.others)[action.number], done);
    case Do::pin: return pin(operation, done);
    case Do::record: record(operation); return done(Bytes());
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
  AppView app = app_view_of(core_, operation, operation.app);
  std::map<std::string, bool> gets_instance;  // by agent
  for (const Part& part : operation.parts) {
    gets_instance.try_emplace(part.from_agent, false);
    gets_instance[part.to_agent] |=
        part.to_agent != app.homes[part.instance] && part.to_agent != part.former_agent;
  }
  // A node may have been cordoned since the plan, as during a long upload.
  for (const Restart& one : restarts_of(core_, operation)) {
    if (const auto agent = gets_instance.find(one.to_agent); agent != gets_instance.end()) {
      agent->second = true;
    }
  }
  gets_instance.erase("");
  agents_.look([this, gets_instance, done,
                lost = operation.restore.lost_agents](const Result<Facts>& facts) {
    // Its data is newer than any backup.
    for (const std::string& id : lost) {
      if (facts && facts->is_reachable(id)) {
        return done(Error{ErrorCode::busy, facts->find(id)->name +
                                               " has returned with its volumes, and no data was "
                                               "changed"});
      }
    }
    std::set<std::string> ids;
    for (const auto& [id, gets] : gets_instance) {
      ids.insert(id);
      if (const Status fit = facts ? check_agent(*facts, id, gets) : facts.error(); !fit) {
        return done(fit.error());
      }
    }
    // The master notices a silent agent only at its next ping.
    agents_.list({facts ? facts->agents : std::vector<AgentFacts>(), false}, ids,
                 [ids, done](const Facts& asked) {
                   for (const std::string& id : ids) {
                     if (const AgentFacts& agent = *asked.find(id); !agent.volumes) {
                       return done(Error{ErrorCode::unreachable,
                                         "the agent " + agent.name + " does not answer"});
                     }
                   }
                   done(Bytes());
                 });
  });
}

void Actions::suspend(const Operation& operation, const std::string& app,
                      const Agents::Answered& done) {
  const AppView view = app_view_of(core_, operation, app);
  const Instances instances =
      app == operation.app ? instances_to_stop(operation, view) : other_instances(operation, app);
  core::Suspension suspension{view.suspended.value_or(instances), reason_of(operation),
                              operation.is_half_done};
  note_images(app, suspension.instances);
  submit_(core::Suspend{lane_.now(), request(done), app, operation.id, std::move(suspension)});
}

void Actions::note_images(const std::string& app, const Instances& instances) {
  std::erase_if(kept_images_,
                [this](const auto& one) { return !core_.apps().contains(std::get<0>(one.first)); });
  const auto entry = core_.apps().find(app);
  if (entry == core_.apps().end() || !entry->second.app.container.contains(forced_pull)) {
    return;
  }
  for (const auto& [index, one] : entry->second.instances) {
    if (instances.contains(index) && !one.task_id.empty() &&
        one.version == entry->second.app.version) {
      kept_images_[{app, index, one.agent_id}] = entry->second.app.changed_ms;
    }
  }
}

void Actions::keep_images(core::Accept* accept) {
  for (core::AppLaunch& launch : accept->apps) {
    const std::size_t at =
        kept_images_.empty() ? std::string::npos : launch.app.container.find(forced_pull);
    if (at == std::string::npos) {
      continue;
    }
    bool resumes = false;
    for (const core::TaskLaunch& task : launch.tasks) {
      const auto kept = kept_images_.extract({launch.app.name, task.index, accept->agent_id});
      resumes |= kept && kept.mapped() == launch.app.changed_ms;
    }
    if (resumes) {
      launch.app.container.replace(at, forced_pull.size(), R"("forcePullImage":false)");
    }
  }
}

// Only to end an operation that 0.6.0 has stored.
void Actions::scale(const Operation& operation, std::uint32_t instances,
                    const Agents::Answered& done) {
  core::Deploy change{lane_.now(), request(done), to_string(lane_.entropy().uuid()),
                      std::max(lane_.wall().millis, core_.next_version_ms()), true};
  change.apps = {core_.apps().at(operation.app).app};
  change.apps.front().instances = instances;
  change.by = reason_of(operation);
  submit_(change);
}

void Actions::compare(const Part& part, const Agents::Answered& done) {
  const Error changed{ErrorCode::busy,
                      fmt::format("the volume {} has changed or moved meanwhile, so it keeps its "
                                  "data. Repeat the command",
                                  part.name)};
  // A restore may have brought its data to another node.
  if (const volumes::Volume* known = core_.volumes().find({part.to_agent, part.name});
      known == nullptr || !known->is_live()) {
    return done(changed);
  }
  agents_.compare_with_seed(part.to_agent, part.name, [changed, done](const Result<bool>& is_same) {
    done(!is_same ? is_same.error() : *is_same ? Result<Bytes>(Bytes()) : changed);
  });
}

void Actions::commit(const Operation& operation, const Part& part, const Agents::Answered& done) {
  agents_.ask(part.to_agent, "PUT",
              fmt::format("/transfers/{}?set_aside={}{}", part.upload, part.sets_aside,
                          owner_query(core_, operation, part)),
              {}, done);
}

void Actions::swap(const Operation& operation, const Part& part, const Agents::Answered& done) {
  const bool keeps = part.kind != "directory" || part.sets_aside;
  agents_.ask(part.to_agent, "PUT",
              fmt::format("{}&keep={}&exists={}&disown={}{}", copy_route(part, part.copy),
                          keeps ? operation.restore.id : "", part.is_kept, part.sets_aside,
                          owner_query(core_, operation, part)),
              {}, [done](const Result<Bytes>& answer) {
                const json::Value said = json::parse(answer.value_or("")).value_or({});
                done(!answer ? answer : Bytes(said["kept"].as_bool() ? "kept" : ""));
              });
}

void Actions::release(const Operation& operation) {
  std::vector<core::Suspend> ends;
  for (const auto& [app, entry] : core_.apps()) {
    for (const std::string& id : operation.restore.repairs) {
      if (entry.suspensions.contains(id)) {
        ends.push_back({lane_.now(), 0, app, id});
      }
    }
  }
  std::ranges::for_each(ends, submit_);
}

void Actions::place(const Operation& operation, const Site& site, const Agents::Answered& done) {
  const std::string& app = site.app.empty() ? operation.app : site.app;
  if (const auto found = core_.apps().find(app); found != core_.apps().end()) {
    const core::Core::Entry& entry = found->second;
    const bool has_container = !entry.app.layer.empty() && entry.instances.contains(site.instance);
    if ((entry.removed && !site.app.empty()) ||
        (entry.app.keeps != core::Keeps::volumes && !has_container && !site.agent_id.empty())) {
      return done(Bytes());  // its pin or the catalog places it
    }
  }
  submit_(core::Wipe{lane_.now(),
                     request(done),
                     app,
                     {site.instance},
                     lane_.wall().millis,
                     std::pair(site.agent_id, site.agent_name),
                     operation.kind != Kind::move && !site.agent_id.empty()});
}

void Actions::pin(const Operation& operation, const Agents::Answered& done) {
  core::Deploy change{lane_.now(), request(done), to_string(lane_.entropy().uuid()),
                      std::max(lane_.wall().millis, core_.next_version_ms()), true};
  for (const auto& [app, pin] : operation.pins) {
    if (!app_view_of(core_, operation, app).pin.empty()) {
      change.apps.push_back(core::with_pin(core_.apps().at(app).app, pin));
    }
  }
  change.by = reason_of(operation);
  submit_(change);
}

// It is durable before the operation's next step, because writes keep their order.
void Actions::record(const Operation& operation) {
  using volumes::State;
  std::vector<volumes::Change> changes;
  for (const Part& part : operation.parts) {
    if (!part.is_in_catalog() || (part.kind == "directory" && part.mounted_by.empty())) {
      continue;
    }
    const volumes::Volume* former = core_.volumes().find({part.former_agent, part.name});
    // No listing has found that copy yet, and the way back names it.
    if (const volumes::Volume* replaced = core_.volumes().find({part.to_agent, part.name});
        replaced != nullptr && !part.kept_for.empty() && !operation.restore.is_staged()) {
      const volumes::Volume kept{
          .name = kept_name(part), .name_space = replaced->name_space, .node = replaced->node};
      changes.emplace_back(volumes::Expected{kept});
      changes.emplace_back(volumes::Marked{kept.key(), State::set_aside});
    }
    if (operation.kind != Kind::remove) {
      // A move that leaves the source to a global app is recorded like a restore.
      const bool is_copy =
          operation.kind != Kind::move ||
          (part.kind == "named" && part.left_path.empty() && part.upload != no_upload);
      const bool was_moved = !is_copy && part.upload != no_upload;
      changes.emplace_back(
          volumes::Placed{result_of(core_, operation, part), part.former_agent,
                          was_moved ? State::deleting : State::set_aside,
                          is_copy ? staying_with(core_, former, part) : std::set<std::string>()});
    } else if (former != nullptr && volumes::is_visible(*former, operation.place)) {
      changes.emplace_back(volumes::Marked{former->key(), State::set_aside});
    }
  }
  for (const auto& [agent, path] : operation.left_behind) {
    changes.emplace_back(volumes::Marked{{agent, path}, State::set_aside});
  }
  change_catalog(std::move(changes));
}

void Actions::clean(const Part& part, const Agents::Answered& done) {
  agents_.ask(part.from_agent, "DELETE",
              "?known=true&volume=" + http::percent_encode(part.left_path), {},
              [this, part, done](const Result<Bytes>& removed) {
                if (removed && part.is_in_catalog()) {
                  change_catalog({volumes::Marked{{part.from_agent, part.name}, std::nullopt}});
                }
                done(removed);
              });
}

// Nobody waits for it: an agent that does not hear this deletes the upload later.
void Actions::discard(const Operation& operation) {
  for (const Part& part : operation.parts) {
    if (!part.upload.empty() && !part.is_committed && part.copy.empty()) {
      agents_.ask(part.to_agent, "DELETE", "/transfers/" + part.upload, {}, [](const auto&) {});
    }
  }
}

}  // namespace synod::services::volume_ops
