// What is believed of our tasks, and what the master knows of them.
#include "orchestration/services/core/doubts.h"

#include <algorithm>
#include <ranges>

#include "orchestration/services/core/core.h"
#include "orchestration/services/core/eviction/at_most_once.h"
#include "orchestration/services/core/failover/lost_nodes.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/words.h"

namespace synod::services::core {
namespace {

// A question that is not answered is asked again after 0.2, 0.4, 0.8 ... s. There is no answer as
// long as an agent may still come back and give it.
constexpr Duration pause_first = Duration::millis(200);
constexpr Duration pause_max = Duration::seconds(10);
constexpr Duration known_after = Duration::seconds(3);
// Everything is asked about so often, whatever seems certain.
constexpr Duration sweep_every = Duration::seconds(180);
// Agents that come back after the master say nothing of their own accord.
constexpr Duration sweep_first = Duration::seconds(30);
constexpr Duration sweep_pause = Duration::seconds(1);
// Of one call.
constexpr std::size_t questions_max = 1000;
// What runs and is in no record is ended after this time, by the sweep that follows.
constexpr Duration missed_for = Duration::seconds(600);

void reconcile(const Reconciler::Tasks& all, const std::vector<std::string>& tasks,
               Effects& effects) {
  Reconcile asked;
  for (const std::string& task : tasks) {
    asked.tasks.emplace_back(task, all.instance_of(task).agent_id);
    if (asked.tasks.size() == questions_max) {
      effects.push_back(std::exchange(asked, {}));
    }
  }
  if (!asked.tasks.empty()) {
    effects.push_back(std::move(asked));
  }
}

}  // namespace

void Reconciler::subscribed(Instant now) {
  asked_ = "";
  swept_.clear();
  sweep_at_ = now + sweep_first;
}

void Reconciler::disconnected() {
  asked_.reset();
  questions_.clear();
  unanswered_.clear();
  sweep_at_ = Instant::max();
}

Instant Reconciler::due() const {
  return questions_.empty() ? sweep_at_ : std::min(sweep_at_, questions_.begin()->first);
}

std::size_t Reconciler::ask_about_more(const Tasks& all, Instant now, Effects& effects) {
  std::vector<std::string> some;
  for (auto it = all.by_id.upper_bound(*asked_);
       it != all.by_id.end() && some.size() < questions_max; ++it) {
    some.push_back(it->first);
  }
  if (some.empty()) {
    effects.push_back(Reconcile{});  // finds tasks that no record names
    asked_.reset();
    return 0;
  }
  asked_ = some.back();
  ask(all, some, now, effects);
  return some.size();
}

void Reconciler::ask(const Tasks& all, std::vector<std::string> tasks, Instant now,
                     Effects& effects) {
  // What is not launched yet nobody knows, and that would be taken for its end.
  std::erase_if(tasks, [&all](const std::string& task) {
    return all.instance_of(task).phase == Phase::storing;
  });
  if (tasks.empty() || sweep_at_ == Instant::max()) {
    return;
  }
  const std::uint64_t number = ++questions_made_;
  for (const std::string& task : tasks) {
    unanswered_[task] = number;
  }
  reconcile(all, tasks, effects);
  questions_.emplace(now + pause_first, Question{number, std::move(tasks), pause_first});
}

void Reconciler::tick(const Tasks& all, Instant now, Effects& effects) {
  while (!questions_.empty() && questions_.begin()->first <= now) {
    Question question = std::move(questions_.begin()->second);
    questions_.erase(questions_.begin());
    std::erase_if(question.tasks, [&](const std::string& task) {
      const auto open = unanswered_.find(task);
      return open == unanswered_.end() || open->second != question.number;
    });
    if (!question.tasks.empty()) {
      reconcile(all, question.tasks, effects);
      question.pause = std::min(question.pause * 2, pause_max);
      questions_.emplace(now + question.pause, std::move(question));
    }
  }
  sweep(all, now, effects);
}

// Some of all tasks at a time, in the order of their ids.
void Reconciler::sweep(const Tasks& all, Instant now, Effects& effects) {
  if (sweep_at_ > now) {
    return;
  }
  std::vector<std::string> some;
  auto it = all.by_id.upper_bound(swept_);
  for (; it != all.by_id.end() && some.size() < questions_max; ++it) {
    some.push_back(it->first);
  }
  if (it == all.by_id.end()) {
    effects.push_back(Reconcile{});
    swept_.clear();
    sweep_at_ = now + sweep_every;
  } else {
    swept_ = some.back();
    sweep_at_ = now + sweep_pause;
  }
  ask(all, std::move(some), now, effects);
}

void Strays::add(const App& app, const std::string& task, const std::string& agent_id) {
  if (!task.empty() && app.keeps == Keeps::volumes && app.volumes.empty()) {
    by_app_[app.name][task] = agent_id;
  }
}

bool Strays::ended(const std::string& task) {
  const auto app = by_app_.empty() ? by_app_.end() : by_app_.find(app_of_task(task));
  if (app == by_app_.end() || app->second.erase(task) == 0) {
    return false;
  }
  if (app->second.empty()) {
    by_app_.erase(app);
  }
  return true;
}

const std::map<std::string, std::string>& Strays::of(const std::string& app) const {
  static const std::map<std::string, std::string> none;
  const auto found = by_app_.find(app);
  return found == by_app_.end() ? none : found->second;
}

void Core::on(const Subscribed& event, Effects& effects) {
  (void)effects;
  subscribed_ = true;
  known_at_ = std::min(known_at_, event.now + known_after);
  while (!status_alarms_.empty() && status_alarms_.rbegin()->first == Instant::max()) {
    set_status_alarm(apps_.at(status_alarms_.rbegin()->second), known_at_);  // it waited for this
  }
  offers_.subscribed();
  offers_.want_again(!guaranteed_.empty() || has_reserved_roles_);  // it has no other roles yet
  for (const std::string& name : globals_) {
    discover_nodes(apps_.at(name), event.now);
  }
  reconciler_.subscribed(event.now);
}

Reconciler::Tasks Core::all_tasks() const {
  return {tasks_,
          [this](const std::string& task) -> const Instance& { return *look_up(task).second; }};
}

void Core::ask_about_all(Instant now, Effects& effects) {
  constexpr std::int64_t question_cost = 40;  // in looks at an offer (placement.cc)
  while (reconciler_.has_work() && work_left_ > 0) {
    const std::size_t count = reconciler_.ask_about_more(all_tasks(), now, effects);
    work_left_ -= question_cost * static_cast<std::int64_t>(count);
  }
}

void Core::on(const Disconnected& event, Effects& effects) {
  (void)effects;
  subscribed_ = false;
  reconciler_.disconnected();
  withdraw_all(event.now);
}

// A new master knows that the agent is lost, and not what ran there: it tells of no task.
void Core::on(const AgentLost& event, Effects& effects) {
  machines_.lost(event.agent_id);
  lose_node(event.agent_id);
  const auto& on_agent = occupancy_.tasks_on(event.agent_id);
  std::vector<std::string> tasks(std::from_range, std::views::keys(on_agent));
  reconciler_.ask(all_tasks(), std::move(tasks), event.now, effects);
}

// Of a task that no instance has any more. Not what is told of an agent that nobody hears.
void Core::surely_ended(const Update& event, Effects& effects) {
  const auto lost = lost_.find(event.task_id);
  if (lost != lost_.end() && hear_of_fence(lost->second, event, effects)) {
    return;
  }
  offers_.want_again(!event.agent_gone && strays_.ended(event.task_id));
  if (lost == lost_.end() || event.agent_gone) {
    return;
  }
  Entry& entry = apps_.at(lost->second.first);
  Instance& instance = entry.instances.at(lost->second.second);
  if (event.state == TaskState::lost && instance.home.empty()) {
    return;  // it may come back, and go on
  }
  instance.lost_task.clear();
  instance.home_is_new &= event.unknown;
  if (runs_at_most_once(entry.app) && instance.phase != Phase::resting &&
      instance.version == entry.app.version) {
    const bool is_done = event.state == TaskState::finished;
    set_phase(entry, instance, is_done ? Phase::finished : Phase::failed, event.now);
    store(entry);
  }
  mark(entry, instance.index);
  lost_.erase(lost);
  offers_.want_again();  // it may have waited for this alone
}

// False: nothing waits for that lost task to stop.
bool Core::hear_of_fence(const Place& place, const Update& event, Effects& effects) {
  Entry& entry = apps_.at(place.first);
  Instance& instance = entry.instances.at(place.second);
  if (!awaits_fence(entry.app, instance) && !is_in_doubt(entry.app, instance)) {
    return false;
  }
  watch(entry, instance);  // its lease may be newer than its loss
  const bool is_forgotten =
      has(PlantedBug::lease_forgotten_at_restart) && !event.task_id.contains(token_);
  if (is_forgotten || has_surely_stopped(entry.app, event, instance)) {
    lost_.erase(std::exchange(instance.lost_task, ""));
    if (const auto phase = end_doubt(entry.app, event, instance, effects)) {
      set_phase(entry, instance, *phase, event.now);
    }
    mark(entry, instance.index);
    store(entry);
    unsettled_.insert({entry.app.name, instance.index});
    offers_.want_again();
  }
  watch(entry, instance);
  return true;
}

void Core::hear_of_home(Entry& entry, const Update& event, Effects& effects) {
  for (auto& [index, instance] : entry.instances) {
    const HomeVerdict verdict = judge_home(entry, event, instance, effects);
    if (verdict == HomeVerdict::ask_again) {
      watch(entry, instance);
    } else if (verdict == HomeVerdict::replace) {
      instance.next_generation = std::max(wall_ms(event.now), instance.generation + 1);
      abandon_volumes(entry, instance, true);
      set_phase(entry, instance, Phase::waiting, event.now);
    }
  }
}

// A task of ours that no instance has: it came back with an agent that was given up, or its launch
// outlived its record.
void Core::found_stray(const Update& event, Effects& effects) {
  if (event.state == TaskState::killing || takes_back(event, effects) ||
      planted_ == PlantedTaskBug::superfluous_task_runs_on) {
    return;
  }
  const std::string name = app_of_task(event.task_id);
  if (unreadable_.contains(name) || may_be_missed(name, event, effects)) {
    return;  // whoever can read its record wants it
  }
  const auto app = apps_.find(name);
  if (planted_ == PlantedTaskBug::removed_app_runs_on &&
      (app == apps_.end() || app->second.removed)) {
    return;  // or the next sweep would mend it, and leave the simulator nothing to find
  }
  if (app != apps_.end()) {
    strays_.add(app->second.app, event.task_id, event.agent_id);
  }
  effects.push_back(Note{name, 0, "superfluous",
                         event.task_id + " is running but no longer needed: killing it",
                         event.task_id, event.agent_id});
  effects.push_back(Kill{event.task_id, event.agent_id,
                         app == apps_.end() ? Duration::seconds(3) : app->second.app.kill_grace});
}

// Nobody has taken its app down, as far as anybody remembers: its record is lost. There is time to
// bring that back, and to look after what the task holds, before it is ended.
bool Core::may_be_missed(const std::string& name, const Update& event, Effects& effects) {
  if (apps_.contains(name) || !past_->times(name).empty() || name.starts_with(run_prefix)) {
    missed_.erase(name);
    return false;
  }
  const auto [found, is_new] = missed_.try_emplace(name, event.now + missed_for);
  if (is_new) {
    effects.push_back(Note{name, 0, "orphaned",
                           "is running without a stored app: it will be killed in " +
                               in_words(missed_for) + ", unless its record is restored",
                           event.task_id, event.agent_id});
  }
  return found->second > event.now;
}

// True if its instance has nothing better yet.
bool Core::takes_back(const Update& event, Effects& effects) {
  const auto lost = lost_.find(event.task_id);
  if (lost == lost_.end()) {
    return false;
  }
  Entry& entry = apps_.at(lost->second.first);
  Instance& instance = entry.instances.at(lost->second.second);
  // An older one is taken back where it may write to volumes: the next must not begin before it has
  // ended, which is seen to once it is known.
  const bool is_current =
      instance.version == entry.app.version || is_bound_to_home(ran(entry, instance));
  const bool has_ended = is_over(instance.phase) && !runs_at_most_once(entry.app);
  if (!instance.task_id.empty() || has_ended || entry.removed || !is_current ||
      instance.agent_id != event.agent_id) {
    return false;
  }
  instance.task_id = event.task_id;
  if (instance.started_ms == 0 && event.state == TaskState::running) {
    instance.started_ms = instance.staged_ms;  // records do not have it
  }
  instance.home_is_new = false;
  take_task(entry, instance);
  mark(entry, instance.index);
  set_phase(entry, instance, event.state == TaskState::running ? Phase::running : Phase::launching,
            event.now);
  store(entry);
  effects.push_back(Note{entry.app.name, instance.index, "running",
                         "still running: its agent is back", instance.task_id, instance.agent_id});
  return true;
}

}  // namespace synod::services::core
