#include "orchestration/services/core/words.h"

#include <algorithm>

#include "orchestration/services/core/names.h"

namespace synod::services::core {

std::string in_words(Duration span) {
  return span.millis() % 1000 == 0 ? std::to_string(span.seconds()) + " s"
                                   : std::to_string(span.millis()) + " ms";
}

std::string lived_in_words(Duration lived) {
  return lived < Duration::seconds(10) ? std::to_string(lived.millis()) + " ms"
                                       : std::to_string(lived.seconds()) + " s";
}

std::string end_in_words(const Update& event, const Instance& instance) {
  const std::string state = to_string(event.state);
  const std::string& machine = instance.agent_name.empty() ? event.agent_id : instance.agent_name;
  if (event.agent_gone) {
    return "its machine " + machine + " was lost";
  }
  if (event.unknown) {
    return instance.phase == Phase::launching ? "its launch did not reach " + machine
                                              : "it ended unseen on " + machine;
  }
  if (event.message.empty()) {
    return state;
  }
  return event.message + " (" + state + (event.source.empty() ? "" : ", from the " + event.source) +
         ")";
}

std::string unknown_app(const std::string& name) { return "App '/" + name + "' does not exist"; }

Duration pause_after(const App& app, std::uint32_t failures) {
  constexpr Duration pause_min = Duration::millis(100);  // nothing is started in a tight loop
  Duration pause = std::max(app.backoff_first, pause_min);
  for (std::uint32_t i = 1; i < failures && pause < app.backoff_max; ++i) {
    const Duration more = Duration::millis(pause.millis() * app.backoff_factor_milli / 1000);
    if (more == pause) {
      break;  // it does not grow
    }
    pause = more;
  }
  return std::max(std::min(pause, app.backoff_max), pause_min);
}

Duration restart_pause(const App& app, std::uint32_t failures) {
  // A service that keeps exiting with 0 never counts more failures than it may have restarts.
  const bool stays_first = app.restart == RestartPolicy::always && app.restarts_max == 1;
  const bool at_once = failures == 1 && app.backoff_first <= Duration::seconds(1) && !stays_first &&
                       !app.name.starts_with(run_prefix);
  return at_once ? Duration() : pause_after(app, failures);
}

Duration recovers_after(const App& app, std::uint32_t failures) {
  constexpr Duration least = Duration::seconds(60);
  return std::max(least, pause_after(app, failures));
}

bool counts_attempts(const App& app) {
  return app.completes ||
         (app.name.starts_with(run_prefix) && app.restarts_max < restarts_of_run_max);
}

std::string restarts_in_words(const App& app, std::uint32_t failures) {
  constexpr std::uint32_t told_max = 2;
  const bool ends = app.restarts_max != restarts_without_end;
  const Duration pause = restart_pause(app, failures);
  std::string text =
      pause == Duration() ? "restarting at once" : "restarting in " + in_words(pause);
  if (ends && failures > 0) {
    text += " (" + std::to_string(failures) + " of " + std::to_string(app.restarts_max) + ")";
  }
  const std::uint32_t left = app.restarts_max - failures;
  for (std::uint32_t i = 1; i <= std::min(left, told_max); ++i) {
    text += (i == 1 ? ", then " : ", ") + in_words(restart_pause(app, failures + i));
  }
  return text + (left > told_max ? " ..." : "");
}

}  // namespace synod::services::core
