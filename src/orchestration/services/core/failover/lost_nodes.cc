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
  // A master of 0.6.0 tells no age, and no master knows a pod's instance by its own id.
  const bool is_unsure = event.agent_gone || event.unknown;
  return is_unsure ? needed - (event.now - instance.home_watch.since) : Duration();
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

void LostNodes::begin_doubt(Core::Entry& entry, Instance& instance, const Update& event) {
  const App& app = entry.app;
  const bool is_leased = event.lease_age && instance.stop_time != Duration();
  const bool may_run =
      is_fenced(app) ? event.agent_gone || is_leased : event.agent_gone && app.stable_identity;
  if (!may_run || (app.keeps == Keeps::volumes && !is_job_run(app))) {
    return;
  }
  instance.home = instance.agent_id;
  instance.home_name = instance.agent_name;
  instance.lost_task = event.task_id;
  core_.lost_[event.task_id] = {app.name, instance.index};
}

void LostNodes::ask(Core::Entry& entry, Instance& instance, Instant now) {
  if (core_.subscribed_ && !instance.home.empty()) {
    Reconcile question;
    question.tasks.emplace_back(
        awaits_fence(entry.app, instance) ? instance.lost_task : home_question(entry.app, instance),
        instance.home);
    effects_.emplace_back(std::move(question));
  }
  instance.home_watch.asks_at = now + home_question_interval;
  core_.watch(entry, instance);
}

void LostNodes::ask_within(Duration wait, Core::Entry& entry, Instance& instance, Instant now) {
  instance.home_watch.asks_at = now + std::min(wait, home_question_interval);
  core_.watch(entry, instance);
}

bool LostNodes::hear(const Update& event) {
  const auto lost = core_.lost_.find(event.task_id);
  if (lost == core_.lost_.end()) {
    return hear_of_home(event);
  }
  Core::Entry& entry = core_.apps_.at(lost->second.first);
  Instance& instance = entry.instances.at(lost->second.second);
  if (!awaits_fence(entry.app, instance) && !is_in_doubt(entry.app, instance)) {
    return false;
  }
  core_.watch(entry, instance);  // its lease may be newer than its loss
  const Duration wait = time_until_stopped(entry.app, instance, event);
  const bool is_forgotten = core_.has(PlantedBug::lease_forgotten_at_restart) &&
                            event.task_id.find(core_.token_) == std::string::npos;
  if (wait > Duration() && !is_forgotten) {
    ask_within(wait, entry, instance, event.now);
  } else {
    end_doubt(entry, instance, event);
  }
  return true;
}

void LostNodes::end_doubt(Core::Entry& entry, Instance& instance, const Update& event) {
  const App& app = entry.app;
  core_.lost_.erase(std::exchange(instance.lost_task, ""));
  if (app.keeps != Keeps::volumes) {
    instance.home.clear();
  }
  if (is_job_run(app)) {
    const bool is_done = event.state == TaskState::finished;
    if (event.state != TaskState::lost) {
      instance.last = end_in_words(event, instance);
    }
    if (is_done || runs_once(app)) {
      core_.set_phase(entry, instance, is_done ? Phase::finished : Phase::failed, event.now);
    }
  }
  effects_.emplace_back(Note{app.name, place_of(instance.index), "fenced",
                             "no longer runs on " + instance.home_name, "", ""});
  core_.watch(entry, instance);
  core_.mark(entry, instance.index);
  core_.store(entry);
  core_.unsettled_.insert({app.name, instance.index});
  core_.offers_.want_again();
}

bool LostNodes::hear_of_home(const Update& event) {
  const auto app = event.task_id.ends_with(home_question_suffix)
                       ? core_.apps_.find(app_of_task(event.task_id))
                       : core_.apps_.end();
  if (app == core_.apps_.end()) {
    return false;
  }
  Core::Entry& entry = app->second;
  for (auto& [index, instance] : entry.instances) {
    if (instance.home != event.agent_id || !is_replaceable(entry, instance)) {
      continue;
    }
    instance.home_watch.is_lost = event.lease_age.has_value();
    const bool may_run_on = !instance.lost_task.empty() && instance.stop_time == Duration();
    if (!event.lease_age || may_run_on) {
      continue;
    }
    const Duration wait =
        std::max(entry.app.replaces_lost_after, instance.stop_time) - *event.lease_age;
    if (wait > Duration()) {
      ask_within(wait, entry, instance, event.now);
    } else if (others_hold_the_data(entry, instance)) {
      effects_.emplace_back(Note{entry.app.name, index, "replaced",
                                 "starts with empty volumes, because " + instance.home_name +
                                     " is lost; its volumes there are set aside",
                                 "", ""});
      instance.next_generation = std::max(core_.wall_ms(event.now), instance.generation + 1);
      core_.abandon_volumes(entry, instance, true);
      core_.set_phase(entry, instance, Phase::waiting, event.now);
    }
  }
  return true;
}

}  // namespace synod::services::core
