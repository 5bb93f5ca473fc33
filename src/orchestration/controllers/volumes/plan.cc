#include "orchestration/controllers/volumes/plan.h"

#include <fmt/format.h>

#include <algorithm>

namespace synod::services::volume_ops {
namespace {

Error needs_consent(const std::string& what) {
  return {ErrorCode::invalid_argument, what + ". Nothing was changed; pass --yes to proceed"};
}

std::uint32_t restored_as(const Request& request, const json::Value& saved) {
  return request.instance && request.manifest["instances"].items().size() == 1
             ? *request.instance
             : static_cast<std::uint32_t>(saved["instance"].as_int());
}

Result<std::vector<std::uint32_t>> chosen_instances(const Request& request,
                                                    const StatefulApp& app) {
  std::set<std::uint32_t> all;
  if (request.kind == Kind::import) {
    all.insert(request.instance.value_or(1));
  } else if (request.kind == Kind::restore) {
    for (const json::Value& saved : request.manifest["instances"].items()) {
      all.insert(restored_as(request, saved));
    }
  } else {
    for (const auto& [instance, home] : app.homes) {
      all.insert(home.agent_id.empty() ? 0 : instance);
    }
  }
  std::erase_if(all, [&](std::uint32_t one) {
    return one == 0 || one >= core::next_place || request.instance.value_or(one) != one;
  });
  if (all.empty()) {
    return Error{ErrorCode::not_found,
                 request.kind == Kind::restore
                     ? "the backup does not contain that instance"
                     : (request.instance ? app.name_of(*request.instance) : app.name) +
                           " has no volumes yet"};
  }
  return std::vector(all.begin(), all.end());
}

// By name; the only one of its kind may have had another name.
const json::Value* saved_volume(const json::Value& saved, const StatefulApp& app,
                                const AppVolume& volume) {
  std::vector<const json::Value*> of_kind;
  for (const json::Value& one : saved["volumes"].items()) {
    if (one["kind"].as_string() == volume.kind() && one["name"].as_string() == volume.name) {
      return &one;
    }
    if (one["kind"].as_string() == volume.kind()) {
      of_kind.push_back(&one);
    }
  }
  const bool is_only = std::ranges::count(app.volumes, volume.is_named, &AppVolume::is_named) == 1;
  return is_only && of_kind.size() == 1 ? of_kind.front() : nullptr;
}

class Planner {
 public:
  Planner(const Situation& situation, const std::vector<Site>& sites, bool suspends)
      : request_(situation.request),
        app_(situation.app),
        apps_(situation.apps),
        facts_(situation.facts),
        sites_(sites) {
    operation_.suspends = suspends;
  }

  Result<Operation> run() {
    const Kind kind = request_.kind;
    operation_.kind = kind;
    operation_.step =
        kind == Kind::restore || kind == Kind::import ? Step::uploading : Step::stopping;
    operation_.app = app_.name;
    operation_.place = request_.place;
    operation_.force = request_.force;
    operation_.is_live = request_.is_live;
    operation_.is_restricted = request_.is_restricted;
    operation_.after = kind == Kind::backup ? std::vector<Site>() : sites_;
    SYNOD_TRY(request_.is_live ? Status() : check_unshared());
    for (const Site& site : sites_) {
      for (const AppVolume& volume : app_.volumes) {
        if (kind != Kind::import || (volume.is_named && volume.name == request_.volume)) {
          SYNOD_TRY(add_part(site, volume));
        }
      }
      SYNOD_TRY(kind == Kind::move ? add_anonymous_parts(site) : Status());
      add_note(site);
    }
    SYNOD_TRY(app_.has_host_data ? check_host_paths() : Status());
    if (kind == Kind::remove && !request_.has_consent) {
      return needs_consent("this deletes the data of " + removed_);
    }
    SYNOD_TRY(decide_stop());
    return operation_;
  }

