// Machines that are to be away for a while, by their operator's schedule: offers say when, those
// who hold something there are asked to give it back (inverse offers), and while a machine is down
// its agents may not register.
//
// Source  Mesos 1.11: docs/maintenance.md, master/maintenance.cpp, `Master::inverseOffer`.
#include <algorithm>

#include "orchestration/master/core/core.h"
#include "orchestration/master/core/validate.h"

namespace synod::master::core {
namespace {

constexpr Duration ask_again_by_default = Duration::seconds(5);
constexpr Duration look_interval = Duration::seconds(1);

std::string words(const Machine& machine) { return machine.hostname + " (" + machine.ip + ")"; }

Violation windows_error(const std::vector<Window>& windows) {
  std::set<Machine> seen;
  for (const Window& window : windows) {
    if (window.machines.empty()) {
      return "a window of the schedule names no machine";
    }
    if (window.duration && *window.duration < Duration()) {
      return "a window of the schedule has a negative duration";
    }
    for (const Machine& machine : window.machines) {
      if (machine.hostname.empty() && machine.ip.empty()) {
        return "a machine needs a 'hostname', an 'ip' or both, as its agent has registered";
      }
      if (!seen.insert(machine).second) {
        return "the machine " + words(machine) + " is scheduled twice";
      }
    }
  }
  return std::nullopt;
}

}  // namespace

const Window* Core::window_of(const AgentInfo& info) const {
  const Machine machine{info.hostname, info.ip};
  for (const Window& window : maintenance_.windows) {
    if (std::ranges::contains(window.machines, machine)) {
      return &window;
    }
  }
  return nullptr;
}

bool Core::is_down(const AgentInfo& info) const {
  return maintenance_.down.contains(Machine{info.hostname, info.ip});
}

std::optional<Core::OperatorError> Core::maintenance_refusal(const UpdateMaintenance& event) const {
  Violation broken = windows_error(event.windows);
  for (const Machine& machine : maintenance_.down) {
    const bool stays = std::any_of(event.windows.begin(), event.windows.end(), [&](const auto& w) {
      return std::ranges::contains(w.machines, machine);
    });
    if (!broken && !stays) {
      broken = "the machine " + words(machine) + " is down, and must stay in the schedule";
    }
  }
  return broken ? std::optional(OperatorError{400, *broken}) : std::nullopt;
}

std::optional<Core::OperatorError> Core::maintenance_refusal(const SetMachines& event) const {
  std::set<Machine> seen;
  for (const Machine& machine : event.machines) {
    const bool scheduled =
        std::any_of(maintenance_.windows.begin(), maintenance_.windows.end(),
                    [&](const Window& w) { return std::ranges::contains(w.machines, machine); });
    if (!seen.insert(machine).second) {
      return OperatorError{400, "the machine " + words(machine) + " is named twice"};
    }
    if (!scheduled) {
      return OperatorError{400, "the machine " + words(machine) + " is not in the schedule"};
    }
    if (maintenance_.down.contains(machine) == event.down) {
      return OperatorError{400, "the machine " + words(machine) +
                                    (event.down ? " is down already" : " is not down")};
    }
  }
  return event.machines.empty() ? std::optional(OperatorError{400, "no machines are named"})
                                : std::nullopt;
}

void Core::ask_maintenance(MaintenanceRecord wanted) {
  Pending pending;
  pending.kind = Pending::Kind::maintenance;
  pending.maintenance = wanted;
  ask_registry(PutMaintenance{std::move(wanted)}, std::move(pending));
}

void Core::on(const UpdateMaintenance& event) {
  if (!maintenance_refusal(event)) {
    ask_maintenance({event.windows, maintenance_.down});
  }
}

void Core::on(const SetMachines& event) {
  if (maintenance_refusal(event)) {
    return;
  }
  MaintenanceRecord wanted = maintenance_;
  for (const Machine& machine : event.machines) {
    if (event.down) {
      wanted.down.insert(machine);
      continue;
    }
    wanted.down.erase(machine);
    for (Window& window : wanted.windows) {
      std::erase(window.machines, machine);
    }
  }
  std::erase_if(wanted.windows, [](const Window& window) { return window.machines.empty(); });
  ask_maintenance(std::move(wanted));
}

void Core::maintenance_changed(const MaintenanceRecord& now) {
  std::vector<std::pair<AgentKey, std::optional<Window>>> before;
  for (const auto& [key, agent] : agents_) {
    const Window* window = window_of(*agent.info);
    before.emplace_back(key, window == nullptr ? std::nullopt : std::optional(*window));
  }
  const std::set<Machine> were_down = std::exchange(maintenance_, now).down;
  for (const auto& [key, old] : before) {
    Agent& agent = at(key);
    const Window* window = window_of(*agent.info);
    const bool same = window == nullptr ? !old
                                        : old && old->start_ns == window->start_ns &&
                                              old->duration == window->duration;
    if (is_down(*agent.info) && !were_down.contains({agent.info->hostname, agent.info->ip})) {
      tell(agent, Shutdown{{}, {}, "its machine is down for maintenance"});
      remove_later(agent.id, Pending::Kind::remove);
    }
    if (same) {
      continue;
    }
    take_back_inverse(key);
    const std::set<OfferKey> offers = agent.offers;
    for (const OfferKey offer : offers) {
      rescind(offer);
    }
  }
  set_timer(look_at_, maintenance_.windows.empty() ? Instant::max() : now_, TimerKind::maintenance,
            0);
}

// ---- inverse offers

void Core::take_back_inverse(AgentKey agent) {
  std::erase_if(inverse_, [&](const auto& one) {
    const auto& [holder, inverse] = one;
    if (holder.second != agent) {
      return false;
    }
    const auto framework = frameworks_.find(holder.first);
    if (inverse.is_open && framework != frameworks_.end()) {
      tell(framework->second, RescindInverse{inverse.id});
    }
    return true;
  });
}

// Whoever holds something on an agent that is to be away, and was not asked lately.
void Core::ask_holders() {
  std::erase_if(inverse_, [&](const auto& one) {
    return !frameworks_.contains(one.first.first) || !agents_.contains(one.first.second);
  });
  for (const auto& [key, agent] : agents_) {
    const Window* window = window_of(*agent.info);
    if (window == nullptr || is_down(*agent.info)) {
      continue;
    }
    std::set<FrameworkKey> holders;
    for (const auto& [task, known] : agent.tasks) {
      holders.insert(task.first);
    }
    for (const OfferKey offer : agent.offers) {
      holders.insert(offers_.at(offer).framework);
    }
    for (const FrameworkKey holder : holders) {
      const Framework& framework = at(holder);
      Inverse& inverse = inverse_[{holder, key}];
      if (inverse.is_open || inverse.again > now_ ||
          framework.state != FrameworkView::State::connected) {
        continue;
      }
      inverse.id.value = options_.master_id + "-I" + std::to_string(next_offer_++);
      inverse.is_open = true;
      tell(framework, InverseOffer{inverse.id, agent.id, window->start_ns, window->duration});
    }
  }
  set_timer(look_at_, now_ + look_interval, TimerKind::maintenance, 0);
}

void Core::on(const AnswerInverse& event) {
  const Framework* framework = find(event.framework);
  if (framework == nullptr) {
    return;
  }
  for (auto& [holder, inverse] : inverse_) {
    const bool meant = std::ranges::contains(event.offers, inverse.id);
    if (holder.first == framework->key && inverse.is_open && meant) {
      inverse.is_open = false;
      inverse.status = event.accepted ? InverseStatus::accepted : InverseStatus::declined;
      inverse.answered = wall_;
      inverse.again = now_ + (event.refuse < Duration() ? ask_again_by_default : event.refuse);
    }
  }
}

// What the operator sees of the schedule.
MaintenanceView Core::maintenance_view() const {
  MaintenanceView view{maintenance_, {}};
  for (const auto& [holder, inverse] : inverse_) {
    const auto framework = frameworks_.find(holder.first);
    const auto agent = agents_.find(holder.second);
    if (framework != frameworks_.end() && agent != agents_.end()) {
      view.answers.push_back({{agent->second.info->hostname, agent->second.info->ip},
                              framework->second.id,
                              inverse.status,
                              inverse.answered});
    }
  }
  return view;
}

}  // namespace synod::master::core
