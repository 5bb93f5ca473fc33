#include "orchestration/services/core/types.h"

#include <algorithm>

#include "orchestration/services/core/names.h"
#include "orchestration/services/placement/occupancy.h"
#include "platform/base/input_limits.h"

namespace synod::services::core {

bool is_recovering(const Instance& instance) {
  return instance.phase == Phase::running && instance.failures > 0;
}

bool is_over(Phase phase) { return phase == Phase::failed || phase == Phase::finished; }

const char* to_string(Phase phase) {
  switch (phase) {
    case Phase::waiting: return "waiting";
    case Phase::storing: return "storing";
    case Phase::launching: return "launching";
    case Phase::running: return "running";
    case Phase::leaving: return "leaving";
    case Phase::restarting: return "restarting";
    case Phase::stopping: return "stopping";
    case Phase::failed: return "failed";
    case Phase::finished: return "finished";
    case Phase::resting: return "resting";
  }
  return "unknown";
}

void end_canary_override(App* app) {
  if (app->canary_override) {
    app->canary = std::move(app->canary_override->own);
    app->canary_override.reset();
  }
}

std::uint32_t demanded_port(const App& app, const Port& port) {
  return app.bridged ? port.outside : app.ports_required || port.published ? port.number : 0;
}

bool demands_ports(const App& app) {
  return std::any_of(app.ports.begin(), app.ports.end(),
                     [&app](const Port& port) { return demanded_port(app, port) != 0; });
}

bool collide(const Port& a, const Port& b) {
  return placement::collide({a.outside, a.published, a.protocol, a.host_ip},
                            {b.outside, b.published, b.protocol, b.host_ip});
}

const char* to_string(Condition condition) {
  return condition == Condition::started   ? "started"
         : condition == Condition::healthy ? "healthy"
                                           : "completed";
}

bool uses_unreserved(const App& app) {
  return app.accepted_roles.empty() || std::ranges::contains(app.accepted_roles, "*");
}

// `role` may always name the app's own namespace, which alone asks for nothing.
std::string reserved_role(const App& app) {
  if (!uses_unreserved(app)) {
    return app.accepted_roles.front();
  }
  if (app.role.empty() && app.accepted_roles.empty()) {
    return "";
  }
  const std::string own = group_of(app.name).empty() ? "" : app.name.substr(0, app.name.find('/'));
  const std::string& role = app.role.empty() ? own : app.role;
  const bool is_named = std::ranges::contains(app.accepted_roles, role);
  return (role == own ? is_named && app.volumes.empty() : is_named || app.accepted_roles.empty())
             ? role
             : "";
}

bool is_service(const App& app) {
  return app.restart == RestartPolicy::always ||
         (app.keeps_result && !app.completes && !app.labels.contains("compose.oneoff"));
}

bool replaces_in_turn(const App& app) {
  return app.keeps != Keeps::nothing || app.stops_first || app.global || app.stable_identity ||
         app.completes;
}

Duration progress_deadline_of(const App& app) {
  return app.progress_deadline == Duration() ? default_progress_deadline : app.progress_deadline;
}

std::string ensemble_of(const App& app) {
  const auto label = app.labels.find(ensemble_label);
  return label != app.labels.end() && label->second == group_of(app.name) ? label->second : "";
}

Duration self_stop_time(const App& app) {
  // For SIGKILL, and for clocks that run at different rates.
  const Duration margin = std::max(Duration::seconds(2), app.stops_after / 50);
  return app.stops_after == Duration() ? Duration() : app.stops_after + app.kill_grace + margin;
}

bool has_checks(const App& app) { return !app.health_checks.empty() || !app.readiness.empty(); }

std::optional<std::string> validate(const App& app) {
  if (const auto wrong = wrong_with_name(app.name)) {
    return *wrong;
  }
  const bool none = app.command.empty() && app.argv.empty();
  const bool has_other = !app.container.empty() || !app.pod.empty();
  if (app.command.empty() == app.argv.empty() && (!none || !has_other)) {
    return "must have either cmd or args";
  }
  if (!app.argv.empty() && app.argv.front().empty()) {
    return "the first item of args is empty";
  }
  if (app.cpus_milli <= 0) {
    return "cpus must be more than 0";
  }
  if (app.mem_milli <= 0) {
    return "mem must be more than 0";
  }
  if (app.disk_milli < 0) {
    return "disk must not be negative";
  }
  for (const Constraint& constraint : app.constraints) {
    if (const auto wrong = wrong_with(constraint)) {
      return *wrong;
    }
  }
  if (app.ports.size() > limits::app_ports.value) {
    return limits::past(limits::app_ports);
  }
  if (app.instances > limits::app_instances.value) {
    return limits::past(limits::app_instances);
  }
  if (app.backoff_factor_milli < 1000) {
    return "backoffFactor must be at least 1";
  }
  return std::nullopt;
}

}  // namespace synod::services::core