 private:
  Status check_host_paths() {
    const Kind kind = request_.kind;
    for (const Site& site : sites_) {
      const Home own = app_.home_of(site.instance);
      if (own.agent_id.empty() || (own.agent_id == site.agent_id && kind != Kind::remove)) {
        continue;
      }
      const std::string left = fmt::format("the data in the host paths of {} stays on {}",
                                           app_.name_of(site.instance), own.agent_name);
      if (!request_.has_consent && (kind != Kind::remove || app_.volumes.empty())) {
        return needs_consent(left);
      }
      operation_.notes.push_back("warning: " + left);
    }
    return {};
  }

  // Anybody can put the name of another team's volume into an app.
  Result<std::optional<StoredVolume>> find(const std::string& agent_id, const std::string& path,
                                           const std::string& reservation) const {
    const AgentFacts& agent = *facts_.find(agent_id);
    if (!agent.volumes.ok()) {
      return agent.volumes.error();
    }
    std::vector<StoredVolume> all = *agent.volumes;
    std::erase_if(all,
                  [&](const StoredVolume& one) { return !is_volume_at(one, path, reservation); });
    if (all.size() > 1) {
      return Error{ErrorCode::busy,
                   "both " + all[0].path + " and " + all[1].path +
                       " exist on that agent: one is about to be deleted, try again"};
    }
    if (!all.empty() && request_.is_restricted && path.starts_with("volumes/") &&
        all[0].name_space != access::top_of(request_.place)) {
      return Error{ErrorCode::permission_denied,
                   fmt::format("{} on {} does not belong to {}", path, agent.name,
                               access::top_of(request_.place))};
    }
    return all.empty() ? std::nullopt : std::optional(all.front());
  }

  // nullopt also if its agent cannot be reached.
  Result<std::optional<StoredVolume>> current(std::uint32_t instance,
                                              const AppVolume& volume) const {
    const Home home = app_.home_of(instance);
    return facts_.is_reachable(home.agent_id)
               ? find(home.agent_id, volume_path(app_, instance, volume), home.reservation)
               : std::optional<StoredVolume>();
  }

  std::string shown_name(const StatefulApp& other, std::uint32_t instance) const {
    return request_.hidden_apps.contains(other.name) ? "an app of another namespace"
                                                     : other.name_of(instance);
  }

  // A named volume belongs to all instances that mount it on its agent.
  Status check_unshared() const {
    // What leaves the volume in its place only needs its users stopped, as the app itself will be.
    const bool stays = request_.kind != Kind::move && request_.kind != Kind::remove;
    const bool copies = stays && request_.kind != Kind::import;
    for (const StatefulApp& other : apps_) {
      const auto shared = std::ranges::find_if(app_.volumes, [&](const AppVolume& one) {
        return one.is_named && other.mounts(one.name) &&
               (request_.kind != Kind::import || one.name == request_.volume);
      });
      for (const auto& [number, home] : other.homes) {
        const bool is_chosen = other.name == app_.name &&
                               (copies || std::ranges::count(sites_, number, &Site::instance) != 0);
        const bool is_beside =
            std::ranges::any_of(sites_, [&, &id = home.agent_id](const Site& one) {
              return (copies ? one.agent_id : app_.home_of(one.instance).agent_id) == id;
            });
        if (shared != app_.volumes.end() && !is_chosen && is_beside &&
            facts_.is_reachable(home.agent_id) && (!stays || home.has_task)) {
          return Error{ErrorCode::busy,
                       fmt::format("{} also uses the volume {} on {}{}", shown_name(other, number),
                                   shared->name, home.agent_name,
                                   stays && !request_.hidden_apps.contains(other.name)
                                       ? ". Nothing was changed; first: synod stop " + other.name
                                       : "")};
        }
      }
    }
    return {};
  }

  // --yes is no consent to replace the data of another app.
  Status check_name_is_free(const Site& site, const AppVolume& volume) const {
    for (const StatefulApp& other : apps_) {
      for (const auto& [number, home] : other.homes) {
        if (other.name != app_.name && home.agent_id == site.agent_id &&
            other.mounts(volume.name)) {
          return Error{ErrorCode::busy,
                       fmt::format("{} has a volume named {} on {}: choose another agent",
                                   shown_name(other, number), volume.name, site.agent_name)};
        }
      }
    }
    return {};
  }

