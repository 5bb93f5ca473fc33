#include "orchestration/controllers/replication/users.h"

#include <algorithm>

#include "platform/base/text/strings.h"

namespace synod::services::replicas {
namespace {

constexpr char replication_suspension[] = "replication";
constexpr char synchronous_label[] = "synod.storage.synchronous";

// It leaves no other data behind.
bool can_follow(const core::App& app, const replication::Resource& record) {
  const std::set<std::string> names = core::named_volumes_of(app);
  return !names.empty() && core::why_not_replicable(app).empty() &&
         std::ranges::includes(record.names(), names);
}

void move_catalog_records(const core::Core& core, const replication::Resource& record, Instant now,
                          Events* events) {
  for (const std::string& name : record.names(replication::Content::ready)) {
    for (const volumes::Volume* known : core.volumes().named(name)) {
      if (known->node.id != record.primary.id && record.nodes().contains(known->node.id) &&
          (known->name_space == record.name_space || known->name_space.empty())) {
        volumes::Volume moved = *known;
        moved.node = {record.primary.id, record.primary.name};
        events->emplace_back(core::ChangeVolumes{
            now, {volumes::Placed{moved}, volumes::Marked{known->key(), std::nullopt}}});
      }
    }
  }
}

// Launches make them where the other volume has none, because it is a standby.
void erase_catalog_records(const core::Core& core, const replication::Resource& record, Instant now,
                           Events* events) {
  for (const std::string& name : record.names()) {
    const volumes::Volume* known = core.volumes().find({record.primary.id, name});
    if (known != nullptr && known->name_space == record.name_space && known->is_live()) {
      events->emplace_back(core::ChangeVolumes{now, {volumes::Marked{known->key(), std::nullopt}}});
    }
  }
}

}  // namespace

UserIndex::UserIndex(const core::Core& core) {
  for (const auto& [name, entry] : core.apps()) {
    std::set<std::string> volumes = core::named_volumes_of(entry.app);
    if (entry.former) {
      volumes.merge(core::named_volumes_of(*entry.former));
    }
    for (const std::string& volume : volumes) {
      apps_[{core::volume_namespace_of(entry.app), volume}].insert(name);
    }
  }
}

Users UserIndex::of(const core::Core& core, const std::string& name_space,
                    const std::set<std::string>& volumes) const {
  std::set<std::string> names;
  for (const std::string& volume : volumes) {
    if (const auto found = apps_.find({name_space, volume}); found != apps_.end()) {
      names.insert(found->second.begin(), found->second.end());
    }
  }
  Users users;
  for (const std::string& name : names) {
    if (const auto found = core.apps().find(name); found != core.apps().end()) {
      users.push_back(&found->second);
    }
  }
  return users;
}

std::set<std::string> synchronous_volumes(const replication::Resource& record, const Users& users) {
  std::set<std::string> unused = record.synchronous;
  std::set<std::string> names;
  for (const core::Core::Entry* entry : users) {
    const auto label = entry->app.labels.find(synchronous_label);
    const auto listed =
        text::split(label == entry->app.labels.end() ? std::string_view() : label->second, ',');
    for (const std::string& name : core::named_volumes_of(entry->app)) {
      unused.erase(name);
      if (std::ranges::any_of(listed, [&name](std::string_view one) {
            return one == "*" || text::trim(one) == name;
          })) {
        names.insert(name);
      }
    }
  }
  names.merge(unused);
  std::erase_if(names, [&](const std::string& name) { return !record.volumes.contains(name); });
  return names;
}

bool is_any_waiting(const core::Core& core, const Users& users) {
  const auto waits = [](const core::Core::Entry* one) { return !one->waiting.empty(); };
  return std::ranges::any_of(users, [&](const core::Core::Entry* one) {
    return waits(one) || std::ranges::any_of(core::colocated_apps(core, one->app), waits);
  });
}

core::Update lost_with_its_node(const core::Instance& instance, Instant now, std::string why) {
  core::Update update{
      now, instance.task_id, instance.agent_id, core::TaskState::lost, "", std::move(why), ""};
  update.agent_gone = true;
  return update;
}

void follow_primary(const core::Core& core, const replication::Resource& record, const Users& users,
                    bool is_aliased, Instant now, Events* events) {
  const replication::Member& primary = record.primary;
  if (record.names(replication::Content::ready).empty()) {
    return;
  }
  (is_aliased ? erase_catalog_records : move_catalog_records)(core, record, now, events);
  for (const core::Core::Entry* entry : users) {
    for (const auto& [index, instance] : entry->instances) {
      if (!instance.task_id.empty()) {
        if (instance.agent_id != primary.id && instance.phase != core::Phase::storing &&
            can_follow(core::Core::ran(*entry, instance), record)) {
          events->emplace_back(
              lost_with_its_node(instance, now, "its volumes have failed over to " + primary.name));
        }
      } else if (!instance.home.empty() && instance.home != primary.id && !entry->removed &&
                 !core::is_over(instance.phase) && can_follow(entry->app, record)) {
        events->emplace_back(
            core::Wipe{now, 0, entry->app.name, {index}, 0, std::pair(primary.id, primary.name)});
      }
    }
  }
}

void suspend_users(const core::Core& core, const std::set<std::string>& stopped, Instant now,
                   Events* events) {
  for (const auto& [name, entry] : core.apps()) {
    const bool is_suspended =
        !entry.suspensions.empty() && entry.suspensions.contains(replication_suspension);
    if (is_suspended != stopped.contains(name)) {
      events->emplace_back(core::Suspend{
          now, 0, name, replication_suspension,
          is_suspended ? std::nullopt
                       : std::optional(core::Suspension{{}, "change of its replicated volumes"})});
    }
  }
}

}  // namespace synod::services::replicas
