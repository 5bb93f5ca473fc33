#include "orchestration/compose/placement.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "orchestration/compose/deployed/added_volumes.h"
#include "orchestration/compose/deployed/directories.h"
#include "orchestration/compose/deployed/roles.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"

namespace synod::compose {
namespace {

class Placer {
 public:
  Placer(const Project& project, bool is_stack, const ClusterFacts& facts)
      : services_(project.model["services"].children),
        is_stack_(is_stack),
        is_portable_(project.is_portable),
        facts_(facts) {
    for (const Node& service : services_) {
      if (is_built(service, is_stack)) {
        local_[service.key] = "a build";
      }
      if (network_mode_of(project, service) == "service") {
        shared_network_ =
            service.key + " shares the network of " + network_owner_of(project, service).key;
      }
      for (const Node& mount : mounts_of(project, service)) {
        const std::string& source = mount["source"].text;
        // In a stack, other paths are those of whichever node runs the service.
        if (mount["type"].text == "bind" && !is_docker_socket(mount) &&
            (!is_stack || is_within(project.directory, source))) {
          local_.emplace(service.key, "a bind mount");
        } else if (mount["type"].text == "volume" && !source.empty()) {
          users_[source].insert(service.key);
          if (!is_true(mount["read_only"])) {
            writers_.insert(service.key);
          }
        }
      }
    }
    if (is_portable_) {
      local_.clear();
    }
    std::set<std::string> machines(std::from_range,
                                   std::views::transform(facts.agents, &Agent::machine));
    machines_ = machines.size();
  }

  Result<Placement> place() const {
    if (std::ranges::none_of(facts_.agents, &Agent::is_active)) {
      return Error{ErrorCode::not_found, "the cluster has no active agent"};
    }
    const bool is_connected = std::ranges::all_of(
        facts_.agents, [](const Agent& agent) { return agent.has_overlay || !agent.is_active; });
    const bool may_span = shared_network_.empty() && (is_stack_ || local_.empty());
    return machines_ > 1 && is_connected && may_span ? spread() : on_one_machine();
  }

 private:
  std::string local_reason() const {
    return local_.begin()->first + " has " + local_.begin()->second;
  }

  // The agents that hold volumes of the service; "": of any service.
  std::vector<const Agent*> holders(const std::string& service) const {
    std::vector<const Agent*> found;
    for (const Agent& agent : facts_.agents) {
      if (std::ranges::any_of(users_, [&](const auto& volume) {
            return agent.volumes.contains(volume.first) &&
                   (service.empty() || volume.second.contains(service));
          })) {
        found.push_back(&agent);
      }
    }
    return found;
  }

  bool runs_everywhere(const Node& service) const {
    return is_global(service) && machines_ > 1 && !local_.contains(service.key) &&
           shared_network_.empty();
  }

  // Every node has the volumes of a global service. They count only if a pinned service shares
  // them, and no other data tells where that one ran.
  std::vector<const Agent*> holders_of_pinned_data() const {
    std::vector<const Agent*> of_own;
    std::vector<const Agent*> of_shared;
    for (const Agent& agent : facts_.agents) {
      bool has_own = false;
      bool has_shared = false;
      for (const auto& [volume, users] : users_) {
        const auto globals = std::ranges::count_if(services_, [&, &names = users](const Node& one) {
          return names.contains(one.key) && runs_everywhere(one);
        });
        has_own |= agent.volumes.contains(volume) && globals == 0;
        has_shared |= agent.volumes.contains(volume) && globals < std::ssize(users);
      }
      if (has_shared) {
        (has_own ? of_own : of_shared).push_back(&agent);
      }
    }
    return of_own.empty() && facts_.directories.empty() ? of_shared : of_own;
  }

