// What the controller tells the core about a resource: the reports of its copies, and where its
// apps can run.
#include <algorithm>

#include "orchestration/controllers/replication/controller.h"

namespace synod::services::replicas {
namespace {

using replication::Resource;
using replication::Stage;

constexpr Duration shut_out_patience = Duration::seconds(30);  // a preemption may make room

std::int64_t room_to_grow(const NodeReport* report, const std::string& id, std::int64_t promised) {
  if (report == nullptr) {
    return 0;
  }
  const bool is_in_group = report->copies.contains(id) && report->copies.at(id).setup.is_in_group;
  return std::max<std::int64_t>(
      (is_in_group ? report->free_mib : report->files_free_mib) - promised, 0);
}

}  // namespace

void Controller::observe(Tracked& one, const Planner& quotas) {
  const Resource& record = one.record;
  replication::Observation& seen = one.seen = {};
  std::int64_t free_mib = INT32_MAX;
  for (const bool is_primary : {true, false}) {
    const std::string& agent = (is_primary ? record.primary : record.standby).id;
    Instant& reported_at = one.reported_at.try_emplace(agent, now()).first->second;
    const NodeReport* report = links_.report(agent);
    free_mib =
        std::min(free_mib, room_to_grow(report, record.id, quotas.promised_mib(record, agent)));
    if (report != nullptr && report->copies.contains(record.id)) {
      if (const replication::Copy& copy = report->copies.at(record.id);
          copy.setup.epoch == record.epoch) {
        (is_primary ? seen.primary : seen.standby) = copy;
        reported_at = report->asked_at;
        one.aliased_on.erase(agent);
        if (copy.setup.is_aliased) {
          one.aliased_on.insert(agent);
        }
      }
    }
    (is_primary ? seen.primary_silent : seen.standby_silent) =
        std::min(now() - reported_at,
                 links_.answering_for((is_primary ? record.standby : record.primary).id));
  }
  seen.unchanged = now() - one.changed_at;
  const bool needs_third_node = !one.needed_node.empty() && !record.has_member(one.needed_node) &&
                                planner().choose_node(record, one.needed_node);
  if (is_standby_useful(record, seen) && !are_both_leaving(record) && !needs_third_node) {
    one.useful_at = now();
  }
  seen.standby_useless = std::min(now() - one.useful_at, links_.answering_for(record.primary.id));
  if (seen.primary && seen.primary->setup.is_open && !seen.primary->device.is_frozen &&
      !seen.primary->device.is_hung &&
      (seen.primary->setup.is_aliased || holds_names(links_, record, record.primary.id))) {
    one.available_at = now();
  }
  seen.wall = lane_.wall();
  seen.may_import = now() >= one.imports_at;
  seen.size_mib_allowed = std::min(record.size_mib + free_mib, quotas.size_mib_allowed(record));
  observe_spare(one, needs_third_node);
  switch_if_shut_out(one);
  observe_users(one);
  observe_cordon(one);
}

void Controller::observe_spare(Tracked& one, bool needs_third_node) {
  const Resource& record = one.record;
  replication::Observation& seen = one.seen;
  one.no_spare.clear();
  if (record.stage == Stage::deleting || seen.standby_useless == Duration()) {
    return;
  }
  const Users users = users_of(record);
  Duration longest;
  for (const core::Core::Entry* entry : users) {
    longest = std::max(longest, rebuild_after_of(entry->app).value_or(Duration()));
  }
  seen.rebuild_after = longest == Duration() ? seen.rebuild_after : longest;
  const bool answers = links_.report(record.standby.id) != nullptr;
  const placement::Node* primary = node_of(record.primary);
  seen.needs_spare = needs_third_node || (!answers && removed_.contains(record.standby.id)) ||
                     leaving_until_.contains(record.primary.id) ||
                     (primary != nullptr && is_app_shut_out(core_, users, *primary));
  const bool has_just_returned =
      answers && links_.answering_for(record.standby.id) < Duration::seconds(60);
  if (is_rebuild_due(seen) && !has_just_returned) {
    need_survey();
    const auto spare = planner().choose_node(record, needs_third_node ? one.needed_node : "");
    seen.spare = spare ? std::optional(*spare) : std::nullopt;
    one.no_spare = spare ? "" : spare.error().message;
  }
}

std::vector<replication::Member> Controller::former_copies(const Resource& record) const {
  std::vector<replication::Member> whole;
  for (const std::string& agent : record.former) {
    const NodeReport* report = links_.report(agent);
    if (report == nullptr || !report->copies.contains(record.id)) {
      continue;
    }
    const replication::Copy& copy = report->copies.at(record.id);
    const placement::Node* node = node_of({agent});
    if (copy.setup.epoch == record.epoch && copy.device.disk >= replication::Disk::outdated) {
      whole.push_back({agent, node == nullptr ? report->address : node->name, report->address,
                       copy.setup.copy});
    }
  }
  return whole;
}

// Then the drain needs a spare. A cordon alone is no reason to give up a current copy.
bool Controller::are_both_leaving(const Resource& record) const {
  return nodes_ != nullptr && leaving_until_.contains(record.primary.id) &&
         std::ranges::count_if(nodes_->nodes, [&record](const placement::Node& node) {
           return record.has_member(node.id) &&
                  node.availability == placement::Availability::drained;
         }) == 2;
}

const placement::Node* Controller::node_of(const replication::Member& member) const {
  if (nodes_ == nullptr) {
    return nullptr;
  }
  const auto found = std::ranges::find(nodes_->nodes, member.id, &placement::Node::id);
  return found == nodes_->nodes.end() ? nullptr : &*found;
}

const placement::Node* Controller::recent_node(const Tracked& one,
                                               const replication::Member& member) const {
  if (nodes_ == nullptr || nodes_->asked_at <= one.changed_at ||
      now() - nodes_->asked_at >= Duration::seconds(5)) {
    return nullptr;
  }
  return node_of(member);
}

// A standby reserves nothing but its copy, so a failover can lead to a node that cannot run the
// apps.
void Controller::switch_if_shut_out(Tracked& one) {
  const placement::Node* primary = recent_node(one, one.record.primary);
  const placement::Node* standby = recent_node(one, one.record.standby);
  const Users users = users_of(one.record);
  const std::set<std::string> running = running_apps(users);
  std::erase_if(one.tried_on_both, [&](const std::string& app) { return running.contains(app); });
  std::set<std::string> failing =
      apps_that_cannot_begin(core_, users, one.record.primary.id, now());
  // The app may be at fault, so no running one is stopped for that.
  const bool fails = running.empty() && !std::ranges::includes(one.tried_on_both, failing);
  needs_recent_nodes_ |= fails;
  if (primary == nullptr || standby == nullptr || one.record.sync != replication::Sync::current ||
      (!fails && !is_app_shut_out(core_, users, *primary)) ||
      !could_run_all(core_, users, *standby)) {
    one.fitted_at = now();
  } else if (now() - one.fitted_at >= shut_out_patience) {
    one.tried_on_both.merge(failing);
    switch_over(one.record.id);  // it lasts, although the apps that stop for it make room
  }
}

Status Controller::check_standby_fits(const std::string& id) {
  Tracked& one = all_.at(id);
  const std::optional<Instant> earlier = std::exchange(one.misfit_at, std::nullopt);
  const placement::Node* standby = node_of(one.record.standby);
  if (standby != nullptr && could_run_all(core_, users_of(one.record), *standby)) {
    return {};
  }
  // The user may just have made room, so only a snapshot from after the request rejects it.
  const Instant since = earlier && now() - *earlier < Duration::seconds(10) ? *earlier : now();
  if (standby == nullptr || nodes_->asked_at <= since) {
    one.misfit_at = since;
    needs_recent_nodes_ = true;
    return Error{ErrorCode::busy, "checking whether its apps fit on " + one.record.standby.name};
  }
  return Error{ErrorCode::invalid_argument,
               "its apps could not run on " + one.record.standby.name +
                   ", which is cordoned, lacks capacity or a port, or is excluded by a "
                   "constraint. Nothing was stopped"};
}

void Controller::observe_users(Tracked& one) {
  const Resource& record = one.record;
  replication::Observation& seen = one.seen;
  bool is_waiting = false;
  for (const core::Core::Entry* entry : users_of(record)) {
    seen.has_users |= !entry->tasks_on.empty();
    is_waiting |= !entry->waiting.empty() || one.stops_users;
    if (!entry->removed) {
      seen.used.merge(core::named_volumes_of(entry->app));
      seen.size_mib_wanted = std::max(seen.size_mib_wanted, size_mib_of(entry->app));
    }
  }
  const auto is = [&](const replication::Member& member, placement::Availability wanted) {
    const placement::Node* node = recent_node(one, member);
    return node != nullptr && node->availability == wanted;
  };
  std::erase_if(leaving_until_, [this](const auto& node) { return node.second < now(); });
  const bool may_leave = is_waiting || leaving_until_.contains(record.primary.id);
  needs_recent_nodes_ |= may_leave;
  const bool may_arrive =
      is(record.standby, placement::Availability::active) ||
      (one.forced_out_at && is(record.standby, placement::Availability::drained) &&
       !node_of(record.standby)->is_emptied);
  seen.wants_switch =
      holds_names(links_, record, record.standby.id) &&
      (now() < one.switches_until || !holds_names(links_, record, record.primary.id) ||
       one.needed_node == record.standby.id ||
       (may_leave && may_arrive && is(record.primary, placement::Availability::drained) &&
        one.needed_node != record.primary.id));
  for (const std::string& name : record.names()) {
    if (core_.volumes().locked_nodes(name).contains(record.primary.id)) {
      seen.has_users = true;
      seen.wants_switch = seen.may_import = false;
    }
  }
}

// If they can switch over instead, their volumes are not available meanwhile.
void Controller::observe_cordon(Tracked& one) {
  const placement::Node* node = node_of(one.record.primary);
  if (node != nullptr && one.forced_out_at && *one.forced_out_at < nodes_->asked_at &&
      !node->is_emptied) {
    one.forced_out_at.reset();
  }
  one.overrides_cordon = false;
  if (node == nullptr || node->availability != placement::Availability::drained ||
      one.forced_out_at) {
    return;
  }
  // Only a recent snapshot starts a switchover, which comes first.
  const bool may_switch = one.record.sync == replication::Sync::current &&
                          recent_node(one, one.record.primary) == nullptr;
  const bool is_waiting = is_any_waiting(core_, users_of(one.record));
  needs_recent_nodes_ |= is_waiting;
  one.overrides_cordon = is_waiting && !may_switch;
}

void Controller::note_drained(const core::Update& update) {
  const core::Core::Entry* entry = core_.look_up(update.task_id).first;
  if (entry == nullptr || core::replication_of(core_, entry->app) == nullptr) {
    return;
  }
  for (auto& [id, one] : all_) {
    if (one.record.primary.id == update.agent_id) {
      one.forced_out_at = now();
    }
  }
}

}  // namespace synod::services::replicas
