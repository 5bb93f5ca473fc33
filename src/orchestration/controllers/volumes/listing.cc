#include "orchestration/controllers/volumes/listing.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "orchestration/containerizer/volume_seeds.h"
#include "orchestration/controllers/volumes/adoption.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/records/volume_json.h"
#include "platform/access/limits.h"

namespace synod::services::volume_ops {
namespace {

// Of a volume that no instance has: its project, else its namespace, else "/".
std::string owner_of(const StoredVolume& volume) {
  return !volume.owner.empty()        ? volume.owner.substr(0, volume.owner.find(':'))
         : !volume.name_space.empty() ? volume.name_space
                                      : "/";
}

// Of an anonymous volume. `up -V` gives a service new ones, with that time in their names.
bool may_be_mounted(const core::App& app, const Mounter& mounter, const std::string& name) {
  const auto renewed = app.labels.find("compose.renewed");
  return mounter.has_task &&
         (renewed == app.labels.end() || name.contains("-r" + renewed->second + "."));
}

class Listing {
 public:
  Listing(const Situation& situation, const Records& records)
      : situation_(situation),
        catalog_(situation.core.volumes()),
        records_(records),
        only_(situation.request.target) {
    for (const AgentFacts& agent : situation.facts.agents) {
      agents_[agent.id] = &agent;
      for (std::size_t i = 0; agent.volumes && i < agent.volumes->size(); ++i) {
        stored_[{agent.id, (*agent.volumes)[i].path}] = &(*agent.volumes)[i];
      }
    }
    for (const Mounter& one : situation.mounters) {
      for (const AppVolume& volume : one.volumes) {
        add_of_instance(one, volume);
      }
    }
    for (const auto& [key, stored] : stored_) {
      if (!listed_.contains(key) && !situation.scope) {
        add_of_no_instance(*agents_.at(key.node), *stored);
      }
    }
    for (const volumes::Volume* volume : situation.recorded()) {
      add_recorded(*volume);
    }
    const auto in_scope =
        situation.mounters | std::views::transform(&Mounter::app) | std::ranges::to<std::set>();
    for (const auto& [name, entry] : situation.core.apps()) {
      if ((!situation.scope || in_scope.contains(name)) &&
          (only_.empty() || core::is_within(name, only_)) && may_read("/" + name)) {
        add_unrecorded(entry);
      }
    }
  }

  json::Value rows = json::Value::array();
  json::Value directories = json::Value::array();

 private:
  bool may_read(const std::string& place) const {
    return situation_.pass.may(access::Right::read, place);
  }
  bool is_reachable(const std::string& agent) const {
    return agents_.contains(agent) && agents_.at(agent)->is_reachable();
  }
  bool is_missing(const volumes::Key& key) const {
    return volumes::must_exist(catalog_, key) && is_reachable(key.node) &&
           agents_.at(key.node)->volumes &&
           !stored_.contains({key.node, std::string(named_directory) + key.name});
  }

  const StoredVolume* find(const std::string& agent, const AppVolume& volume) const {
    const std::size_t seed = volume.path.find(containerizer::seed_mark);
    const std::string prefix =
        seed == std::string::npos ? volume.path : volume.path.substr(0, seed + 1);
    for (auto it = stored_.lower_bound({agent, prefix});
         it != stored_.end() && it->first.node == agent && it->first.name.starts_with(prefix);
         ++it) {
      if (is_volume_at(*it->second, volume.path, volume.reservation)) {
        return it->second;
      }
    }
    return nullptr;
  }

  json::Value row(const std::string& name, const std::string& type, const volumes::Node& node,
                  const char* state, const StoredVolume* stored) const {
    json::Value one = json::Value::object(
        {{"name", name},
         {"type", type},
         {"instance", ""},
         {"agent", node.name},
         {"agent_id", node.id},
         {"state", state},
         {"path", stored == nullptr ? json::Value() : json::Value(stored->path)},
         {"size_bytes", stored == nullptr ? json::Value() : json::Value(stored->size_bytes)},
         {"changed_at_ms", stored == nullptr || stored->changed_at_ms == 0
                               ? json::Value()
                               : json::Value(stored->changed_at_ms)},
         {"namespace", stored == nullptr ? "" : stored->name_space},
         {"project", stored == nullptr ? "" : stored->owner},
         {"project_name", stored == nullptr ? "" : stored->project_name},
         {"last_backup_at_ms", json::Value()}});
    const volumes::Volume* known = type == "persistent" ? nullptr : catalog_.find({node.id, name});
    if (known != nullptr && may_read(place_of(*known))) {
      one.set("id", known->id).set("copy", volume_state_name(known->state));
      one.set("users", json::Value::Array(known->users.begin(), known->users.end()));
      if (known->backed_up_ms != 0) {
        one.set("last_backup_at_ms", known->backed_up_ms);
      }
    }
    return one;
  }