  // Where the project is, or its data, or else the same agent every time.
  Result<Pin> choose(const std::string& service, bool must_be_local) const {
    const auto fits = [must_be_local](const Agent& one) { return one.is_local || !must_be_local; };
    const auto holding = service.empty() ? holders_of_pinned_data() : holders(service);
    for (const auto& [name, pin] : facts_.deployed) {
      const auto agent = std::ranges::find(facts_.agents, pin.value_or(Pin()), &Agent::pin);
      if ((service.empty() || name == service) && agent != facts_.agents.end() && fits(*agent) &&
          (holding.empty() || std::ranges::contains(holding, &*agent))) {
        return agent->pin;
      }
    }
    if (holding.size() > 1 || (holding.size() == 1 && !fits(*holding[0]))) {
      return Error{ErrorCode::invalid_argument,
                   fmt::format("the project needs its volumes on one agent{}, but {} has some; see "
                               "`synod volume ls`",
                               must_be_local ? " of this machine" : "", holding.back()->pin.value)};
    }
    for (const Agent& agent : facts_.agents) {
      const auto is_there = [&](const auto& one) { return one.second == agent.pin.value; };
      if (holding.empty() && agent.is_active && fits(agent) &&
          std::ranges::any_of(facts_.directories, is_there)) {
        return agent.pin;
      }
    }
    const Agent* chosen = holding.empty() ? nullptr : holding[0];
    for (const Agent& agent : facts_.agents) {
      if (holding.empty() && agent.is_active && fits(agent) &&
          (chosen == nullptr || agent.pin.value < chosen->pin.value)) {
        chosen = &agent;
      }
    }
    if (chosen == nullptr) {
      return Error{ErrorCode::invalid_argument,
                   local_reason() +
                       ", which needs files of this machine, but no agent of the "
                       "cluster runs here; run this command on a node"};
    }
    return chosen->pin;
  }

  // That of a port such as 127.0.0.1:8080, which is of use on one machine. "": it has none, or the
  // file itself says where the service runs.
  std::string port_address(const Node& service) const {
    if (is_stack_ || is_global(service) || replicas_of(service) > 1 ||
        !service["deploy"]["placement"]["constraints"].children.empty()) {
      return "";
    }
    for (const Node& port : service["ports"].children) {
      const std::string& address = port["host_ip"].text;
      if (!address.empty() && address != "0.0.0.0" && !address.contains(':')) {
        return address;
      }
    }
    return "";
  }

  // The one at that address, or else one of this machine; nullptr if there is neither.
  const Agent* agent_for_port(const Node& service) const {
    const std::string address = port_address(service);
    const Agent* chosen = nullptr;
    for (const Agent& agent : facts_.agents) {
      if (agent.is_active && agent.machine == address) {
        return &agent;
      }
      if (agent.is_active && agent.is_local && !address.empty() && chosen == nullptr) {
        chosen = &agent;
      }
    }
    return chosen;
  }

  // nullopt if it has none, or its agent was removed.
  std::optional<Pin> deployed_pin(const std::string& service) const {
    const auto deployed = facts_.deployed.find(service);
    const auto pin = deployed == facts_.deployed.end() ? std::nullopt : deployed->second;
    return pin && !is_removed(*pin) ? pin : std::nullopt;
  }

  // A port decides only where nothing is deployed or stored yet: moving would leave files behind.
  std::optional<Pin> pin_for_ports() const {
    for (const Node& service : services_) {
      if (machines_ == 1 || port_address(service).empty()) {
        continue;
      }
      if (auto pin = deployed_pin(service.key); pin && users_.empty() && local_.empty()) {
        return pin;
      }
      if (const Agent* agent = agent_for_port(service);
          agent != nullptr && facts_.deployed.empty() && holders("").empty() && local_.empty()) {
        return agent->pin;
      }
    }
    return std::nullopt;
  }

  // The same for one service of a project that spans machines. Returns whether it is tied.
  bool tie_to_its_port(const Node& service, Placement* placement) const {
    const std::string& name = service.key;
    if (port_address(service).empty() || placement->agent_of(name)) {
      return false;
    }
    if (const auto pin = deployed_pin(name)) {
      placement->pins[name] = *pin;
      return true;
    }
    const Agent* agent = agent_for_port(service);
    const std::set<std::string> together =
        placement->colocated.contains(name) ? placement->colocated : std::set{name};
    if (agent == nullptr || std::ranges::any_of(together, [this](const std::string& one) {
          return facts_.deployed.contains(one) || !holders(one).empty();
        })) {
      return false;
    }
    for (const std::string& one : together) {
      placement->colocated.erase(one);
      if (together.size() == 1 && follows_its_volumes(service)) {
        placement->first_homes[one] = *agent;
      } else {
        placement->pins[one] = agent->pin;
      }
    }
    return true;
  }

