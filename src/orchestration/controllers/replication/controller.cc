#include "orchestration/controllers/replication/controller.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "orchestration/containerizer/volumes/alias.h"
#include "orchestration/services/core/images/digests.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/unknown_volumes.h"
#include "platform/ports/entropy.h"

namespace synod::services::replicas {
namespace {

using replication::Resource;
using replication::Stage;

constexpr Duration round_interval = Duration::millis(200);
constexpr Duration absent_node_patience = Duration::seconds(86'400);

std::string znode_of(const Resource& record) { return "@replicated:" + record.id; }

bool needs_controller(const core::App& app) {
  return core::asks_for_replicas(app) || app.replaces_silent_after != Duration();
}

// As services/spec/storage/replicas.cc names them.
std::string dropped_persistent_volume(const core::Core& core, const core::App& app) {
  const auto known = core.apps().find(app.name);
  if (known == core.apps().end() || known->second.removed ||
      !known->second.app.labels.contains(core::replicas_label)) {
    return "";
  }
  for (const std::string& name : core::named_volumes_of(known->second.app)) {
    if (name.starts_with(core::as_word(app.name) + "__") &&
        !core::named_volumes_of(app).contains(name)) {
      return name;
    }
  }
  return "";
}

// Reservations that an instance takes for its own, but which have lost all but their volumes. The
// cluster did that after its backup, when it had restored the instance on another node.
std::set<std::string> set_aside_since_backup(const core::Core& core, const core::Offer& offer) {
  std::set<std::string> names;
  for (const auto& [name, kept] : offer.kept) {
    const auto entry = core.apps().find(volumes::app_of(name));
    if (!kept.scalars.empty() || entry == core.apps().end() || entry->second.removed ||
        entry->second.app.cpus_milli + entry->second.app.mem_milli == 0) {
      continue;
    }
    for (const auto& [index, instance] : entry->second.instances) {
      if (instance.home == offer.agent_id && !instance.home_is_new &&
          name == core::reservation_name(entry->first + "." + std::to_string(index),
                                         instance.generation)) {
        names.insert(name);
      }
    }
  }
  return names;
}

void follow_addresses(const NodeLinks& links, Resource* record) {
  for (replication::Member* member : {&record->primary, &record->standby}) {
    if (const NodeReport* report = links.report(member->id); report != nullptr) {
      member->host = report->address.empty() ? member->host : report->address;
    }
  }
}

std::string why_not_created(const Tracked& one) {
  const Resource& record = one.record;
  for (const auto& [copy, member] :
       {std::pair(one.seen.primary, record.primary), {one.seen.standby, record.standby}}) {
    if (!copy || !copy->error.empty()) {
      return member.name + ": " + (copy ? copy->error : "it does not answer");
    }
  }
  const std::string why = why_not_connected(one);
  return why.empty() ? fmt::format("{} and {} did not create their copies within two minutes",
                                   record.primary.name, record.standby.name)
                     : why;
}

}  // namespace

std::string why_not_connected(const Tracked& one) {
  const Resource& record = one.record;
  const auto& [primary, standby] = std::tie(one.seen.primary, one.seen.standby);
  for (const auto& [copy, member] :
       {std::pair(primary, record.primary), {standby, record.standby}}) {
    if (copy && copy->device.cannot_connect) {
      return fmt::format("DRBD on {} cannot connect; another program may have its TCP port {}",
                         member.name, record.number);
    }
  }
  return primary && primary->device.link == replication::Link::connecting && standby &&
                 standby->device.link == replication::Link::connecting
             ? fmt::format("{} does not reach {} at TCP port {}", record.primary.name,
                           record.standby.name, record.number)
             : "";
}

void Controller::lead(operations::Store& store, const std::vector<Bytes>& records) {
  store_ = &store;
  for (const Bytes& text : records) {
    const json::Value stored = json::parse(text).value_or({});
    if (const auto record = replication::resource_from(stored); record) {
      all_.emplace(record->id,
                   Tracked{*record, now(), {}, may_be_restored(*record, callbacks_.zxid_epoch())});
    } else if (!search_.load(stored)) {
      lane_.log().error("replicas", "a record is ignored: {}", record.error().message);
    }
  }
  search_.lead(store, callbacks_.zxid_epoch(),
               all_.empty() && core_.apps().empty() && core_.volumes().all().empty());
  Events events;
  publish(&events);  // before the first offer
  std::ranges::for_each(events, callbacks_.submit);
  if (!all_.empty() || search_.is_active() ||
      std::ranges::any_of(core_.apps(),
                          [](const auto& one) { return needs_controller(one.second.app); })) {
    wake();
  }
}

void Controller::see(const core::Effect& effect) {
  if (const auto* stored = std::get_if<core::Store>(&effect);
      stored != nullptr && needs_controller(stored->record.app)) {
    wake();
  }
}

void Controller::hear(const core::Event& event, std::optional<core::Event>* narrowed) {
  if (const auto* offers = std::get_if<core::Offers>(&event)) {
    for (const core::Offer& offer : offers->offers) {
      search_.see_node(offer.agent_id, offer.agent_name);
    }
    for (std::size_t i = 0; !search_.why_incomplete().empty() && i < offers->offers.size(); ++i) {
      for (const std::string& name : set_aside_since_backup(core_, offers->offers[i])) {
        *narrowed = narrowed->value_or(event);
        std::get<core::Offers>(**narrowed).offers[i].kept.erase(name);
      }
    }
    if (search_.is_active()) {
      wake();
    }
  }
  if (!is_awake_) {
    return;
  }
  if (const auto* leave = std::get_if<core::Leave>(&event)) {
    expect_to_leave(leave->agent_id);
  } else if (const auto* update = std::get_if<core::Update>(&event);
             update != nullptr && update->drained) {
    note_drained(*update);
  }
  const auto is_lost = [this](const core::Offer& one) { return silent_.is_lost(one.agent_id); };
  if (const auto* offers = std::get_if<core::Offers>(&event);
      offers != nullptr && std::ranges::any_of(offers->offers, is_lost)) {
    for (core::Offer& offer :
         std::get<core::Offers>(narrowed->emplace(narrowed->value_or(event))).offers) {
      offer.scalars = is_lost(offer) ? resources::Quantities() : offer.scalars;
    }
  }
}

void Controller::add_aliases(core::Accept* accept) const {
  for (const auto& [id, one] : all_) {
    const Resource& record = one.record;
    if (!one.aliased_on.contains(accept->agent_id)) {
      continue;
    }
    for (core::AppLaunch& launch : accept->apps) {
      for (const std::string& name : core::named_volumes_of(launch.app)) {
        if (!holds_any(record, core::volume_namespace_of(launch.app), {name})) {
          continue;
        }
        for (core::TaskLaunch& task : launch.tasks) {
          task.existing.push_back(containerizer::volume_alias(record.name_space, name));
        }
      }
    }
  }
}

std::string Controller::why_not(const core::App& app) const {
  if (const std::string name = dropped_persistent_volume(core_, app); !name.empty()) {
    return fmt::format(
        "{} would start without its data in {}: keep that persistent volume, with its name and its "
        "replicas",
        app.name, name);
  }
  const auto label = app.labels.find(core::replicas_label);
  const bool asks = label != app.labels.end() && label->second != "1";
  if (!asks && core::replication_of(core_, app) == nullptr) {
    return why_not_pinned(app);
  }
  const std::set<std::string> names = core::named_volumes_of(app);
  const auto holds_one = [&](const auto& one) {
    return holds_any(one.second.record, core::volume_namespace_of(app), names);
  };
  const std::string unfit = core::why_not_replicable(app);
  const std::string why =
      asks && label->second != "2" ? "the label synod.storage.replicas must be 1 or 2"
      : size_mib_of(app) < 0
          ? "the label synod.storage.size must be a number of MiB from 64 to 1048576"
      : !rebuild_after_of(app)
          ? "the label synod.storage.rebuild_after must be a duration of at least 30s, such as 10m"
      : !unfit.empty() ? unfit
      : names.empty()  ? "it has no named volume"
      : std::ranges::count_if(all_, holds_one) > 1
          ? "it mounts volumes that are replicated separately"
          : "";
  return why.empty() ? "" : app.name + " cannot have replicated volumes: " + why;
}

// Any other app can wait for the node with its volume, but a new pin would exclude that node.
std::string Controller::why_not_pinned(const core::App& app) const {
  const auto known = core_.apps().find(app.name);
  return app.labels.contains(core::pin_label) &&
                 (known == core_.apps().end() || known->second.removed)
             ? core::why_awaits_nodes(core_, app)
             : "";
}

Users Controller::users_of(const Resource& record) const {
  return index_.of(core_, record.name_space, record.names());
}

Planner Controller::planner() const {
  Planner made{core_, index_,    links_,     is_surveyed_ ? nodes_.get() : nullptr,
               {},    failures_, superseded_};
  for (const auto& [id, one] : all_) {
    made.records.push_back(one.storing ? &*one.storing : &one.record);
  }
  return made;
}

void Controller::need_survey() {
  surveys_since_ = now() < surveys_until_ ? surveys_since_ : now();
  surveys_until_ = now() + Duration::seconds(5);
  wake();
}

Result<Resource> Controller::plan(const core::App& app, bool may_start_empty) {
  scan_apps();
  Result<Resource> record = planner().resource_for(app);
  if (!record) {
    need_survey();
    return record;
  }
  Resource added = *record;
  if (const auto known = all_.find(record->id); known != all_.end()) {
    const Tracked& one = known->second;
    if (one.storing || one.is_in_doubt || one.record.is_ending) {
      return Error{ErrorCode::busy, "its replicated volumes are being changed"};
    }
    std::erase_if(added.volumes,
                  [&one](const auto& volume) { return one.record.volumes.contains(volume.first); });
  }
  const bool creates = !added.names(replication::Content::to_create).empty();
  if (!may_start_empty && (creates || (!added.volumes.empty() && awaits_all_nodes()))) {
    need_survey();  // it finds what a returning node has
    if (const std::string why = search_.why_incomplete(); !why.empty()) {
      return Error{ErrorCode::unreachable,
                   fmt::format("the cluster was restored, and a node may have its data: {}. To "
                               "start with {} volumes: `synod volume replicate {} --lose-data`",
                               why, creates ? "empty" : "its present", app.name)};
    }
  }
  return record;
}

void Controller::store(Resource record, const Done& done) {
  if (record.id.empty()) {
    record.id = fmt::format("{:012x}", lane_.entropy().next() >> 16U);
    record.secret = to_string(lane_.entropy().uuid());
  }
  const auto known = all_.find(record.id);
  if (known != all_.end() && known->second.is_in_doubt) {
    record.lineage += fmt::format("{:012x}", lane_.entropy().next() >> 16U);
  }
  record = with_next_epoch(record, callbacks_.zxid_epoch(),
                           known == all_.end() ? 0 : known->second.rival_epoch);
  all_.try_emplace(record.id, Tracked{record, now()}).first->second.storing = record;
  store_->put({znode_of(record), json::to_string(to_json(record))},
              scope_.wrap([this, record, done](const Status&) {
                Tracked& one = all_.at(record.id);
                lane_.log().info("replicas", "{} ({}), epoch {}: {} on {}, {} on {}{}", record.id,
                                 fmt::join(record.names(), ", "), record.epoch,
                                 to_string(record.stage), record.primary.name,
                                 to_string(record.sync), record.standby.name,
                                 record.survivor == replication::Survivor::none ? "" : "; fencing");
                if (record.standby != one.record.standby) {
                  one.useful_at = now();
                  one.switches_until = {};
                }
                if (record.primary.id != one.record.primary.id) {
                  one.forced_out_at.reset();
                }
                one.record = record;
                one.changed_at = now();
                one.storing.reset();
                if (one.is_in_doubt) {
                  end_doubt(one);
                }
                one.seen = {};
                scanned_revision_ = UINT64_MAX;
                if (done) {
                  done();
                }
              }));
  wake();
}

void Controller::switch_over(const std::string& id, bool is_wanted) {
  all_.at(id).switches_until = is_wanted ? now() + Duration::seconds(600) : Instant();
}

void Controller::expect_to_leave(const std::string& agent) {
  leaving_until_[agent] = now() + Duration::seconds(60);
}

void Controller::wake() {
  if (!std::exchange(is_awake_, true)) {
    lane_.after(round_interval, scope_.wrap([this] { round(); }));
  }
}

void Controller::round() {
  is_awake_ = false;
  if (!callbacks_.leads()) {
    links_.poll({});  // nobody is silent because of our own pause
    return wake();
  }
  if (now() >= scans_at_ || all_.empty()) {
    scans_at_ = now() + Duration::seconds(1);
    scan_apps();
    enlist_apps();
    for (auto& [id, one] : all_) {
      prefetch_images(one);
    }
  }
  Polls polls;
  search(&polls);
  survey(&polls);
  Events events;
  std::set<std::string> stopped;
  Planner quotas = planner();
  for (auto& [id, one] : all_) {
    compare_records(one);
    observe(one, quotas);
    if (!one.storing) {
      one.is_in_doubt ? resolve_doubt(one, &polls) : advance(one);
      if (one.storing) {
        quotas.records = planner().records;
      }
    }
    const bool is_changing = now() - one.changed_at < Duration::seconds(10);
    for (const std::string& agent : one.record.nodes()) {
      polls[agent].at_least_every(is_changing ? round_interval : Duration::seconds(1));
      if (!one.storing && !one.is_in_doubt) {
        polls[agent].records.push_back(&one.record);
      }
    }
    if (one.record.stage != Stage::deleting && !one.is_in_doubt) {
      const Users users = users_of(one.record);
      follow(one, &events);
      for (std::size_t i = 0; one.stops_users && i < users.size(); ++i) {
        stopped.insert(users[i]->app.name);
      }
    }
  }
  Users impatient;
  for (const std::string& name : impatient_) {
    if (const auto found = core_.apps().find(name); found != core_.apps().end()) {
      impatient.push_back(&found->second);
    }
  }
  silent_.review(impatient, nodes_.get(), now(), &polls, &events);
  publish(&events);
  suspend_users(core_, stopped, now(), &events);
  links_.poll(polls);
  find_removed_nodes(polls);
  std::ranges::for_each(events, callbacks_.submit);
  if (!events.empty()) {
    move_instances();
  }
  if (!polls.empty() || search_.is_active() || !wanting_.empty() || !impatient_.empty() ||
      now() < surveys_until_) {
    wake();
  }
}

void Controller::follow(const Tracked& one, Events* events) const {
  const bool has_aliases = is_aliased(links_, one.record);
  if (has_aliases || holds_names(links_, one.record, one.record.primary.id)) {
    follow_primary(core_, one.record, users_of(one.record), has_aliases, now(), events);
  }
}

// In the turn in which their tasks were declared lost. The core would otherwise ask the master
// about them, and take back those that it still lists.
void Controller::move_instances() {
  Events events;
  for (const auto& [id, one] : all_) {
    if (one.record.stage != Stage::deleting && !one.is_in_doubt) {
      follow(one, &events);
    }
  }
  std::ranges::for_each(events, callbacks_.submit);
}

void Controller::scan_apps() {
  if (std::exchange(scanned_revision_, core_.revision()) == core_.revision()) {
    return;
  }
  index_ = UserIndex(core_);
  wanting_.clear();
  impatient_.clear();
  for (const auto& [name, entry] : core_.apps()) {
    if (core::asks_for_replicas(entry.app) || core::replication_of(core_, entry.app) != nullptr) {
      wanting_.insert(name);
    }
    if (entry.app.replaces_silent_after != Duration()) {
      impatient_.insert(name);
    }
  }
}

void Controller::enlist_apps() {
  unreplicated_.clear();
  std::map<std::string, std::string> needed_nodes;
  for (const std::string& name : std::set(wanting_)) {
    const auto found = core_.apps().find(name);
    if (found == core_.apps().end() || found->second.removed) {
      continue;
    }
    const core::App& app = found->second.app;
    if (std::ranges::all_of(core::named_volumes_of(app),
                            [&](const std::string& volume) {
                              return core_.volumes().replicated().contains(
                                  {core::volume_namespace_of(app), volume});
                            }) ||
        (!core::asks_for_replicas(app) && core::replication_of(core_, app) == nullptr)) {
      continue;
    }
    const Result<Resource> record = plan(app);
    if (!record && record.error().code != ErrorCode::busy) {
      unreplicated_[name] = record.error().message;
    } else if (record && (record->id.empty() || *record != all_.at(record->id).record)) {
      store(*record);
    }
    if (!record && app.instances > 0 && !awaits_all_nodes()) {
      needed_nodes.emplace(planner().node_for_import(app));
    }
  }
  for (auto& [id, one] : all_) {
    one.needed_node = needed_nodes[id];
  }
}

void Controller::survey(Polls* polls) {
  const bool is_needed = now() < surveys_until_;
  if (now() - nodes_asked_at_ >=
      Duration::seconds(
          std::exchange(needs_recent_nodes_, false) || is_needed || nodes_ == nullptr ? 2 : 20)) {
    nodes_asked_at_ = now();
    callbacks_.snapshots(forecast::Freshness::current,
                         scope_.wrap([this](const forecast::SnapshotPtr& snapshot) {
                           nodes_ = snapshot == nullptr ? nodes_ : snapshot;
                         }));
  }
  // An earlier snapshot would miss a cordon from just before the request.
  is_surveyed_ = is_needed && nodes_ != nullptr && surveys_since_ <= nodes_->asked_at;
  const bool is_early = now() - surveys_since_ < Duration::seconds(10);
  for (std::size_t i = 0; is_needed && nodes_ != nullptr && i < nodes_->nodes.size(); ++i) {
    const std::string& agent = nodes_->nodes[i].id;
    const NodeReport* report = links_.report(agent);
    const bool is_awaited = is_early && (report == nullptr || !report->inability);
    is_surveyed_ &= !is_awaited;
    (*polls)[agent].is_survey = true;
    (*polls)[agent].at_least_every(is_awaited ? Duration::millis(500) : Duration::seconds(10));
    if (report != nullptr) {
      adopt_from(agent, *report);
    }
  }
}

void Controller::prefetch_images(Tracked& one) {
  one.pull_failure.clear();
  for (const core::Core::Entry* entry : users_of(one.record)) {
    if (entry->tasks_on.empty()) {
      continue;
    }
    const core::App& app = entry->app;
    const std::string image =
        app.image.name.empty()
            ? std::string(json::parse(app.container).value_or({})["docker"]["image"].as_string())
            : core::reference_of(app.image);
    const std::string error = links_.prefetch(
        one.record.standby.id, fmt::format("image={}&group={}", http::percent_encode(image),
                                           http::percent_encode(one.record.name_space)));
    one.pull_failure = error.empty() ? one.pull_failure : error;
  }
}

bool Controller::has_no_copy(const Tracked& one, const std::string& agent) const {
  const NodeReport* report = links_.report(agent);
  return report != nullptr
             ? report->asked_at > one.changed_at && !report->copies.contains(one.record.id)
             : links_.silent_for(agent) > absent_node_patience && removed_.contains(agent);
}

// A node that is still part of the cluster may return, and must then delete its copies.
void Controller::find_removed_nodes(const Polls& polls) {
  std::set<std::string> absent;
  for (const auto& [agent, poll] : polls) {
    if (links_.silent_for(agent) > Duration::seconds(30)) {
      absent.insert(agent);
    }
  }
  if (absent.empty() || now() < lists_nodes_at_) {
    return;
  }
  lists_nodes_at_ = now() + Duration::seconds(60);
  callbacks_.all_nodes(scope_.wrap([this, absent](const RestoreSearch::Names& all) {
    removed_ = absent;
    std::erase_if(removed_, [&all](const std::string& agent) { return all.contains(agent); });
  }));
}

void Controller::advance(Tracked& one) {
  const Resource& record = one.record;
  if (one.rival_epoch >= record.epoch) {
    return store(record);
  }
  const auto is_clean = [&](const std::string& agent) { return has_no_copy(one, agent); };
  if (record.stage == Stage::deleting) {
    // A command that waits for it can still read why it has failed.
    if (std::ranges::all_of(record.nodes(), is_clean) &&
        (one.failure.empty() || one.seen.unchanged > Duration::seconds(60))) {
      one.storing = record;
      store_->put({znode_of(record), std::nullopt},
                  scope_.wrap([this, id = record.id](const Status&) { all_.erase(id); }));
    }
    return;
  }
  auto [next, stops_users] = decide(record, one.seen);
  one.stops_users = stops_users || (one.stops_users && next != record);
  std::erase_if(next.former, is_clean);
  follow_addresses(links_, &next);
  next.synchronous = synchronous_volumes(next, users_of(next));
  if (record.stage == Stage::creating && next.stage == Stage::deleting && !record.is_ending) {
    one.failure = why_not_created(one);
    failures_[record.primary.id] += 1;
    failures_[record.standby.id] += 2;
  } else if (record.stage == Stage::importing && next.stage == Stage::serving && one.seen.primary) {
    const bool has_failed = one.seen.primary->files.has_failed_copy;
    one.failure = has_failed ? one.seen.primary->error : "";
    one.imports_at = now() + Duration::seconds(has_failed ? 3600 : 0);
  } else if (record.is_ending && !next.is_ending && one.seen.primary) {
    one.export_failure = one.seen.primary->error;
  } else if (next.names(replication::Content::to_import).empty()) {
    one.failure.clear();
    one.imports_at = {};
  }
  if (next != record || needs_new_epoch(record, callbacks_.zxid_epoch())) {
    store(next);
  } else if (needs_other_port(record, one.seen) && now() >= one.changes_port_at) {
    change_port(one);
  }
}

// The timeouts of the record keep running, because the next port may be taken too.
void Controller::change_port(Tracked& one) {
  one.changes_port_at = now() + Duration::seconds(10);
  Resource next = one.record;
  next.number = planner().free_number(lane_.entropy().next() >> 32U);
  if (next.number != 0) {
    store(next, [&one, changed_at = one.changed_at] { one.changed_at = changed_at; });
  }
}

void Controller::publish(Events* events) const {
  volumes::Replicated all;
  for (const auto& [id, one] : all_) {
    const Resource& record = one.record;
    if (record.stage == Stage::deleting) {
      continue;
    }
    const bool can_take_over =
        record.sync == replication::Sync::current && !one.is_in_doubt &&
        record.names(replication::Content::to_import).empty() &&
        (!one.seen.standby || holds_names(links_, record, record.standby.id));
    std::int64_t disk_mib = 2 * (one.storing ? *one.storing : record).size_mib;
    for (const std::string& name : record.names()) {
      const bool is_usable =
          !one.stops_users && one.rival.empty() && is_available(record, one.seen, name);
      all[{record.name_space, name}] = {
          {record.primary.id, record.primary.name},
          can_take_over ? volumes::Node{record.standby.id, record.standby.name} : volumes::Node(),
          is_usable,
          std::exchange(disk_mib, 0),
          is_usable && one.overrides_cordon};
    }
  }
  if (const auto nodes = search_.awaited_nodes(); nodes != core::awaited_nodes(core_)) {
    events->emplace_back(core::ChangeVolumes{now(), {core::await_nodes(nodes)}});
  }
  if (all != core_.volumes().replicated()) {
    events->insert(events->begin(), core::ChangeVolumes{now(), {std::move(all)}});
  }
}

}  // namespace synod::services::replicas
