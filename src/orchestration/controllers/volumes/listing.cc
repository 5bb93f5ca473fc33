#include "orchestration/controllers/volumes/listing.h"

#include <algorithm>
#include <set>
#include <utility>

#include "orchestration/containerizer/volume_seeds.h"

namespace synod::services::volume_ops {
namespace {

class Listing {
 public:
  Listing(const std::vector<StatefulApp>& apps, const Facts& facts, const Records& records,
          const access::Pass& pass, const std::string& only)
      : apps_(apps), facts_(facts), records_(records), pass_(pass), only_(only) {}

  json::Value rows() {
    for (const StatefulApp& app : apps_) {
      for (const auto& [instance, home] : app.homes) {
        for (const AppVolume& volume :
             home.agent_id.empty() ? std::vector<AppVolume>() : app.volumes) {
          add_of_instance(app, instance, home, volume);
        }
      }
    }
    for (const AgentFacts& agent : facts_.agents) {
      for (const StoredVolume& stored : volumes_on(agent.id)) {
        if (!listed_.contains(&stored)) {
          add_of_no_instance(agent, stored);
        }
      }
    }
    return std::move(rows_);
  }

 private:
  const std::vector<StoredVolume>& volumes_on(const std::string& id) const {
    const AgentFacts* agent = facts_.find(id);
    return agent != nullptr && agent->volumes.ok() ? *agent->volumes : none_;
  }

  bool may_read(const std::string& place) const { return pass_.may(access::Right::read, place); }

  static json::Value row(const std::string& name, bool is_named, const Home& home,
                         const char* state, const StoredVolume* stored) {
    return json::Value::object(
        {{"name", name},
         {"type", is_named ? "named" : "persistent"},
         {"instance", ""},
         {"agent", home.agent_name},
         {"agent_id", home.agent_id},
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
  }

  void add_of_instance(const StatefulApp& app, std::uint32_t instance, const Home& home,
                       const AppVolume& volume) {
    const auto& all = volumes_on(home.agent_id);
    const auto found = std::ranges::find_if(all, [&](const StoredVolume& one) {
      return is_volume_at(one, volume_path(app, instance, volume), home.reservation);
    });
    const StoredVolume* stored = found == all.end() ? nullptr : &*found;
    listed_.insert(stored);
    const std::string place = "/" + app.name;
    if ((!only_.empty() && only_ != app.name) || !may_read(place)) {
      return;
    }
    const bool has_owner = stored != nullptr && owner_of(*stored) != "/";
    // An app may name the volume of another namespace, and then does not start.
    if (has_owner && !may_read(owner_of(*stored)) && stored->name_space != access::top_of(place)) {
      stored = nullptr;
    }
    const char* state = !facts_.is_reachable(home.agent_id) ? "unavailable"
                        : home.has_task                     ? "in use"
                                                            : "idle";
    json::Value one = row(volume.name, volume.is_named, home, state, stored);
    one.set("instance", app.name_of(instance));
    one.set("owner", has_owner && stored != nullptr ? owner_of(*stored) : place);
    if (const auto backup = records_.backups.find(app.name_of(instance));
        backup != records_.backups.end()) {
      one.set("last_backup_at_ms", backup->second);
    }
    rows_.push(std::move(one));
  }

  void add_of_no_instance(const AgentFacts& agent, const StoredVolume& stored) {
    const auto former = std::ranges::find_if(apps_, [&](const StatefulApp& app) {
      return (only_.empty() || only_ == app.name) && was_volume_of(stored, app);
    });
    // A named volume may as well be that of a deleted app, so its name proves nothing.
    const bool is_named = stored.path.starts_with("volumes/");
    const bool is_of_app = former != apps_.end() && !is_named;
    const std::string owner = is_of_app ? "/" + former->name : owner_of(stored);
    if ((!only_.empty() && former == apps_.end()) || !may_read(owner)) {
      return;
    }
    const bool is_set_aside =
        is_of_app || stored.path.find(containerizer::set_aside_mark) != std::string::npos;
    rows_.push(row(stored.path.substr(stored.path.rfind('/') + 1), is_named, {agent.id, agent.name},
                   is_set_aside ? "set aside" : "no app", &stored)
                   .set("owner", owner));
  }

  const std::vector<StatefulApp>& apps_;
  const Facts& facts_;
  const Records& records_;
  const access::Pass& pass_;
  const std::string& only_;
  const std::vector<StoredVolume> none_;
  std::set<const StoredVolume*> listed_;
  json::Value rows_ = json::Value::array();
};

}  // namespace

std::string owner_of(const StoredVolume& volume) {
  return !volume.owner.empty()        ? volume.owner.substr(0, volume.owner.find(':'))
         : !volume.name_space.empty() ? volume.name_space
                                      : "/";
}

json::Value volumes_document(const std::vector<StatefulApp>& apps, const Facts& facts,
                             const Records& records, const access::Pass& pass,
                             const std::string& only) {
  json::Value unlisted = json::Value::array();
  json::Value overlays = json::Value::object();
  for (const AgentFacts& agent : facts.agents) {
    if (agent.has_overlay) {
      overlays.append_member(agent.id, *agent.has_overlay);
    }
    if (!agent.volumes.ok()) {
      json::Value recorded = json::Value::array();
      for (const auto& [key, volume] : records.project_volumes) {
        if (volume.agent_id == agent.id && pass.may(access::Right::read, key.first)) {
          recorded.push(json::Value::object({{"project", key.first}, {"name", key.second}}));
        }
      }
      unlisted.push(json::Value::object({{"agent", agent.name},
                                         {"agent_id", agent.id},
                                         {"volumes", std::move(recorded)},
                                         {"reachable", agent.is_reachable()},
                                         {"message", agent.volumes.error().message}}));
    }
  }
  return json::Value::object({{"volumes", Listing(apps, facts, records, pass, only).rows()},
                              {"unlisted", std::move(unlisted)},
                              {"overlays", std::move(overlays)},
                              {"sees_all", pass.may_everywhere(access::Right::read)}});
}

}  // namespace synod::services::volume_ops