  Result<Placement> on_one_machine() const {
    Placement placement;
    const std::optional<Pin> for_ports = pin_for_ports();
    const bool needs_pin = !local_.empty() || !users_.empty() || machines_ == 1 ||
                           !shared_network_.empty() || for_ports.has_value();
    SYNOD_TRY_ASSIGN(const Pin pin,
                     for_ports ? Result<Pin>(*for_ports) : choose("", !local_.empty()));
    for (const Node& service : services_) {
      if (runs_everywhere(service)) {
        continue;
      }
      if (needs_pin) {
        placement.pins[service.key] = pin;
      } else {
        placement.colocated.insert(service.key);
      }
    }
    const bool is_by_files = !local_.empty() && !is_stack_;
    placement.explanation = fmt::format(
        "stays on one machine{}: {}", needs_pin ? " (agent " + pin.value + ")" : "",
        is_by_files                ? local_reason()
        : machines_ == 1           ? "the cluster has no other"
        : !shared_network_.empty() ? shared_network_
                                   : "to span machines, all agents need --container_overlay");
    std::vector<std::string> narrowed;
    for (const Node& service : services_) {
      if (is_global(service) && placement.pins.contains(service.key)) {
        narrowed.push_back(service.key);
      }
    }
    if (!narrowed.empty() && std::ranges::count_if(facts_.agents, &Agent::is_active) > 1) {
      placement.explanation +=
          fmt::format("; global, but on this agent only: {}", fmt::join(narrowed, ", "));
    }
    return placement;
  }

  bool shares_a_volume(const Node& service) const {
    return std::ranges::any_of(users_, [&](const auto& volume) {
      return volume.second.contains(service.key) &&
             (volume.second.size() > 1 || (!is_stack_ && replicas_of(service) > 1));
    });
  }

  // The scheduler keeps track only of volumes that an instance writes to.
  bool follows_its_volumes(const Node& service) const {
    return writers_.contains(service.key) && !shares_a_volume(service) && replicas_of(service) <= 1;
  }

  // False where copies on several agents are intended, or the file chooses among them.
  bool needs_one_copy(const std::string& service) const {
    const auto names_nodes = [](const Node& rule) {
      return rule.text.contains("node.hostname") || rule.text.contains(".labels.");
    };
    bool is_written = false;
    for (const Node& other : services_) {
      if (std::ranges::none_of(users_, [&](const auto& volume) {
            return volume.second.contains(service) && volume.second.contains(other.key);
          })) {
        continue;
      }
      if (is_global(other) || (is_stack_ && replicas_of(other) > 1) ||
          std::ranges::any_of(other["deploy"]["placement"]["constraints"].children, names_nodes)) {
        return false;
      }
      is_written = is_written || writers_.contains(other.key);
    }
    return is_written;
  }

  // Drops the copies that the catalog ranks lower. Returns them and those set aside, in words.
  Result<std::string> keep_recorded(const std::string& service,
                                    std::vector<const Agent*>* holding) const {
    std::map<std::int64_t, std::vector<const Agent*>> by_rank;
    std::set<std::string> others;
    for (const Agent& agent : facts_.agents) {
      std::int64_t rank = -1;
      for (const auto& [volume, users] : users_) {
        if (users.contains(service) &&
            (agent.volumes.contains(volume) || agent.set_aside.contains(volume))) {
          others.insert(agent.pin.value);
          rank = std::max(rank, agent.volumes.contains(volume) ? agent.volumes.at(volume) : -1);
        }
      }
      by_rank[rank].push_back(&agent);
    }
    *holding = by_rank.rbegin()->second;
    if (holding->size() > 1) {
      return Error{ErrorCode::busy,
                   fmt::format("{} has volumes on {}, and no record says which are current. "
                               "Nothing was changed; compare them with "
                               "`synod volume ls`, then: synod volume rm NAME --agent AGENT",
                               service, fmt::join(others, " and "))};
    }
    others.erase(holding->front()->pin.value);
    return others.empty() ? ""
                          : fmt::format(", with an older copy on {}", fmt::join(others, " and "));
  }

