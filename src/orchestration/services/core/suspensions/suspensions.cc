#include "orchestration/services/core/suspensions/suspensions.h"

#include <algorithm>

#include "orchestration/services/core/words.h"

namespace synod::services::core {
namespace {

void end_half_done_suspensions(Core::Entry& entry) {
  std::erase_if(entry.suspensions, [](const auto& one) { return one.second.is_half_done; });
}

void change_suspensions(Core::Entry& entry, const Suspend& event, Effects& effects) {
  std::string text = "its suspension has ended";
  if (event.suspension) {
    Suspension& added = entry.suspensions[event.operation] = *event.suspension;
    added.count = static_cast<std::uint32_t>(entry.places.size());
    text = (added.is_half_done ? "stays suspended after the half-done " : "suspended for the ") +
           added.reason;
  } else if (event.operation.empty()) {
    end_half_done_suspensions(entry);
  } else {
    entry.suspensions.erase(event.operation);
  }
  effects.push_back(Note{event.app, 0, "wanted", text, "", ""});
}

}  // namespace

const Suspension* suspension_of(const Core::Entry& entry, std::uint32_t index) {
  const Suspension* found = nullptr;
  for (const auto& [operation, one] : entry.suspensions) {
    if ((one.instances.empty() || one.instances.contains(place_of(index))) &&
        (found == nullptr || found->is_half_done)) {
      found = &one;
    }
  }
  return found;
}

const Suspension* active_suspension(const Core::Entry& entry) {
  const auto found = std::ranges::find_if(entry.suspensions,
                                          [](const auto& one) { return !one.second.is_half_done; });
  return found == entry.suspensions.end() ? nullptr : &found->second;
}

bool has_half_done_suspension(const Core::Entry& entry) {
  return std::ranges::any_of(entry.suspensions,
                             [](const auto& one) { return one.second.is_half_done; });
}

void review_suspensions(const App* before, Core::Entry& entry) {
  if (before == nullptr) {
    entry.suspensions.clear();
  } else if (before->instances == 0 && entry.app.instances != 0) {
    end_half_done_suspensions(entry);
  }
}

// A new instance could mount a volume that is being copied. A stop harms no operation.
std::uint32_t desired_count(const Core::Entry& entry) {
  const std::uint32_t asked = entry.removed ? 0 : entry.waits() ? entry.held : entry.app.instances;
  const Suspension* active = active_suspension(entry);
  return active == nullptr || asked == 0 ? asked : active->count;
}

std::optional<Health> suspended_health(const Core::Entry& entry) {
  if (entry.suspensions.empty() || entry.removed || entry.app.instances == 0) {
    return std::nullopt;
  }
  const std::string& app = entry.app.name;
  const auto who = [&app](const Suspension& one) {
    return one.instances.size() == 1 ? app + "." + std::to_string(*one.instances.begin()) : app;
  };
  if (const Suspension* active = active_suspension(entry)) {
    return Health{HealthState::progressing,
                  {reasons::suspended, who(*active) + " is suspended for the " + active->reason}};
  }
  for (const std::uint32_t place : entry.places) {
    if (const Suspension* left = suspension_of(entry, place)) {
      return Health{HealthState::degraded,
                    {reasons::suspended, who(*left) + " stays stopped after the half-done " +
                                             left->reason + ", until `synod start " + app + "`"}};
    }
  }
  return std::nullopt;
}

void Core::on(const Suspend& event, Effects& effects) {
  const auto app = apps_.find(event.app);
  if (app == apps_.end()) {
    effects.push_back(Reply{event.request, unknown_app(event.app)});
    return;
  }
  choose_places(app->second, {});  // a new leader may not have looked at it yet
  change_suspensions(app->second, event, effects);
  answer_with(store(app->second), event.request);
  wait_anew(app->second);
}

}  // namespace synod::services::core
