// Users' wishes, records, time.
#include "orchestration/services/jobs/core.h"

#include <fmt/format.h>

#include <algorithm>

#include "platform/base/checksum.h"

namespace synod::services::jobs {
namespace {

WallTime time_of(const Event& event) {
  return std::visit([](const auto& e) { return e.now; }, event);
}

bool is_id(const std::string& id) {
  char before = '.';
  for (const char c : id) {
    const bool letter = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
    const bool inner = (c == '-' || c == '.') && before != '.' && (c == '-' || before != '-');
    if (!letter && !inner) {
      return false;
    }
    before = c;
  }
  return !id.empty() && id.size() <= 200 && before != '.' && before != '-';
}

std::string joined(const std::vector<std::string>& names) {
  return fmt::to_string(fmt::join(names, ", "));
}

// Where all jobs are to be looked at, so many are in one step: time zones take their time.
constexpr int looks_max = 20;

}  // namespace

void Core::step(const Event& event, Effects& effects) {
  const bool is_begin = std::holds_alternative<Learn>(event) || std::holds_alternative<Lead>(event);
  if (!leads_ && !is_begin) {
    return;
  }
  now_ = time_of(event);
  std::visit([&](const auto& e) { on(e, effects); }, event);
  if (std::holds_alternative<Learn>(event)) {
    return;
  }
  if (std::holds_alternative<Lead>(event) || std::holds_alternative<Tick>(event)) {
    look_at_some();
  }
  settle(effects);
  set_timer(effects);
}

void Core::on(const Lead& event, Effects& effects) {
  on(Learn{event.now, event.records}, effects);
  learning_ = false;
  leads_ = true;
  leads_since_ = event.now;
  token_ = event.token;
  looked_at_ = "";
}

// Each does what is due for it, at the latest when something happens to it.
void Core::look_at_some() {
  for (int i = 0; looked_at_ && i < looks_max; ++i) {
    const auto next = jobs_.upper_bound(*looked_at_);
    if (next == jobs_.end()) {
      looked_at_.reset();
    } else {
      looked_at_ = next->first;
      touched_.insert(next->first);
    }
  }
}

void Core::on(const Learn& event, Effects& effects) {
  (void)effects;
  if (!std::exchange(learning_, true)) {
    jobs_.clear();
    plans_.clear();
    apps_.clear();
    alarms_.clear();
    children_.clear();
    replies_.clear();
    idle_.clear();
    touched_.clear();
    timer_ = {};
    leads_ = false;
  }
  for (const Record& record : event.records) {
    const std::string& id = record.job.id;
    jobs_[id] = record;
    plans_[id];
    if (!record.removed) {
      know_child(record.job, true);
    }
    for (const Run& run : record.runs) {
      apps_[run.app] = id;
    }
    for (const auto& [app, ends] : record.leftovers) {
      apps_[app] = id;
    }
  }
}

const Record* Core::find(const std::string& job) const {
  const auto it = jobs_.find(job);
  return it == jobs_.end() || it->second.removed ? nullptr : &it->second;
}

WallTime Core::next_start(const std::string& job) const {
  const auto it = plans_.find(job);
  return it == plans_.end() ? WallTime() : it->second.next;
}

// --- users

// Empty, or what the other jobs have against it.
std::string definition_error(const Job& job) {
  if (!is_id(job.id)) {
    return "id \"" + job.id + "\" must be labels of a-z, 0-9 and -, separated by dots or slashes";
  }
  if (job.schedule && !job.dependencies.empty()) {
    return "Jobs may not have both dependencies and schedules specified";
  }
  return "";
}

std::string Core::wrong_with(const Job& job) const {
  if (std::string error = definition_error(job); !error.empty()) {
    return error;
  }
  std::vector<std::string> unknown;
  for (const std::string& dependency : job.dependencies) {
    if (find(dependency) == nullptr) {
      unknown.push_back(dependency);
    }
  }
  if (!unknown.empty()) {
    return "Dependencies contain unknown jobs. unknown=[" + joined(unknown) + "]";
  }
  std::set<std::string> seen;
  for (const std::string& dependency : job.dependencies) {
    if (leads_to(dependency, job.id, seen)) {
      return "Dependencies have a cycle.";
    }
  }
  return "";
}

bool Core::leads_to(const std::string& from, const std::string& to,
                    std::set<std::string>& seen) const {
  if (from == to) {
    return true;
  }
  const auto job = jobs_.find(from);
  if (job == jobs_.end() || !seen.insert(from).second) {
    return false;
  }
  const auto& next = job->second.job.dependencies;
  return std::any_of(next.begin(), next.end(),
                     [&](const std::string& id) { return leads_to(id, to, seen); });
}

std::vector<std::string> Core::children_of(const std::string& job) const {
  const auto children = children_.find(job);
  return children == children_.end()
             ? std::vector<std::string>()
             : std::vector<std::string>(children->second.begin(), children->second.end());
}

void Core::know_child(const Job& job, bool known) {
  for (const std::string& parent : job.dependencies) {
    std::set<std::string>& children = children_[parent];
    known ? static_cast<void>(children.insert(job.id)) : static_cast<void>(children.erase(job.id));
    if (children.empty()) {
      children_.erase(parent);
    }
  }
}

void Core::on(const Put& event, Effects& effects) {
  const std::string& id = event.job.id;
  const bool there = find(id) != nullptr;
  if (event.must == Must::be_there && !there) {
    effects.push_back(Reply{event.request, Answer::no_job, ""});
    return;
  }
  if (event.must == Must::be_new && jobs_.contains(id)) {
    effects.push_back(
        Reply{event.request, Answer::conflict,
              there ? "Job with this id already exists" : "A job with this id is being removed"});
    return;
  }
  if (const std::string wrong = wrong_with(event.job); !wrong.empty()) {
    effects.push_back(Reply{event.request, Answer::invalid, wrong});
    return;
  }
  Record& record = jobs_[id];
  know_child(record.job, false);
  know_child(event.job, true);
  const std::optional<Schedule> former = std::exchange(record.job, event.job).schedule;
  const std::optional<Schedule>& present = record.job.schedule;
  if (!former || !present || former->cron != present->cron ||
      former->timezone != present->timezone || former->enabled != present->enabled) {
    record.decided = event.now;  // what the former one wanted does not count any more
  }
  const bool rested = former && !former->enabled;
  if (!present || present->enabled) {
    record.pause = {};
  } else if (!rested || !event.why.empty()) {
    record.pause = {rested ? record.pause.since : event.now, event.by, event.why,
                    event.apply_set.has_value()};
  }
  std::map<std::string, std::uint64_t> used;
  for (const std::string& dependency : record.job.dependencies) {
    const auto before = record.used.find(dependency);
    used[dependency] =
        before == record.used.end() ? jobs_.at(dependency).history.successes : before->second;
  }
  record.used = std::move(used);
  record.apply_set = event.apply_set.value_or(record.apply_set);
  Plan& plan = plans_[id];
  plan.changed = true;
  plan.replies.push_back(Reply{event.request, Answer::done, ""});
  touched_.insert(id);
}

void Core::on(const Remove& event, Effects& effects) {
  if (find(event.job) == nullptr) {
    effects.push_back(Reply{event.request, Answer::no_job, ""});
    return;
  }
  Record& record = jobs_.at(event.job);
  if (const auto children = children_of(event.job); !children.empty()) {
    effects.push_back(Reply{event.request, Answer::conflict,
                            "There are jobs with a dependency on " + event.job + ". children=[" +
                                joined(children) + "]"});
    return;
  }
  if (!record.runs.empty() && !event.stop_runs) {
    effects.push_back(Reply{event.request, Answer::conflict,
                            "There are active job runs. Override with stopCurrentJobRuns=true"});
    return;
  }
  while (!record.runs.empty()) {
    end(record, 0, false, "stopped with its job", true, effects);
  }
  record.removed = true;
  know_child(record.job, false);
  plan(record).changed = true;
  plan(record).replies.push_back(Reply{event.request, Answer::done, ""});
  touched_.insert(event.job);
}

void Core::on(const Start& event, Effects& effects) {
  if (find(event.job) == nullptr) {
    effects.push_back(Reply{event.request, Answer::no_job, ""});
    return;
  }
  Record& record = jobs_.at(event.job);
  for (const auto& [key, run] : record.requests) {
    if (key == event.key) {
      plan(record).changed = true;  // the first may not be durable yet
      plan(record).replies.push_back(Reply{event.request, Answer::done, run});
      touched_.insert(event.job);
      return;
    }
  }
  if (record.runs.size() >= runs_max) {
    effects.push_back(
        Reply{event.request, Answer::conflict,
              limits::past(limits::job_runs) + ". Stop some, or try again when some have ended."});
    return;
  }
  const std::string run = begin(record, WallTime(), effects);
  record.runs.back().overrides = event.overrides;
  if (constexpr std::size_t requests_max = 100; !event.key.empty()) {
    record.requests.emplace(record.requests.begin(), event.key, run);
    record.requests.resize(std::min(record.requests.size(), requests_max));
  }
  plan(record).replies.push_back(Reply{event.request, Answer::done, run});
}

void Core::on(const Stop& event, Effects& effects) {
  if (find(event.job) == nullptr) {
    effects.push_back(Reply{event.request, Answer::no_job, ""});
    return;
  }
  Record& record = jobs_.at(event.job);
  const auto run = std::find_if(record.runs.begin(), record.runs.end(),
                                [&](const Run& r) { return r.id == event.run; });
  if (run == record.runs.end()) {
    effects.push_back(Reply{event.request, Answer::no_run, ""});
    return;
  }
  end(record, static_cast<std::size_t>(run - record.runs.begin()), false, "stopped by its user",
      true, effects);
  plan(record).replies.push_back(Reply{event.request, Answer::done, ""});
}

// --- records and time

void Core::on(const Stored& event, Effects& effects) {
  const auto waiting = replies_.find(event.serial);
  if (waiting == replies_.end()) {
    return;
  }
  effects.append_range(waiting->second);
  replies_.erase(waiting);
}

void Core::on(const Tick& event, Effects& effects) {
  (void)effects;
  timer_ = {};
  for (auto it = alarms_.begin(); it != alarms_.end() && it->first <= event.now; ++it) {
    touched_.insert(it->second);
  }
  if (event.thorough) {
    looked_at_ = "";
  }
}

// Does what is due in every job that was touched, and writes down what has changed.
void Core::settle(Effects& effects) {
  while (!touched_.empty()) {
    const std::string id = *touched_.begin();
    touched_.erase(touched_.begin());
    Record& record = jobs_.at(id);
    if (!record.removed) {
      give_up_late(record, effects);
      begin_queued(record, effects);
      begin_due(record, effects);
      begin_dependent(record, effects);
    }
    store(id, effects);
    if (jobs_.contains(id)) {
      set_alarm(id);
    }
  }
}

// J2: the record first, then what it has decided.
void Core::store(const std::string& id, Effects& effects) {
  const Record& record = jobs_.at(id);
  Plan& plan = plans_.at(id);
  if (!std::exchange(plan.changed, false)) {
    return;
  }
  ++serial_;
  if (!plan.replies.empty()) {
    replies_[serial_] = std::exchange(plan.replies, {});
  }
  if (record.removed && record.runs.empty() && record.leftovers.empty()) {
    effects.push_back(Erase{serial_, id});
    alarms_.erase({plan.alarm, id});
    plans_.erase(id);
    jobs_.erase(id);
    return;
  }
  effects.push_back(Store{serial_, record});
  for (Effect& effect : std::exchange(plan.after_store, {})) {
    effects.push_back(std::move(effect));
  }
}

void Core::set_alarm(const std::string& id) {
  const Record& record = jobs_.at(id);
  Plan& plan = plans_.at(id);
  WallTime alarm = plan.next;
  const auto earlier = [&](WallTime at) { alarm = alarm == WallTime() || at < alarm ? at : alarm; };
  for (const Run& run : record.runs) {
    if (!run.started && run.start_by != WallTime()) {
      earlier(run.start_by);
    }
    if (const WallTime timeout = timeout_of(record.job, run); timeout != WallTime()) {
      earlier(timeout);
    }
    if (record.job.active_deadline && idle_.contains(run.app)) {
      earlier(WallTime{run.created_at.millis + record.job.active_deadline->millis()});
    }
  }
  if (alarm != plan.alarm) {
    alarms_.erase({plan.alarm, id});
    plan.alarm = alarm;
    if (alarm != WallTime()) {
      alarms_.insert({alarm, id});
    }
  }
}

void Core::set_timer(Effects& effects) {
  const WallTime next = looked_at_        ? now_  // there is more to look at
                        : alarms_.empty() ? WallTime()
                                          : alarms_.begin()->first;
  if (next != timer_ && next != WallTime()) {
    effects.push_back(SetTimer{next});
  }
  timer_ = next;
}

std::uint64_t Core::digest() const {
  std::uint64_t h = hash64(token_, runs_begun_);
  for (const auto& [id, record] : jobs_) {
    h = hash_mix(h, hash64(id, record.history.successes));
    h = hash_mix(h, hash64(record.job.run, record.history.failures));
    h = hash_mix(h, static_cast<std::uint64_t>(record.decided.millis));
    for (const Run& run : record.runs) {
      h = hash_mix(h, hash64(run.app, run.started ? 1 : 0));
    }
  }
  return h;
}

std::string Core::check() const {
  std::size_t apps = 0;
  std::map<std::string, std::set<std::string>> children;
  for (const auto& [id, record] : jobs_) {
    for (const std::string& parent :
         record.removed ? std::vector<std::string>() : record.job.dependencies) {
      children[parent].insert(id);
    }
    for (const Run& run : record.runs) {
      const auto app = apps_.find(run.app);
      if (app == apps_.end() || app->second != id || record.leftovers.contains(run.app)) {
        return "J3 " + run.app + " does not belong to run " + run.id + " alone";
      }
    }
    apps += record.runs.size() + record.leftovers.size();
    if (record.history.succeeded.size() > history_max ||
        record.history.failed.size() > history_max) {
      return "the history of " + id + " grows";
    }
  }
  if (children != children_) {
    return "who depends on whom is not what the jobs say";
  }
  return apps == apps_.size() ? "" : "J3 an app belongs to no run";
}

}  // namespace synod::services::jobs
