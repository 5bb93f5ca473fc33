#include "orchestration/services/core/replacements/checks.h"

#include "orchestration/services/core/storage/bindings.h"

namespace synod::services::core {
namespace {

// Also the interval at which an update that waits asks again.
constexpr Duration replacement_check_lifetime = Duration::seconds(2);

// The master is told all kept rooms at each change, so a large update must not keep one per place.
constexpr std::uint32_t untied_rooms_max = 100;

// An instance that is not tied to its agent needs its room kept only while another app waits.
bool competes_for_room(const Core& core, const Core::Entry& entry, const Instance& instance) {
  return core.queue().positions().size() > (core.queue().contains(entry.app.name) ? 1U : 0U) &&
         instance.index <= untied_rooms_max &&
         entry.app.constraints == Core::ran(entry, instance).constraints;
}

}  // namespace

std::optional<bool> can_be_replaced(const Core::Entry& entry, const Instance& old, Instant now) {
  const ReplacementAnswers& answers = entry.tracking.replacements;
  const auto found = answers.obstacles.find(old.task_id);
  if (found == answers.obstacles.end() || answers.version != entry.app.version ||
      now >= answers.expires_at) {
    return std::nullopt;
  }
  return found->second.empty();
}

bool is_replaced_in_place(const Core& core, const Core::Entry& entry, const Instance& instance) {
  const App& app = entry.app;
  if (!app.volumes.empty() || !entry.former || instance.phase != Phase::stopping ||
      !instance.preempted_by.empty() || !entry.places.contains(instance.index) ||
      entry.instances.contains(instance.index + next_place)) {
    return false;
  }
  return app.keeps == Keeps::volumes ? instance.home == instance.agent_id
                                     : app.global || app.labels.contains(pin_label) ||
                                           competes_for_room(core, entry, instance);
}

std::optional<Cause> replacement_obstacle(const Core::Entry& entry) {
  const ReplacementAnswers& answers = entry.tracking.replacements;
  if (!entry.former || answers.version != entry.app.version) {
    return std::nullopt;
  }
  for (const auto& [index, instance] : entry.instances) {
    const auto found = answers.obstacles.find(instance.task_id);
    if (found != answers.obstacles.end() && !found->second.empty() && is_alive(instance)) {
      const std::string name = entry.app.name + "." + std::to_string(place_of(index));
      std::string why =
          name + " keeps running, because its replacement cannot start: " + found->second;
      if (entry.app.keeps == Keeps::volumes && !instance.home.empty() &&
          entry.app.constraints != entry.former->constraints) {
        why += "; its volumes are on " + instance.home_name + " until `synod volume move " + name +
               " NODE`";
      }
      return Cause{reasons::unschedulable, why};
    }
  }
  return std::nullopt;
}

void Core::on(const ReplacementsChecked& event, Effects& effects) {
  unchecked_.erase(event.app);
  const auto app = apps_.find(event.app);
  if (app == apps_.end()) {
    return;
  }
  Entry& entry = app->second;
  const bool was_blocked = replacement_obstacle(entry).has_value();
  const Instant expires_at = event.now + replacement_check_lifetime;
  entry.tracking.replacements = {event.version, expires_at, event.obstacles};
  if (const auto obstacle = replacement_obstacle(entry)) {
    due_.insert({expires_at, event.app});
    if (!was_blocked) {
      effects.emplace_back(Note{event.app, 0, "wanted", obstacle->message, "", ""});
    }
  }
  unsettled_.insert({event.app, 0});
}

}  // namespace synod::services::core