  void add_of_instance(const Mounter& mounter, const AppVolume& volume) {
    const std::string& agent = mounter.agent_id;
    if (volume.is(volumes::Kind::directory) && volume.writes) {
      writers_.emplace(volumes::Key{agent, volume.name}, &mounter);
    }
    const bool is_named = volume.is(volumes::Kind::named);
    const bool is_anonymous = volume.is(volumes::Kind::anonymous);
    const core::Core::Entry& entry = situation_.core.apps().at(mounter.app);
    if (agent.empty() || volume.is(volumes::Kind::directory) ||
        (!is_stateful(entry) && (!is_anonymous || entry.removed))) {
      return;
    }
    const StoredVolume* stored = find(agent, volume);
    if (!mounter.has_task && !mounter.has_run && is_named &&
        (catalog_.find({agent, volume.name}) == nullptr ||
         !volumes::is_visible(*catalog_.find({agent, volume.name}), mounter.place))) {
      return;  // only its pin or its other volumes say that it will have one there
    }
    listed_.insert({agent, stored == nullptr ? volume.path : stored->path});
    const std::string& place = mounter.place;
    if ((!only_.empty() && !core::is_within(mounter.app, only_)) || !may_read(place)) {
      return;
    }
    const bool has_owner = stored != nullptr && owner_of(*stored) != "/";
    // An app may name the volume of another namespace, and then does not start.
    if (has_owner && !may_read(owner_of(*stored)) && stored->name_space != access::top_of(place)) {
      stored = nullptr;
    }
    const bool is_recorded = is_named || is_anonymous;
    const char* state = !is_reachable(agent)                              ? "unavailable"
                        : is_recorded && is_missing({agent, volume.name}) ? "missing"
                        : mounter.has_task                                ? "in use"
                                                                          : "idle";
    json::Value one = row(volume.name, is_recorded ? "named" : "persistent",
                          {agent, mounter.agent_name}, state, stored);
    one.set("instance", mounter.name());
    one.set("owner", has_owner && stored != nullptr ? owner_of(*stored) : place);
    // Without an instance, `volume rm` takes it by its name, and leaves the app's other volumes.
    if (is_anonymous && is_reachable(agent) && !may_be_mounted(entry.app, mounter, volume.name)) {
      one.set("instance", "").set("state", is_missing({agent, volume.name}) ? "missing" : "idle");
    }
    if (stored == nullptr && is_anonymous && is_missing({agent, volume.name})) {
      one.set("path", volume.path).set("project", anonymous_owner(mounter.app));  // for `down -v`
    }
    if (const auto backup = records_.backups.find(mounter.name());
        backup != records_.backups.end() && std::as_const(one)["last_backup_at_ms"].is_null()) {
      one.set("last_backup_at_ms", backup->second);
    }
    rows.push(std::move(one));
  }

  bool is_asked_for(const std::string& name) const {
    const auto entry = situation_.core.apps().find(only_);
    const volumes::Owner project{volumes::Owner::Kind::project, only_};
    return only_.empty() ||
           std::ranges::contains(catalog_.named(name), project, &volumes::Volume::owner) ||
           (entry != situation_.core.apps().end() &&
            std::ranges::contains(entry->second.app.claims, name, &volumes::Claim::name));
  }

  void add_of_no_instance(const AgentFacts& agent, const StoredVolume& stored) {
    const auto [name, plain, app] = origin_of(situation_.core, stored);
    const std::string owner = app.empty() ? owner_of(stored) : "/" + app;
    if ((is_named(stored) ? is_asked_for(plain) : only_.empty() || only_ == app) &&
        may_read(owner)) {
      json::Value one = row(name, is_named(stored) ? "named" : "persistent", {agent.id, agent.name},
                            !app.empty() || plain != name ? "set aside" : "no app", &stored);
      rows.push(std::move(one.set("owner", owner)));
    }
  }

