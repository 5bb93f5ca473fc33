#include "orchestration/controllers/volumes/sites.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/controllers/volumes/other_writers.h"
#include "orchestration/controllers/volumes/restarts.h"

namespace synod::services::volume_ops {
namespace {

// A project's other agents are left alone.
bool is_asked_for(const Request& request, const VolumeSet& set) {
  const auto is_saved = [&request](const AppVolume& volume) {
    return std::ranges::any_of(request.manifest["instances"].items(), [&](const json::Value& one) {
      return std::ranges::any_of(one["volumes"].items(), [&](const json::Value& saved) {
        return saved["name"].as_string() == volume.name;
      });
    });
  };
  return request.kind == Kind::move || std::ranges::any_of(set.volumes, [&](const AppVolume& one) {
           return (request.only.empty() || request.only.contains(one.name)) &&
                  (request.kind != Kind::restore || is_saved(one));
         });
}

Result<std::set<std::uint32_t>> chosen_sets(const Request& request, const Target& target) {
  std::set<std::uint32_t> all;
  if (request.kind == Kind::import) {
    all.insert(request.instance.value_or(1));
  } else if (request.kind == Kind::restore && !target.app.empty()) {
    for (const json::Value& saved : request.manifest["instances"].items()) {
      all.insert(restored_as(request, saved));
    }
  } else {
    for (const auto& [number, set] : target.sets) {
      const bool is_chosen =
          !target.app.empty() || target.sets.size() == 1 || is_asked_for(request, set);
      all.insert(set.agent_id.empty() || !is_chosen ? 0 : number);
    }
  }
  std::erase_if(all, [&](std::uint32_t one) {
    return one == 0 || one >= core::next_place || request.instance.value_or(one) != one;
  });
  if (all.empty()) {
    return Error{ErrorCode::not_found,
                 request.kind == Kind::restore
                     ? "the backup does not contain that instance"
                     : (request.instance ? target.name_of(*request.instance) : target.name) +
                           " has no volumes yet"};
  }
  return all;
}

// A global app has its own volumes on each node, and takes none to another.
bool is_lost(const Situation& situation, const VolumeSet& set) {
  if (!situation.facts.is_reachable(set.agent_id)) {
    return !set.agent_id.empty() && !situation.target.is_global &&
           !is_only_of_global(situation, set);
  }
  const auto& stored = situation.facts.find(set.agent_id)->volumes;
  return stored && std::ranges::any_of(set.volumes, [&](const AppVolume& one) {
           return !one.is(volumes::Kind::directory) &&
                  volumes::must_exist(situation.core.volumes(), {set.agent_id, one.name}) &&
                  !std::ranges::contains(*stored, one.path, &StoredVolume::path);
         });
}

// An instance that has no volumes yet is in every scope.
void narrow_to_scope(const Situation& situation, std::set<std::uint32_t>* numbers) {
  const auto has_lost = [&situation](std::uint32_t number) {
    return is_lost(situation, situation.set_of(number));
  };
  const Scope scope = situation.request.scope;
  if (scope == Scope::lost ||
      (scope == Scope::by_default && std::ranges::any_of(*numbers, has_lost))) {
    std::erase_if(*numbers, [&](std::uint32_t number) {
      return !has_lost(number) && !situation.set_of(number).agent_id.empty();
    });
  }
}

// The data on an agent that is only cut off is newer than any archive.
Status check_consent_to_leave(const Situation& situation, const VolumeSet& own,
                              std::uint32_t number) {
  const AgentFacts* agent = situation.facts.find(own.agent_id);
  if (situation.request.has_consent || agent == nullptr || agent->is_reachable()) {
    return {};
  }
  return needs_consent(fmt::format(
      "{0} is unreachable, so {1} may still be running there and accepting writes. This starts a "
      "second {1}. If {0} returns, the old one is stopped and its data is set aside",
      own.agent_name, situation.target.name_of(number)));
}

// nullptr: the request leaves that open.
Result<const AgentFacts*> requested_agent(const Situation& situation) {
  const Request& request = situation.request;
  const std::vector<AgentFacts>& agents = situation.facts.agents;
  const AgentFacts* named = situation.facts.find(request.agent_id);
  if (!request.agent_id.empty() && (named == nullptr || !named->is_reachable())) {
    return named == nullptr
               ? Error{ErrorCode::not_found, "there is no agent " + request.agent_id}
               : Error{ErrorCode::unreachable, "the agent " + named->name + " is " + named->state};
  }
  if (named != nullptr || request.kind != Kind::import || !situation.target.app.empty()) {
    return named;
  }
  if (std::ranges::count(agents, "active", &AgentFacts::state) != 1) {
    return Error{ErrorCode::invalid_argument,
                 "no app has this volume yet, so choose its agent: --agent AGENT"};
  }
  return &*std::ranges::find(agents, "active", &AgentFacts::state);
}

Error does_not_fit(const std::string& name, const forecast::RelocationForecast& placed) {
  const std::string why = placement::describe(placed.rejections);
  const bool is_constraint = std::ranges::any_of(placed.rejections, [](const auto& node) {
    return std::holds_alternative<placement::ConstraintUnmet>(node.rejection);
  });
  return {is_constraint ? ErrorCode::invalid_argument : ErrorCode::full,
          name + " could not run there: " +
              (why.empty() ? "no such agent is offered to the app scheduler" : why)};
}

// The snapshot still counts an agent that has just gone silent as active. And a node has only one
// volume of each name, which may be that of another namespace, or of another replica.
std::set<std::string> unusable_agents(const Situation& situation, const VolumeSet& set) {
  std::set<std::string> nodes;
  for (const AgentFacts& agent : situation.facts.agents) {
    if (!agent.is_reachable()) {
      nodes.insert(agent.id);
    }
  }
  std::set<std::string> with_replicas;
  for (const auto& [number, other] : situation.target.sets) {
    if (!set.agent_id.empty() && other.agent_id != set.agent_id) {
      with_replicas.insert(other.agent_id);
    }
  }
  for (const AppVolume& volume : set.volumes) {
    const bool stays = is_only_of_global(situation, set.agent_id, volume);
    for (const volumes::Volume* one : situation.core.volumes().named(volume.name)) {
      if (one->kind == volumes::Kind::named &&
          (!volumes::is_visible(*one, situation.target.place) ||
           (one->is_live() && with_replicas.contains(one->node.id) && !stays &&
            !is_only_of_global(situation, one->node.id, volume)))) {
        nodes.insert(one->node.id);
      }
    }
  }
  return nodes;
}

// Those on which the set would replace what other apps have written.
std::set<std::string> agents_with_other_data(const Situation& situation, const VolumeSet& set) {
  std::set<std::string> nodes;
  for (const AppVolume& volume : set.volumes) {
    for (const volumes::Volume* one : situation.core.volumes().named(volume.name)) {
      if (volume.writes && one->kind == volumes::Kind::named && one->is_live() &&
          !one->users.empty() && !set.agent_id.empty()) {
        nodes.insert(one->node.id);
      }
    }
  }
  return nodes;
}

// `avoided`: for each group, the agents that it gets only if the groups do not fit otherwise.
std::vector<forecast::RelocationForecast> place_groups(
    const Situation& situation, const forecast::Snapshot& snapshot,
    const std::vector<forecast::GroupRelocation>& groups,
    const std::map<std::size_t, std::set<std::string>>& avoided) {
  std::vector<forecast::GroupRelocation> choosy = groups;
  for (const auto& [group, agents] : avoided) {
    choosy[group].excluded.insert(agents.begin(), agents.end());
  }
  auto placed = forecast::forecast_group_relocations(situation.core, snapshot, choosy);
  return !std::ranges::contains(placed, "", &forecast::RelocationForecast::agent_id)
             ? placed
             : forecast::forecast_group_relocations(situation.core, snapshot, groups);
}

// Instances that share a volume or a pin need one agent.
Status place_sites(const Situation& situation, const forecast::Snapshot* snapshot,
                   std::vector<Site>* sites, Relocations* earlier) {
  const Target& target = situation.target;
  std::vector<forecast::GroupRelocation>& groups = earlier->groups;
  std::map<std::string, std::size_t> by_origin;
  std::vector<std::pair<Site*, std::size_t>> moved;
  std::map<std::size_t, std::set<std::string>> avoided;
  for (Site& site : *sites) {
    const VolumeSet set = situation.moving_with(site.instance);
    if (!site.agent_id.empty() && site.agent_id == set.agent_id) {
      continue;
    }
    const bool is_joint =
        !set.agent_id.empty() &&
        (!set.pins.empty() || situation.request.is_joint() ||
         std::ranges::contains(set.volumes, volumes::Kind::named, &AppVolume::kind));
    const auto [at, is_new] = by_origin.try_emplace(
        is_joint ? set.agent_id : target.name_of(site.instance) + set.agent_id, groups.size());
    if (is_new) {
      groups.push_back({{}, site.agent_id});
    }
    if (!target.app.empty()) {
      groups[at->second].instances.emplace(target.app, site.instance);
    }
    groups[at->second].excluded.merge(unusable_agents(situation, set));
    for (const volumes::Key& taken : earlier->named_volumes) {
      if (!set.agent_id.empty() &&
          std::ranges::contains(set.volumes, taken.name, &AppVolume::name)) {
        groups[at->second].excluded.insert(taken.node);
      }
    }
    avoided[at->second].merge(agents_with_other_data(situation, set));
    for (const Mounter& other : set.others) {
      groups[at->second].instances.emplace(other.app, other.instance);
    }
    moved.emplace_back(&site, at->second);
  }
  if (moved.empty()) {
    return {};
  }
  if (snapshot == nullptr) {
    return Error{ErrorCode::unreachable, "no master has answered"};
  }
  const auto placed = place_groups(situation, *snapshot, groups, avoided);
  for (const auto& [site, group] : moved) {
    if (!situation.facts.is_reachable(placed[group].agent_id)) {
      return does_not_fit(target.name, placed[group]);
    }
    for (const AppVolume& volume : situation.moving_with(site->instance).volumes) {
      if (volume.is(volumes::Kind::named)) {
        earlier->named_volumes.insert({placed[group].agent_id, volume.name});
      }
    }
    site->agent_id = groups[group].agent_id = placed[group].agent_id;
    site->agent_name = placed[group].agent_name;
  }
  return {};
}

// An instance that loses its volumes on a cordoned node needs another node.
Status check_room_after_removal(const Situation& situation, const forecast::Snapshot* snapshot,
                                std::vector<Site> sites) {
  const AgentFacts* cordoned = nullptr;
  std::erase_if(sites, [&](const Site& site) {
    const VolumeSet own = situation.set_of(site.instance);
    const AgentFacts* agent = situation.facts.find(own.agent_id);
    const bool must_leave = own.has_task && situation.target.instances != 0 && agent != nullptr &&
                            agent->is_reachable() && agent->state != "active";
    cordoned = must_leave ? agent : cordoned;
    return !must_leave;
  });
  Relocations none;
  return cordoned == nullptr || place_sites(situation, snapshot, &sites, &none)
             ? Status()
             : not_suspended(situation.target.app,
                             "no other node can take it, and " + why_cordoned(*cordoned));
}

}  // namespace

Error needs_consent(const std::string& what) {
  return {ErrorCode::invalid_argument, what + ". Nothing was changed; pass --yes to proceed"};
}

std::uint32_t restored_as(const Request& request, const json::Value& saved) {
  return request.instance && request.manifest["instances"].items().size() == 1
             ? *request.instance
             : static_cast<std::uint32_t>(saved["instance"].as_int());
}

Result<std::vector<Site>> choose_sites(const Situation& situation,
                                       const forecast::Snapshot* snapshot, Relocations* earlier) {
  const Request& request = situation.request;
  const Target& target = situation.target;
  SYNOD_TRY_ASSIGN(const AgentFacts* named, requested_agent(situation));
  SYNOD_TRY_ASSIGN(std::set<std::uint32_t> numbers, chosen_sets(request, target));
  narrow_to_scope(situation, &numbers);
  const bool writes = request.kind == Kind::restore || request.kind == Kind::import;
  const bool has_movable = std::ranges::any_of(numbers, [&](std::uint32_t number) {
    return !is_only_of_global(situation, situation.set_of(number));
  });
  std::vector<Site> sites;
  for (const std::uint32_t number : numbers) {
    const VolumeSet own = situation.set_of(number);
    const bool is_reachable = situation.facts.is_reachable(own.agent_id);
    if (!target.is_tied && !is_reachable && request.kind == Kind::move) {
      continue;  // it would not wait for that agent either
    }
    if ((request.kind == Kind::move ? has_movable : numbers.size() > 1) &&
        is_only_of_global(situation, own)) {
      if (request.kind != Kind::move) {
        sites.push_back({number, own.agent_id, own.agent_name});
      }
      continue;
    }
    SYNOD_TRY(writes ? check_consent_to_leave(situation, own, number) : Status());
    if (named != nullptr && named->id != own.agent_id) {
      if (named->state != "active") {
        return Error{ErrorCode::busy,
                     named->name + " accepts no tasks: synod drain --off " + named->name};
      }
      if (request.kind == Kind::import && !own.agent_id.empty() &&
          situation.moving_with(number).volumes.size() > 1) {
        return Error{ErrorCode::busy, target.name + " has its other volumes on " + own.agent_name};
      }
      sites.push_back({number, named->id, named->name});
    } else if (request.kind == Kind::remove || (writes && !is_reachable)) {
      sites.push_back({number, "", ""});
    } else if (request.kind != Kind::move) {
      sites.push_back({number, own.agent_id, own.agent_name});
    }
  }
  const bool places =
      request.kind != Kind::remove && (request.kind != Kind::import || !target.app.empty());
  SYNOD_TRY(places ? place_sites(situation, snapshot, &sites, earlier) : Status());
  SYNOD_TRY(request.kind == Kind::remove ? check_room_after_removal(situation, snapshot, sites)
                                         : Status());
  return sites;
}

}  // namespace synod::services::volume_ops
