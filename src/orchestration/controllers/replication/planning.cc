#include "orchestration/controllers/replication/planning.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>

#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/placement/filters.h"
#include "platform/base/text/duration.h"

namespace synod::services::replicas {
namespace {

using replication::Content;
using replication::Resource;
using replication::Stage;

constexpr std::int64_t default_size_mib = 1024;
constexpr std::ptrdiff_t resources_per_namespace_max = 100;
constexpr std::ptrdiff_t creations_per_namespace_max = 3;  // at once
constexpr std::size_t volumes_per_resource_max = 64;

Error impossible(std::string why) { return {ErrorCode::invalid_argument, std::move(why)}; }

std::set<std::string> volumes_of(const Users& users) {
  std::set<std::string> names;
  for (const core::Core::Entry* entry : users) {
    names.merge(core::named_volumes_of(entry->app));
  }
  return names;
}

// A new volume may replace an image's VOLUME, whose data is then copied on that node.
std::string node_of_image_volumes(const core::Core& core, const Users& group) {
  for (const core::Core::Entry* entry : group) {
    for (const volumes::Volume* one : core.volumes().anonymous_of_app(entry->app.name)) {
      if (one->is_live()) {
        return one->node.id;
      }
    }
  }
  return "";
}

// A standby's names are not in the catalog.
bool is_name_reserved(const Planner& planner, const Resource& own, const std::string& node,
                      const std::string& name) {
  const NodeReport* report = planner.links.report(node);
  const volumes::Volume* local = planner.core.volumes().find({node, name});
  const bool is_own = local != nullptr && local->name_space == own.name_space;
  return std::ranges::any_of(planner.records, [&](const Resource* other) {
    const bool is_deleted =
        other->stage == Stage::deleting && report != nullptr && !report->copies.contains(other->id);
    return other->id != own.id && other->volumes.contains(name) && other->nodes().contains(node) &&
           !is_deleted && (!is_own || other->name_space == own.name_space);
  });
}

// After a restore, a node can have resources that the leader leaves alone.
bool has_number(const NodeReport* report, std::int64_t number) {
  return report != nullptr && std::ranges::any_of(report->records, [&](const auto& other) {
           return other.second.number == number;
         });
}

bool has_room(const placement::Node& node, const Users& users) {
  std::int64_t cpus = 0;
  std::int64_t mem = 0;
  for (const core::Core::Entry* entry : users) {
    cpus += entry->app.cpus_milli * entry->app.instances;
    mem += entry->app.mem_milli * entry->app.instances;
  }
  return node.available({}, "cpus") >= cpus && node.available({}, "mem") >= mem;
}

// As for its first instance there. A cordon does not keep an app from its copy.
placement::Request request_on(const placement::Node& node, const core::App& app) {
  placement::Request request = core::request_for(app, core::Instance());
  request.required_agent = node.id;
  request.overrides_cordon = true;
  return request;
}

}  // namespace

bool holds_any(const Resource& record, const std::string& name_space,
               const std::set<std::string>& names) {
  return record.stage != Stage::deleting && record.name_space == name_space &&
         std::ranges::any_of(names,
                             [&](const auto& name) { return record.volumes.contains(name); });
}

std::int64_t size_mib_of(const core::App& app) {
  const auto label = app.labels.find(core::replica_size_label);
  if (label == app.labels.end()) {
    return 0;
  }
  std::int64_t size = 0;
  const char* end = label->second.data() + label->second.size();
  const bool is_number = std::from_chars(label->second.data(), end, size).ptr == end;
  return is_number && size >= replication::size_mib_min && size <= replication::size_mib_max ? size
                                                                                             : -1;
}

std::optional<Duration> rebuild_after_of(const core::App& app) {
  const auto label = app.labels.find(rebuild_label);
  if (label == app.labels.end()) {
    return Duration();
  }
  const std::optional<Duration> wait = text::parse_duration(label->second);
  return wait >= Duration::seconds(30) ? wait : std::nullopt;
}

bool holds_names(const NodeLinks& links, const Resource& record, const std::string& node) {
  const NodeReport* report = links.report(node);
  return report != nullptr && report->copies.contains(record.id) &&
         std::ranges::includes(report->copies.at(record.id).setup.links,
                               record.names(Content::ready));
}

bool is_aliased(const NodeLinks& links, const Resource& record) {
  const NodeReport* report = links.report(record.primary.id);
  return report != nullptr && report->copies.contains(record.id) &&
         report->copies.at(record.id).setup.is_aliased;
}

bool is_app_shut_out(const core::Core& core, const Users& users, const placement::Node& node) {
  return std::ranges::any_of(users, [&](const core::Core::Entry* one) {
    return one->tasks_on.empty() && !one->waiting.empty() &&
           placement::check(
               {request_on(node, one->app), placement::Peers(), core.occupancy(), core.matches()},
               node);
  });
}

std::set<std::string> running_apps(const Users& users) {
  std::set<std::string> names;
  for (const core::Core::Entry* one : users) {
    for (const auto& [index, instance] : one->instances) {
      if (instance.phase == core::Phase::running) {
        names.insert(one->app.name);
      }
    }
  }
  return names;
}

std::set<std::string> apps_that_cannot_begin(const core::Core& core, const Users& users,
                                             const std::string& node, Instant now) {
  std::set<std::string> names;
  for (const core::Core::Entry* one : users) {
    if (one->app.instances > 0 && core.machines().cannot_begin(one->app.name, node, now)) {
      names.insert(one->app.name);
    }
  }
  return names;
}

// All at once, or two that need one port would take turns at switching over.
bool could_run_all(const core::Core& core, const Users& users, const placement::Node& node) {
  placement::DryRun run({node}, core.occupancy().around(node.id, node.host), core.matches(), {});
  for (const core::Core::Entry* one : users) {
    for (std::uint32_t i = 0; !one->removed && i < one->app.instances; ++i) {
      if (placement::Peers peers; run.place(request_on(node, one->app), &peers) == nullptr) {
        return false;
      }
    }
  }
  return node.availability == placement::Availability::active;
}

Users Planner::group_of(const core::App& app, std::set<std::string>* names) const {
  Users group;
  for (std::size_t known = 0; std::exchange(known, names->size()) != names->size();) {
    group = users.of(core, core::volume_namespace_of(app), *names);
    std::erase_if(group, [](const core::Core::Entry* one) { return one->removed; });
    names->merge(volumes_of(group));
  }
  return group;
}

std::pair<std::string, std::string> Planner::node_for_import(const core::App& app) const {
  std::set<std::string> names = core::named_volumes_of(app);
  const Users group = group_of(app, &names);
  const Resource* existing = existing_for(app, names).value_or(nullptr);
  if (existing == nullptr) {
    return {};
  }
  for (const std::string& name : names) {
    const volumes::Catalog::Found local = core::live_copies(core, app, name);
    if (existing->volumes.contains(name) || local.empty()) {
      continue;
    }
    const std::string& node = local.front()->node.id;
    Resource moved = *existing;
    if (node != moved.primary.id) {
      moved.standby = std::exchange(moved.primary, {node});
    }
    if (add_volumes(group, &moved)) {
      return {existing->id, node};
    }
  }
  return {};
}

Result<Resource> Planner::resource_for(const core::App& app) const {
  const std::string name_space = core::volume_namespace_of(app);
  std::set<std::string> names = core::named_volumes_of(app);
  const Users group = group_of(app, &names);
  SYNOD_TRY_ASSIGN(const Resource* existing, existing_for(app, names));
  Resource record = existing != nullptr ? *existing : Resource{.name_space = name_space};
  SYNOD_TRY_ASSIGN(const std::string data_node, add_volumes(group, &record));
  if (existing != nullptr) {
    return record;
  }
  // A later service may mount the volumes of several others, so a project has one resource.
  if (const Resource* shared = of_project(app)) {
    if (Resource joined = *shared; add_volumes(group, &joined)) {
      return joined;
    }
  }
  for (const core::Core::Entry* entry : group) {
    record.size_mib = std::max(record.size_mib, size_mib_of(entry->app));
  }
  SYNOD_TRY(place(&record, data_node));
  return record;
}

Result<const Resource*> Planner::existing_for(const core::App& app,
                                              const std::set<std::string>& names) const {
  const Resource* found = nullptr;
  for (const Resource* record : records) {
    if (record->name_space == core::volume_namespace_of(app) && record->stage != Stage::deleting &&
        std::ranges::any_of(names,
                            [record](const auto& one) { return record->volumes.contains(one); }) &&
        std::exchange(found, record) != nullptr) {
      return impossible("it mounts volumes that are replicated separately");
    }
  }
  return found;
}

const Resource* Planner::of_project(const core::App& app) const {
  const volumes::Owner owner = core::user_of(app, 1).owner;
  const auto found = std::ranges::find_if(records, [&](const Resource* record) {
    return owner.kind == volumes::Owner::Kind::project && record->stage != Stage::deleting &&
           !record->is_ending &&
           std::ranges::any_of(users.of(core, record->name_space, record->names()),
                               [&](const core::Core::Entry* one) {
                                 return core::user_of(one->app, 1).owner == owner &&
                                        one->app.constraints == app.constraints;
                               });
  });
  return found == records.end() ? nullptr : *found;
}

// The node that has their data, if there is any.
Result<std::string> Planner::add_volumes(const Users& group, Resource* record) const {
  std::set<std::string> data_nodes = {record->primary.id};
  for (const core::Core::Entry* entry : group) {
    if (const std::string why = core::why_not_replicable(entry->app); !why.empty()) {
      return impossible(entry->app.name + " could not fail over, because " + why);
    }
    const std::string place = core::user_of(entry->app, 1).place;
    for (const std::string& name : core::named_volumes_of(entry->app)) {
      if (!record->volumes.try_emplace(name, Content::to_create).second) {
        continue;
      }
      if (!replication::is_plain_name(name) || record->volumes.size() > volumes_per_resource_max) {
        return impossible(
            "at most 64 volumes are replicated together, with plain names of up to 200 characters");
      }
      for (const volumes::Volume* local : core.volumes().named(name)) {
        if (!volumes::is_visible(*local, place) ||
            (!local->is_live() && local->state != volumes::State::lost)) {
          continue;
        }
        if (local->name_space.empty() || local->state == volumes::State::creating) {
          return impossible("no task has run with the volume " + name + " on " + local->node.name +
                            " yet");
        }
        record->volumes[name] = Content::to_import;
        data_nodes.insert(local->node.id);
      }
      for (const replication::Member& node : {record->primary, record->standby}) {
        const bool is_source =
            node == record->primary && record->volumes[name] == Content::to_import;
        if (is_name_reserved(*this, *record, node.id, name) ||
            (!is_source && core.volumes().find({node.id, name}) != nullptr)) {
          return impossible(node.name + " has another volume named " + name);
        }
      }
    }
  }
  record->synchronous =
      synchronous_volumes(*record, users.of(core, record->name_space, record->names()));
  data_nodes.erase("");
  if (data_nodes.size() > 1) {
    return impossible("its volumes have data on several nodes; see `synod volume ls`");
  }
  return data_nodes.empty() ? node_of_image_volumes(core, group) : *data_nodes.begin();
}

Status Planner::place(Resource* record, const std::string& data_node) const {
  if (std::ranges::count_if(records, [record](const Resource* other) {
        return other->name_space == record->name_space && other->stage == Stage::creating;
      }) >= creations_per_namespace_max) {
    return Error{ErrorCode::busy, "other replicated volumes are being created"};
  }
  const std::int64_t allowed = size_mib_allowed(*record);
  if (record->size_mib == 0) {
    record->size_mib = std::clamp(allowed, replication::size_mib_min, default_size_mib);
  }
  if (record->size_mib > allowed) {
    return impossible(fmt::format("two copies of {} MiB exceed the disk quota of {}",
                                  record->size_mib, record->name_space));
  }
  record->number = free_number(0);
  if (record->number == 0 ||
      std::ranges::count(records, record->name_space, &Resource::name_space) >=
          resources_per_namespace_max) {
    return impossible(
        "a namespace has at most 100 groups of replicated volumes, and a cluster 1,000");
  }
  SYNOD_TRY_ASSIGN(record->primary, choose_node(*record, data_node));
  SYNOD_TRY_ASSIGN(record->standby, choose_node(*record));
  return {};
}

std::int64_t Planner::free_number(std::uint64_t offset) const {
  for (std::int64_t i = 0; i < replication::numbers; ++i) {
    const std::int64_t number =
        replication::first_number + static_cast<std::int64_t>(offset++ % replication::numbers);
    const auto has_it = [&](const placement::Node& node) {
      return has_number(links.report(node.id), number);
    };
    if (!std::ranges::contains(records, number, &Resource::number) &&
        (nodes == nullptr || std::ranges::none_of(nodes->nodes, has_it))) {
      return number;
    }
  }
  return 0;
}

std::int64_t Planner::promised_mib(const Resource& record, const std::string& node) const {
  const NodeReport* report = links.report(node);
  std::int64_t total = 0;
  for (const Resource* other : records) {
    if (other->stage != Stage::deleting && other->has_member(node) && other->id != record.id) {
      const bool has_copy = report != nullptr && report->copies.contains(other->id);
      total += other->size_mib - (has_copy ? report->copies.at(other->id).setup.size_mib : 0);
    }
  }
  return total;
}

std::int64_t Planner::size_mib_allowed(const Resource& record) const {
  constexpr std::size_t disk = core::Quotas::disk_index;
  const auto folder = core.quotas().folders().find(record.name_space.substr(1));
  if (folder == core.quotas().folders().end() || !folder->second.limits.contains("disk")) {
    return replication::size_mib_max;
  }
  // The records are more recent than the core's count of their copies.
  const std::int64_t taken = folder->second.wanted[disk] + folder->second.of_frameworks[disk] -
                             core::disk_of_replicas(core, folder->first);
  std::int64_t left = (folder->second.limits.at("disk") - taken) / 1000;
  for (const Resource* other : records) {
    const bool counts = other->name_space == record.name_space && other->id != record.id &&
                        other->stage != Stage::deleting;
    left -= counts ? 2 * other->size_mib : 0;
  }
  return left / 2;
}

std::string Planner::taken_name(const Resource& record, const std::string& node) const {
  for (const auto& [name, content] : record.volumes) {
    if (is_name_reserved(*this, record, node, name) ||
        (core.volumes().find({node, name}) != nullptr &&
         (content != Content::to_import || !record.primary.id.empty()))) {
      return name;
    }
  }
  return "";
}

// Only in place of a lost standby, and only with another namespace: its own can free the name.
bool Planner::may_share_name(const Resource& record, const std::string& node) const {
  const NodeReport* standby = links.report(record.standby.id);
  if (standby != nullptr && standby->copies.contains(record.id)) {
    const replication::Device& device = standby->copies.at(record.id).device;
    if (device.link == replication::Link::connected && device.disk > replication::Disk::failed) {
      return false;
    }
  }
  return record.stage != Stage::creating &&
         std::ranges::none_of(record.names(), [&](const std::string& name) {
           const volumes::Volume* local = core.volumes().find({node, name});
           return local != nullptr &&
                  (local->name_space.empty() || local->name_space == record.name_space);
         });
}

std::string Planner::why_unfit(const Resource& record, const placement::Node& node) const {
  const NodeReport* report = links.report(node.id);
  if (report == nullptr || report->inability != "") {
    return report == nullptr ? "it does not answer"
                             : report->inability.value_or("it is being checked");
  }
  if (report->address == record.primary.host) {
    return "it is on the primary's machine";
  }
  if (node.availability != placement::Availability::active) {
    return node.availability == placement::Availability::drained ? "it is drained or cordoned"
                                                                 : "it takes no tasks";
  }
  if (const auto copy = report->copies.find(record.id);
      node.id == record.standby.id && copy != report->copies.end() &&
      copy->second.device.disk > replication::Disk::failed) {
    return "its old copy is better than a new one";
  }
  for (const auto& [id, by_node] : superseded) {
    if (by_node.contains(node.id) &&
        (id == record.id || holds_any(by_node.at(node.id), record.name_space, record.names()))) {
      return "it has other data for these volumes; see `synod status`";
    }
  }
  if (report->free_mib - promised_mib(record, node.id) < record.size_mib) {
    return fmt::format("its disk has no {} MiB to spare", record.size_mib);
  }
  if (const std::string name = taken_name(record, node.id);
      !name.empty() && !may_share_name(record, node.id)) {
    return "it has another volume named " + name;
  }
  for (const core::Core::Entry* entry : users.of(core, record.name_space, record.names())) {
    if (!placement::meets(entry->app.constraints, *node.attributes, core.matches())) {
      return "the constraints of " + entry->app.name + " exclude it";
    }
  }
  return "";
}

Result<replication::Member> Planner::choose_node(const Resource& record,
                                                 const std::string& only) const {
  if (nodes == nullptr) {
    return Error{ErrorCode::busy, "the nodes are being checked"};
  }
  const auto primary = std::ranges::find(nodes->nodes, record.primary.id, &placement::Node::id);
  const Users group = users.of(core, record.name_space, record.names());
  std::map<std::tuple<bool, bool, bool, int, bool, std::ptrdiff_t>, const placement::Node*> ranked;
  std::vector<std::string> reasons;
  for (const placement::Node& node : nodes->nodes) {
    if (node.id == record.primary.id || (!only.empty() && node.id != only)) {
      continue;
    }
    if (const std::string why = why_unfit(record, node); !why.empty()) {
      reasons.push_back(node.name + ": " + why);
      continue;
    }
    ranked.try_emplace(
        {node.id == record.standby.id, !taken_name(record, node.id).empty(), !has_room(node, group),
         failures.contains(node.id) ? failures.at(node.id) : 0,
         primary != nodes->nodes.end() && primary->zone() == node.zone(),
         std::ranges::count_if(
             records,
             [&](const Resource* one) {
               return (record.primary.id.empty() ? one->primary : one->standby).id == node.id;
             })},
        &node);
  }
  if (ranked.empty()) {
    reasons.resize(
        std::clamp<std::size_t>(reasons.size(), 1, 5),
        only.empty() ? "there is no other node" : "the node with its data is not connected");
    return impossible(fmt::format("{} hold a copy ({})",
                                  only.empty() ? "no node can" : "the node with the data cannot",
                                  fmt::join(reasons, "; ")));
  }
  const placement::Node& best = *ranked.begin()->second;
  return replication::Member{best.id, best.name, links.report(best.id)->address, 1};
}

}  // namespace synod::services::replicas