  // What no agent has listed.
  void add_recorded(const volumes::Volume& volume) {
    const AppVolume own = app_volume_of(volume);
    const volumes::Key on_disk{volume.node.id, own.path};
    const bool is_deleting = volume.state == volumes::State::deleting;
    if (stored_.contains(on_disk) || listed_.contains(on_disk) || !is_asked_for(volume.name) ||
        !may_read(place_of(volume)) || (!volume.is_live() && !is_deleting) ||
        !agents_.contains(volume.node.id)) {
      return;
    }
    const bool is_directory = own.is(volumes::Kind::directory);
    const bool is_there = !is_deleting && is_reachable(volume.node.id);
    const char* state = is_deleting     ? "deleting"
                        : !is_there     ? "unavailable"
                        : !is_directory ? "missing"
                                        : "no app";
    json::Value one =
        row(volume.name, is_directory ? "directory" : "named", volume.node, state, {});
    one.set("owner", place_of(volume));
    if (is_directory) {
      const DirectoryRule rule = situation_.rule_of(own);
      one.set("path", own.path)
          .set("project", place_of(volume))
          .set("in_backups", rule.is_default && (rule.is_allowed || situation_.is_restricted()));
      if (!writers_.contains(volume.key())) {
        directories.push(one);
      }
      for (auto [it, end] = writers_.equal_range(volume.key()); it != end; ++it) {
        const char* use = it->second->has_task ? "in use" : "idle";
        directories.push(
            one.set("instance", it->second->name()).set("state", is_there ? use : state));
      }
    } else if (is_missing(volume.key())) {
      rows.push(one.set("path", own.path));  // so that `down --volumes` removes the record
    } else if (!is_reachable(volume.node.id)) {
      rows.push(std::move(one));
    }
  }

  // The data of a member of an ensemble, and the host paths of replicas, which no record ties.
  void add_unrecorded(const core::Core::Entry& entry) {
    const std::string ensemble = core::ensemble_of(entry.app);
    for (const auto& [index, instance] : entry.instances) {
      const volumes::Node node{instance.agent_id, instance.agent_name};
      const char* state = is_reachable(node.id) ? "in use" : "unavailable";
      if (!ensemble.empty() && !node.id.empty()) {
        directories.push(
            row(entry.app.name, "ensemble", node, state, {}).set("owner", "/" + ensemble));
      }
      for (const volumes::Claim& claim : core::Core::ran(entry, instance).claims) {
        if (claim.kind == volumes::Kind::directory && claim.writes && !instance.task_id.empty() &&
            catalog_.find({node.id, claim.name}) == nullptr) {
          directories.push(
              row(claim.name, "directory", node, state, {})
                  .set("instance", entry.app.name + "." + std::to_string(core::place_of(index)))
                  .set("owner", "/" + entry.app.name)
                  .set("path", claim.name)
                  .set("in_backups", false));
        }
      }
    }
  }

  const Situation& situation_;
  const volumes::Catalog& catalog_;
  const Records& records_;
  const std::string& only_;
  std::map<std::string, const AgentFacts*> agents_;
  std::map<volumes::Key, const StoredVolume*> stored_;   // by agent and path
  std::set<volumes::Key> listed_;                        // likewise
  std::multimap<volumes::Key, const Mounter*> writers_;  // of directories
};

json::Value unlisted_row(const Situation& situation, const AgentFacts& agent) {
  json::Value recorded = json::Value::array();
  const volumes::Catalog& catalog = situation.core.volumes();
  for (const volumes::Volume* volume : catalog.on_node(agent.id)) {
    if (volume->kind == volumes::Kind::named && volume->is_live() &&
        volume->owner.kind == volumes::Owner::Kind::project &&
        situation.pass.may(access::Right::read, place_of(*volume))) {
      recorded.push(json::Value::object({{"project", place_of(*volume)}, {"name", volume->name}}));
    }
  }
  return json::Value::object({{"agent", agent.name},
                              {"agent_id", agent.id},
                              {"volumes", std::move(recorded)},
                              {"reachable", agent.is_reachable()},
                              {"removed", agent.state == "gone"},
                              {"message", agent.volumes.error().message}});
}

}  // namespace

json::Value volumes_document(const Situation& situation, const Records& records) {
  json::Value unlisted = json::Value::array();
  json::Value overlays = json::Value::object();
  for (const AgentFacts& agent : situation.facts.agents) {
    // Which agents were asked would tell a team where the volumes of another are.
    if (agent.has_overlay && !situation.scope) {
      overlays.append_member(agent.id, *agent.has_overlay);
    }
    if (!agent.volumes && !situation.scope) {
      unlisted.push(unlisted_row(situation, agent));
    }
  }
  Listing listing(situation, records);
  json::Value document;  // an initializer list would copy every row
  document.set("volumes", std::move(listing.rows))
      .set("directories", std::move(listing.directories))
      .set("unlisted", std::move(unlisted))
      .set("overlays", std::move(overlays))
      .set("sees_all", situation.pass.may_everywhere(access::Right::read));
  return document;
}

}  // namespace synod::services::volume_ops