  bool is_removed(const Pin& pin) const {
    return !std::ranges::contains(facts_.agents, pin, &Agent::pin);
  }

  VolumeUsers users_of_one_copy() const {
    VolumeUsers found;
    for (const Node& service : services_) {
      const bool needs_it = needs_one_copy(service.key);
      for (const auto& [volume, users] : users_) {
        if (needs_it && users.contains(service.key)) {
          found[volume][service.key] = replicas_of(service);
        }
      }
    }
    return found;
  }

  Result<Placement> spread() const {
    Placement placement{.spans = true};
    std::vector<std::string> tied;
    for (const Node& service : services_) {
      const std::string& name = service.key;
      const bool has_volumes = std::ranges::any_of(
          users_, [&name](const auto& volume) { return volume.second.contains(name); });
      const auto deployed = facts_.deployed.find(name);
      const bool is_new = deployed == facts_.deployed.end();
      std::vector<const Agent*> holding = holders(name);
      std::string reason = "a volume";
      if (!holding.empty() && is_new && needs_one_copy(name)) {
        SYNOD_TRY_ASSIGN(const std::string others, keep_recorded(name, &holding));
        reason += others;
      }
      if (local_.contains(name)) {
        SYNOD_TRY_ASSIGN(placement.pins[name], choose(name, true));
      } else if (!has_volumes || is_global(service)) {
        continue;
      } else if (is_portable_) {  // the catalog knows where its volumes are
        if (shares_a_volume(service)) {
          placement.colocated.insert(name);
        }
      } else if (holding.size() == 1 && is_new && follows_its_volumes(service)) {
        // An app remembers the agent of its volumes, but a new one must be told.
        placement.first_homes[name] = *holding[0];
      } else if (holding.size() == 1 && (is_new || deployed->second)) {
        placement.pins[name] = holding[0]->pin;
      } else if (!is_new && deployed->second && !is_removed(*deployed->second)) {
        placement.pins[name] = *deployed->second;
      } else if (shares_a_volume(service)) {
        placement.colocated.insert(name);
      }
      tied.push_back(name + " (" + (local_.contains(name) ? local_.at(name) : reason) + ")");
    }
    for (const Node& service : services_) {
      if (tie_to_its_port(service, &placement)) {
        std::erase(tied, service.key + " (a volume)");
        tied.push_back(service.key + " (a port at " + port_address(service) + ")");
      }
    }
    SYNOD_TRY(follow_added_volumes(users_of_one_copy(), is_stack_, facts_, &placement));
    placement.explanation = fmt::format("spans {} machines", machines_);
    if (!tied.empty()) {
      placement.explanation += fmt::format("; tied to one of them: {}", fmt::join(tied, ", "));
    }
    return placement;
  }

  const std::vector<Node>& services_;
  const bool is_stack_;
  const bool is_portable_;
  const ClusterFacts& facts_;
  std::map<std::string, std::string> local_;            // services that need this machine, and why
  std::map<std::string, std::set<std::string>> users_;  // services, by named volume
  std::set<std::string> writers_;                       // services that write to one
  std::string shared_network_;  // which service shares that of which; "": none does
  std::size_t machines_ = 0;
};

}  // namespace

std::optional<Pin> Placement::agent_of(const std::string& service) const {
  if (const auto pin = pins.find(service); pin != pins.end()) {
    return pin->second;
  }
  const auto home = first_homes.find(service);
  return home == first_homes.end() ? std::nullopt : std::optional(home->second.pin);
}

Result<Placement> place(const Project& project, bool is_stack, const ClusterFacts& facts) {
  SYNOD_TRY_ASSIGN(Placement placement, Placer(project, is_stack, facts).place());
  follow_directories(project, is_stack, facts, &placement);
  SYNOD_TRY(resolve_roles(project, facts, &placement));
  if (!is_stack) {
    placement.moves = moves_for(placement, facts);
  }
  return placement;
}

}  // namespace synod::compose