  // On another agent a persistent volume begins as a seed, whatever is there.
  Status choose_destination(const Site& site, const AppVolume& volume, bool has_current,
                            Part* part) const {
    const Home own = app_.home_of(site.instance);
    const bool is_home = site.agent_id == own.agent_id;
    part->to_agent = site.agent_id;
    part->to_path = volume_path(app_, site.instance, volume);
    part->sets_aside = !is_home && request_.kind != Kind::import;
    SYNOD_TRY(volume.is_named && !is_home ? check_name_is_free(site, volume) : Status());
    std::optional<StoredVolume> there;
    if (volume.is_named || is_home) {
      SYNOD_TRY_ASSIGN(there, find(site.agent_id, part->to_path, own.reservation));
    }
    if ((there || (has_current && request_.kind != Kind::move)) && !request_.has_consent &&
        !volume.is_anonymous) {
      return needs_consent(fmt::format("this replaces the data in the volume {} on {}", volume.name,
                                       there ? site.agent_name : own.agent_name));
    }
    part->to_path = there ? there->path : part->to_path;
    return {};
  }

  // Restored data belongs to the namespace and the user of the app that gets it.
  Status choose_owner(const std::optional<StoredVolume>& current, Part* part) const {
    const std::string saved_app(request_.manifest["app"].as_string());
    if (request_.limits) {
      part->name_space = access::top_of(request_.place);
      part->needs_user =
          request_.kind == Kind::restore && access::top_of(saved_app) != part->name_space;
      part->user = request_.limits->root ? "" : request_.limits->user;
      part->maps_users =
          request_.kind == Kind::import && request_.limits->userns && !part->user.empty();
    }
    if (current && !current->name_space.empty() && part->user.empty()) {
      part->name_space = current->name_space;  // root may use the volume of another namespace
    }
    // The app or its image chooses the user, and may use several. Root can read the data as it is.
    if (part->user.empty() && current && (part->needs_user || !current->user.starts_with("0:"))) {
      part->user = current->user;
      part->keeps_other_users = true;
    }
    if (part->needs_user && part->user.empty()) {
      return Error{ErrorCode::invalid_argument,
                   "the backup is of " + saved_app + " in another namespace, and the user of " +
                       request_.place +
                       " is not known. Nothing was changed; start the app once "
                       "with an empty volume, on an agent of this release"};
    }
    return {};
  }

  Status find_in_backup(const AppVolume& volume, Part* part) const {
    if (!volume.is_on_main_disk) {
      return Error{ErrorCode::unsupported, "a volume on a PATH or MOUNT disk cannot be restored"};
    }
    for (const json::Value& saved : request_.manifest["instances"].items()) {
      const json::Value* one = saved_volume(saved, app_, volume);
      if (one != nullptr && restored_as(request_, saved) == part->instance) {
        part->file = (*one)["file"].as_string();
        return {};
      }
    }
    return Error{ErrorCode::not_found,
                 fmt::format("the backup has no {} volume {}", volume.kind(), volume.name)};
  }

  Error unavailable(const Site& site) const {
    return {ErrorCode::unreachable,
            fmt::format("the volumes of {} are on {}, which is not available",
                        app_.name_of(site.instance), app_.home_of(site.instance).agent_name)};
  }

  // Only the agent knows them, because the image declares some.
  Result<std::vector<std::string>> anonymous_volumes(const Site& site) const {
    const AgentFacts* agent = facts_.find(app_.home_of(site.instance).agent_id);
    if (agent == nullptr || !agent->volumes.ok()) {
      return unavailable(site);
    }
    std::vector<std::string> names;
    for (const StoredVolume& stored : *agent->volumes) {
      std::string name = stored.path.substr(stored.path.find('/') + 1);
      if (stored.owner == anonymous_owner(app_.name) &&
          is_anonymous_name(name, app_.name, site.instance)) {
        names.push_back(std::move(name));
      }
    }
    return names;
  }

