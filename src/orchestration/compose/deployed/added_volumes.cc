#include "orchestration/compose/deployed/added_volumes.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>

namespace synod::compose {
namespace {

class AddedVolumes {
 public:
  AddedVolumes(const VolumeUsers& users, bool is_stack, const ClusterFacts& facts,
               Placement* placement)
      : users_(users), is_stack_(is_stack), facts_(facts), placement_(*placement) {}

  // Volumes whose agent is settled come first, since their users may mount new ones too.
  bool pin_next() {
    for (const bool is_settled : {true, false}) {
      for (const auto& [volume, users] : users_) {
        const Agent* agent = is_settled ? settled_agent(volume) : agent_with_data(volume);
        if (agent != nullptr && needs_pin(volume, *agent)) {
          pin_users(volume, *agent);
          return true;
        }
      }
    }
    return false;
  }

  Status check(const std::string& volume) const {
    std::set<std::string> holding;
    for (const Agent& agent : facts_.agents) {
      if (agent.volumes.contains(volume)) {
        holding.insert(agent.pin.value);
      }
    }
    std::set<std::string> places = holding;
    std::map<std::string, std::string> adding;  // services, by the agents that lack it
    for (const auto& [service, replicas] : users_.at(volume)) {
      for (const std::string& home : homes_of(service, replicas)) {
        places.insert(home);
        if (!storage_of(service).mounted.contains(volume) && !holding.contains(home)) {
          adding[home] = service;
        }
      }
    }
    if (places.size() <= 1 || adding.empty()) {
      return {};
    }
    const auto& [home, service] = *adding.rbegin();
    places.erase(home);
    return Error{ErrorCode::busy,
                 fmt::format("{} would get an empty {} on {}, where its other volumes tie it, and "
                             "not the one on {}. `synod volume move` moves them",
                             service, volume, home, *places.begin())};
  }

 private:
  const Storage& storage_of(const std::string& service) const {
    const auto found = facts_.storage.find(service);
    return found == facts_.storage.end() ? none_ : found->second;
  }

  bool can_follow(const std::string& service) const {
    const auto can_leave = [this](const auto& home) {
      const auto agent = std::ranges::find(facts_.agents, home.second, &Agent::pin);
      return !is_stack_ && agent != facts_.agents.end() && agent->is_active;
    };
    const Storage& storage = storage_of(service);
    return facts_.storage.contains(service) && storage.mounted.empty() &&
           !placement_.agent_of(service) && std::ranges::all_of(storage.homes, can_leave);
  }

  // The names of the agents that its replicas are tied to, or will be.
  std::set<std::string> homes_of(const std::string& service, std::int64_t replicas) const {
    std::set<std::string> agents;
    for (const auto& [replica, home] : storage_of(service).homes) {
      if (replica <= replicas) {
        agents.insert(home.value);
      }
    }
    const auto pin = placement_.agent_of(service);
    return pin && (followers_.contains(service) || !facts_.deployed.contains(service))
               ? std::set{pin->value}
               : agents;
  }

  // That of the copy in use, of the catalog's copy, or of a user that cannot move; else nullptr.
  const Agent* settled_agent(const std::string& volume) const {
    const auto rank = [&](const Agent& agent) {
      const bool has_user = std::ranges::any_of(users_.at(volume), [&](const auto& user) {
        return !can_follow(user.first) &&
               homes_of(user.first, user.second).contains(agent.pin.value);
      });
      const bool holds = agent.volumes.contains(volume);
      return std::tuple(holds, has_user, holds ? agent.volumes.at(volume) : 0);
    };
    const Agent& best = *std::ranges::max_element(facts_.agents, {}, rank);
    return std::get<0>(rank(best)) || std::get<1>(rank(best)) ? &best : nullptr;
  }

  // For a new volume of several containers. A single one takes it wherever it runs.
  const Agent* agent_with_data(const std::string& volume) const {
    for (const auto& [service, replicas] : users_.at(volume)) {
      for (const Agent& agent : facts_.agents) {
        if (agent.is_active && storage_of(service).anonymous_on.contains(agent.pin.value) &&
            !has_one_container(volume)) {
          return &agent;
        }
      }
    }
    return nullptr;
  }

  // A removed replica counts: it may be added again.
  bool has_one_container(const std::string& volume) const {
    const auto& [service, replicas] = *users_.at(volume).begin();
    return users_.at(volume).size() == 1 && replicas <= 1 &&
           storage_of(service).anonymous_on.size() <= 1;
  }

  bool needs_pin(const std::string& volume, const Agent& agent) const {
    return std::ranges::any_of(users_.at(volume), [&](const auto& user) {
      return can_follow(user.first) &&
             !(has_one_container(volume) && homes_of(user.first, 1).contains(agent.pin.value));
    });
  }

  void pin_users(const std::string& volume, const Agent& agent) {
    for (const auto& [service, replicas] : users_.at(volume)) {
      if (can_follow(service) ||
          (!facts_.deployed.contains(service) && !placement_.agent_of(service))) {
        followers_.insert(service);
        placement_.pins[service] = agent.pin;
        placement_.colocated.erase(service);
      }
    }
  }

  const VolumeUsers& users_;
  const bool is_stack_;
  const ClusterFacts& facts_;
  Placement& placement_;
  const Storage none_{};
  std::set<std::string> followers_;
};

}  // namespace

Status follow_added_volumes(const VolumeUsers& users, bool is_stack, const ClusterFacts& facts,
                            Placement* placement) {
  AddedVolumes added(users, is_stack, facts, placement);
  while (added.pin_next()) {
  }
  for (const auto& [volume, services] : users) {
    SYNOD_TRY(added.check(volume));
  }
  return {};
}

std::map<std::string, Agent> moves_for(const Placement& placement, const ClusterFacts& facts) {
  std::map<std::string, Agent> moves;
  for (const auto& [service, storage] : facts.storage) {
    const Pin pin = placement.agent_of(service).value_or(Pin());
    const auto agent = std::ranges::find(facts.agents, pin, &Agent::pin);
    if (agent != facts.agents.end() && !facts.deployed.at(service) && storage.mounted.empty() &&
        storage.anonymous_on.size() > storage.anonymous_on.count(pin.value)) {
      moves[service] = *agent;
    }
  }
  return moves;
}

}  // namespace synod::compose
