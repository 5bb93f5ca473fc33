#include "orchestration/services/core/failover/lost_nodes.h"

#include <algorithm>

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/words.h"

namespace synod::services::core {
namespace {

constexpr Duration home_question_interval = Duration::seconds(5);
constexpr char home_question_suffix[] = ".home";

bool is_job_run(const App& app) { return app.name.starts_with(run_prefix); }

// The id of no task: the master answers with what it knows of the agent.
std::string home_question(const App& app, const Instance& instance) {
  return as_word(app.name) + "." + std::to_string(instance.index) + home_question_suffix;
}

bool is_replaceable(const Core::Entry& entry, const Instance& instance) {
  return entry.app.replaces_lost_after != Duration() && !entry.removed && !instance.home.empty() &&
         (instance.phase == Phase::waiting || instance.phase == Phase::restarting);
}

// An instance that is neither healthy nor lost may be the previous replacement, still copying.
bool others_hold_the_data(const Core::Entry& entry, const Instance& lost) {
  std::size_t healthy = 0;
  for (const auto& [index, other] : entry.instances) {
    if (&other == &lost || !entry.places.contains(index)) {
      continue;
    }
    if (Core::is_good(entry, other)) {
      ++healthy;
    } else if (!other.home_watch.is_lost) {
      return false;
    }
  }
  return healthy != 0 && 2 * healthy + 1 > entry.places.size();
}

// By an update of its lost task. Not above 0: that has stopped.
Duration time_until_stopped(const App& app, const Instance& instance, const Update& event) {
  const Duration needed =
      instance.stop_time == Duration() ? self_stop_time(app) : instance.stop_time;
  if (needed == Duration()) {
    return event.agent_gone ? never : Duration();  // an operator who removes a node vouches for it
  }
  if (event.lease_age) {
    return needed - *event.lease_age;
  }
  // Mesos tells no age, and no master knows a pod's instance by its own id.
  const bool is_unsure = event.agent_gone || event.unknown;
  return is_unsure ? needed - (event.now - instance.home_watch.since) : Duration();
}

void ask_within(Duration wait, Instant now, Instance& instance) {
  instance.home_watch.asks_at = now + std::min(wait, home_question_interval);
}

}  // namespace

bool awaits_fence(const App& app, const Instance& instance) {
  return !instance.lost_task.empty() && !instance.home.empty() && is_fenced(app) &&
         (app.keeps != Keeps::volumes || is_job_run(app));
}

bool holds_place(const Core::Entry& entry, const Instance& instance) {
  return awaits_fence(entry.app, instance) && (!entry.removed || entry.app.forbids_overlap);
}

Instant plan_question(const Core::Entry& entry, Instance& instance) {
  HomeWatch& watch = instance.home_watch;
  if (!awaits_fence(entry.app, instance) && !is_replaceable(entry, instance)) {
    watch = {};
  } else if (watch.asks_at == Instant::max()) {
    watch = {instance.since, instance.since + Duration::seconds(1)};
  }
  return watch.asks_at;
}

void ask_about_home(const App& app, bool is_subscribed, Instant now, Instance& instance,
                    Effects& effects) {
  if (is_subscribed && !instance.home.empty()) {
    Reconcile question;
    question.tasks.emplace_back(
        awaits_fence(app, instance) ? instance.lost_task : home_question(app, instance),
        instance.home);
    effects.emplace_back(std::move(question));
  }
  instance.home_watch.asks_at = now + home_question_interval;
}

bool begin_doubt(const App& app, const Update& event, Instance& instance) {
  const bool is_leased = event.lease_age && instance.stop_time != Duration();
  const bool may_run =
      is_fenced(app) ? event.agent_gone || is_leased : event.agent_gone && app.stable_identity;
  if (!may_run || (app.keeps == Keeps::volumes && !is_job_run(app))) {
    return false;
  }
  instance.home = instance.agent_id;
  instance.home_name = instance.agent_name;
  instance.lost_task = event.task_id;
  return true;
}

bool has_surely_stopped(const App& app, const Update& event, Instance& instance) {
  const Duration wait = time_until_stopped(app, instance, event);
  if (wait > Duration()) {
    ask_within(wait, event.now, instance);
  }
  return wait <= Duration();
}

std::optional<Phase> end_doubt(const App& app, const Update& event, Instance& instance,
                               Effects& effects) {
  if (app.keeps != Keeps::volumes) {
    instance.home.clear();
  }
  effects.emplace_back(Note{app.name, place_of(instance.index), "fenced",
                            "no longer runs on " + instance.home_name, "", ""});
  if (!is_job_run(app)) {
    return std::nullopt;
  }
  if (event.state != TaskState::lost) {
    instance.last = end_in_words(event, instance);
  }
  if (event.state == TaskState::finished) {
    return Phase::finished;
  }
  return runs_once(app) ? std::optional(Phase::failed) : std::nullopt;
}

std::string asker_of(const Update& event) {
  return event.task_id.ends_with(home_question_suffix) ? app_of_task(event.task_id) : "";
}

HomeVerdict judge_home(const Core::Entry& entry, const Update& event, Instance& instance,
                       Effects& effects) {
  if (instance.home != event.agent_id || !is_replaceable(entry, instance)) {
    return HomeVerdict::none;
  }
  instance.home_watch.is_lost = event.lease_age.has_value();
  const bool may_run_on = !instance.lost_task.empty() && instance.stop_time == Duration();
  if (!event.lease_age || may_run_on) {
    return HomeVerdict::none;
  }
  const Duration wait =
      std::max(entry.app.replaces_lost_after, instance.stop_time) - *event.lease_age;
  if (wait > Duration()) {
    ask_within(wait, event.now, instance);
    return HomeVerdict::ask_again;
  }
  if (!others_hold_the_data(entry, instance)) {
    return HomeVerdict::none;
  }
  effects.emplace_back(Note{entry.app.name, instance.index, "replaced",
                            "starts with empty volumes, because " + instance.home_name +
                                " is lost; its volumes there are set aside",
                            "", ""});
  return HomeVerdict::replace;
}

}  // namespace synod::services::core