  // An older copy on the new agent is set aside.
  Status add_anonymous_parts(const Site& site) {
    SYNOD_TRY_ASSIGN(const std::vector<std::string> names, anonymous_volumes(site));
    for (const std::string& name : names) {
      SYNOD_TRY(add_part(site, {.is_named = true, .name = name, .is_anonymous = true}));
    }
    return {};
  }

  Status add_part(const Site& site, const AppVolume& volume) {
    const Kind kind = request_.kind;
    const Home own = app_.home_of(site.instance);
    Part part{site.instance, volume.kind(), volume.name};
    SYNOD_TRY_ASSIGN(const std::optional<StoredVolume> there, current(site.instance, volume));
    if (kind == Kind::restore || kind == Kind::import) {
      SYNOD_TRY(kind == Kind::restore ? find_in_backup(volume, &part) : Status());
      SYNOD_TRY(choose_destination(site, volume, there.has_value(), &part));
      SYNOD_TRY(choose_owner(there, &part));
    } else if (kind != Kind::remove && !there) {
      return facts_.is_reachable(own.agent_id)
                 ? Error{ErrorCode::not_found,
                         fmt::format("{} does not have the volume {} of {}", own.agent_name,
                                     volume.name, app_.name_of(site.instance))}
                 : unavailable(site);
    } else if (facts_.is_reachable(own.agent_id)) {
      part.from_agent = own.agent_id;
      part.from_path = there ? there->path : "";
      part.name_space = there ? there->name_space : "";
      // The scheduler destroys persistent volumes itself, with their reservation.
      part.left_path = kind == Kind::backup ? "" : volume_path(app_, site.instance, volume);
    }
    if (kind == Kind::move) {
      if (volume.is_named && !volume.is_anonymous &&
          own.agent_id != app_.home_of(sites_.front().instance).agent_id) {
        return Error{ErrorCode::busy, "one agent can have only one volume named " + volume.name};
      }
      SYNOD_TRY(choose_destination(site, volume, true, &part));
    }
    operation_.parts.push_back(std::move(part));
    return {};
  }

  void add_note(const Site& site) {
    const Home own = app_.home_of(site.instance);
    const std::string name = app_.name_of(site.instance);
    auto& notes = operation_.notes;
    if (request_.kind == Kind::move) {
      notes.push_back(fmt::format("moved the volumes of {} from {} to {}", name, own.agent_name,
                                  site.agent_name));
    } else if (request_.kind == Kind::backup) {
      for (const std::string& volume : anonymous_volumes(site).value_or({})) {
        notes.push_back("warning: the anonymous volume " + volume + " is not in the backup");
      }
    } else if (request_.kind == Kind::remove) {
      removed_ += fmt::format("{}{} on {}", removed_.empty() ? "" : ", ", name, own.agent_name);
      notes = {"removed the volumes of " + removed_};
    } else if (request_.kind == Kind::import) {
      notes.push_back(
          fmt::format("imported the volume {} on {}", request_.volume, site.agent_name));
    } else if (request_.kind == Kind::restore) {
      notes.push_back(fmt::format("restored {} on {} as of {}{}", name, site.agent_name,
                                  request_.manifest["at"].as_string(),
                                  request_.manifest["consistent"].as_bool()
                                      ? ""
                                      : ", from a copy that was made while the app ran"));
      if (own.agent_id != site.agent_id && facts_.find(own.agent_id) != nullptr) {
        notes.push_back(
            fmt::format("its former data on {0} is set aside, and listed while {0} is "
                        "reachable: synod volume ls {1}",
                        own.agent_name, app_.name));
      }
    }
  }

  // An instance that waits for a lost agent is suspended too, since that may return. Where the
  // whole app would have to stop for it, its siblings keep running instead.
  Status decide_stop() {
    const bool all_wait = std::ranges::all_of(sites_, [this](const Site& site) {
      const Home home = app_.home_of(site.instance);
      return !home.has_task && !home.agent_id.empty() && !facts_.is_reachable(home.agent_id);
    });
    operation_.stops = !request_.is_live && !app_.name.empty() &&
                       (!all_wait || (operation_.suspends && !app_.is_pod && !app_.is_global));
    operation_.instances = app_.instances;
    if (operation_.stops && app_.instances != 0 && (app_.is_pod || app_.is_global)) {
      return Error{ErrorCode::busy,
                   app_.name + (app_.is_pod ? " is a pod: scale it to 0 first"
                                            : " is global, and cannot be stopped")};
    }
    return {};
  }

  const Request& request_;
  const StatefulApp& app_;
  const std::vector<StatefulApp>& apps_;
  const Facts& facts_;
  const std::vector<Site>& sites_;
  Operation operation_;
  std::string removed_;
};

// The data on an agent that is only cut off is newer than any backup.
Status check_consent_to_leave(const Situation& situation, std::uint32_t instance) {
  const Home own = situation.app.home_of(instance);
  const AgentFacts* agent = situation.facts.find(own.agent_id);
  if (situation.request.has_consent || agent == nullptr || agent->is_reachable()) {
    return {};
  }
  return needs_consent(fmt::format(
      "{0} is unreachable, so {1} may still be running there and accepting writes. This starts a "
      "second {1} from the backup. If {0} returns, the old one is stopped and its data is set "
      "aside",
      own.agent_name, situation.app.name_of(instance)));
}

// The agent that an import for no app goes to, if the request names none.
Result<const AgentFacts*> only_agent(const Facts& facts) {
  if (std::ranges::count(facts.agents, "active", &AgentFacts::state) != 1) {
    return Error{ErrorCode::invalid_argument,
                 "no app has this volume yet, so choose its agent: --agent AGENT"};
  }
  return &*std::ranges::find(facts.agents, "active", &AgentFacts::state);
}

}  // namespace

Result<std::vector<Site>> choose_sites(const Situation& situation) {
  const auto& [request, app, apps, facts] = situation;
  const AgentFacts* named = facts.find(request.agent_id);
  if (!request.agent_id.empty() && (named == nullptr || !named->is_reachable())) {
    return named == nullptr
               ? Error{ErrorCode::not_found, "there is no agent " + request.agent_id}
               : Error{ErrorCode::unreachable, "the agent " + named->name + " is " + named->state};
  }
  if (named == nullptr && app.name.empty()) {
    SYNOD_TRY_ASSIGN(named, only_agent(facts));
  }
  SYNOD_TRY_ASSIGN(const std::vector<std::uint32_t> instances, chosen_instances(request, app));
  std::vector<Site> sites;
  for (const std::uint32_t instance : instances) {
    const Home own = app.home_of(instance);
    if (!app.is_tied && !facts.is_reachable(own.agent_id)) {
      continue;  // it would not wait for that agent either
    }
    const bool writes = request.kind == Kind::restore || request.kind == Kind::import;
    SYNOD_TRY(writes ? check_consent_to_leave(situation, instance) : Status());
    if (named != nullptr && named->id != own.agent_id) {
      if (named->state != "active") {
        return Error{ErrorCode::busy,
                     named->name + " accepts no tasks: synod drain --off " + named->name};
      }
      if (request.kind == Kind::import && !own.agent_id.empty() && app.volumes.size() > 1) {
        return Error{ErrorCode::busy, app.name + " has its other volumes on " + own.agent_name};
      }
      sites.push_back({instance, named->id, named->name});
    } else if (request.kind == Kind::remove || (writes && !facts.is_reachable(own.agent_id))) {
      sites.push_back({instance, "", ""});
    } else if (request.kind != Kind::move) {
      sites.push_back({instance, own.agent_id, own.agent_name});
    }
  }
  return sites;
}

Result<Operation> plan(const Situation& situation, const std::vector<Site>& sites, bool suspends) {
  if (!sites.empty()) {
    return Planner(situation, sites, suspends).run();
  }
  Operation nothing;
  nothing.kind = situation.request.kind;
  nothing.step = Step::done;
  nothing.app = situation.app.name;
  nothing.place = situation.request.place;
  nothing.notes = {"the volumes are on " + situation.facts.find(situation.request.agent_id)->name +
                   " already"};
  return nothing;
}

}  // namespace synod::services::volume_ops
