#include "orchestration/services/marathon/console/views_console.h"

#include <algorithm>
#include <map>
#include <set>

#include "orchestration/services/core/failover/primary.h"
#include "orchestration/services/core/health.h"
#include "orchestration/services/core/past.h"
#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/suspensions/suspensions.h"
#include "orchestration/services/explain/differences.h"
#include "orchestration/services/explain/protection.h"
#include "orchestration/services/explain/status_view.h"
#include "orchestration/services/records/rollback.h"
#include "orchestration/services/spec/app_json.h"
#include "orchestration/services/spec/pods.h"
#include "orchestration/services/spec/time_text.h"

namespace synod::services {
namespace {

using Json = json::Value;
using core::Phase;
using Entry = core::Core::Entry;

const char* state_in_console(const Entry& entry, const core::Instance& instance) {
  switch (instance.phase) {
    case Phase::waiting: return "waiting";
    case Phase::storing:
    case Phase::launching: return "starting";
    case Phase::running:
      if (core::recent_crashes(entry, instance) >= core::crash_loop_min) {
        return "failed";  // between two crashes
      }
      return core::Core::is_good(entry, instance) ? "healthy"
             : instance.healthy == false          ? "failed"
                                                  : "starting";
    case Phase::restarting:
    case Phase::failed: return "failed";
    case Phase::leaving:
    case Phase::stopping: return "stopping";
    case Phase::resting: return entry.places.contains(instance.index) ? "waiting" : "finished";
    case Phase::finished: return "finished";
  }
  return "waiting";
}

const char* suspension_state(const Entry& entry, const core::Instance& instance) {
  const core::Suspension* one = core::suspension_of(entry, instance.index);
  return one == nullptr || !entry.places.contains(instance.index) ? ""
         : one->is_half_done                                      ? "half_done"
                                                                  : "active";
}

bool is_old(const Entry& entry, const core::Instance& instance) {
  return !instance.task_id.empty() && instance.version != entry.app.version;
}

Json texts_of(const std::vector<std::string>& words) {
  Json list = Json::array();
  for (const std::string& word : words) {
    list.push(word);
  }
  return list;
}

const char* policy_of(const core::App& app) {
  return app.restart == core::RestartPolicy::always  ? "always"
         : app.restart == core::RestartPolicy::never ? "never"
                                                     : "on_failure";
}

Json lines_of(const std::string& text) {
  Json lines = Json::array();
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = std::min(text.find('\n', at), text.size());
    lines.push(text.substr(at, end - at));
    at = end + 1;
  }
  return lines;
}

Json run_row(const PastRun& run) {
  return Json::object({{"number", run.number},
                       {"task_id", run.task_id},
                       {"agent_id", run.agent_id},
                       {"agent", run.agent_name},
                       {"version", run.version},
                       {"started_at_ms", run.started_ms},
                       {"ended_at_ms", run.ended_ms},
                       {"failed", run.failed},
                       {"how", run.how},
                       {"last_lines", lines_of(run.last_lines)}});
}

// The last run that failed, of the place that failed most often and is not well yet.
Json last_words(const Entry& entry, const Surroundings& around) {
  const core::Instance* worst = nullptr;
  for (const auto& [index, instance] : entry.instances) {
    const bool fails = instance.failures > 0 || instance.phase == Phase::failed;
    if (fails && (worst == nullptr || instance.failures > worst->failures)) {
      worst = &instance;
    }
  }
  const PastRun* run =
      worst == nullptr ? nullptr : around.runs.last_failure(place_in(entry, *worst));
  return run == nullptr ? Json() : run_row(*run).set("name", name_of(entry, *worst));
}

// In words that do not fit the newer `why`: how many agents its own wishes exclude.
std::string misfits_in_words(const Entry& entry) {
  std::size_t constrained = 0;
  std::size_t without_ports = 0;
  for (const auto& [agent, last] : entry.tried.last()) {
    constrained += core::misfit_of(last.rejection) == core::Misfit::constraint ? 1 : 0;
    without_ports += core::misfit_of(last.rejection) == core::Misfit::ports ? 1 : 0;
  }
  std::string text;
  if (constrained != 0) {
    text = std::to_string(constrained) + " agents do not meet its constraints";
  }
  if (without_ports != 0 && core::demands_ports(entry.app)) {
    text += (text.empty() ? "" : ", ") + std::to_string(without_ports) +
            " do not have the ports that it requires";
  }
  return entry.waiting.empty() ? "" : text;
}

// When the first of its failures in a row was seen, of those that are known; nullopt: it is well.
std::optional<std::int64_t> fails_since_ms(const core::Instance& instance,
                                           const std::deque<PastRun>& runs) {
  std::optional<std::int64_t> since;
  for (auto run = runs.rbegin(); instance.failures > 0 && run != runs.rend() && run->failed;
       ++run) {
    since = run->ended_ms;
  }
  return since;
}

// Of one that fails again and again: since when. Else the newest of what it was changed to and of
// what its instances did.
std::int64_t since_ms(const Entry& entry, const Surroundings& around) {
  std::int64_t since = entry.app.changed_ms;
  std::optional<std::int64_t> trouble;
  for (const auto& [index, instance] : entry.instances) {
    // To a new leader every running instance has just changed its phase.
    const bool has_start = instance.phase == Phase::running && instance.started_ms != 0;
    since = std::max(since, has_start ? instance.started_ms : around.wall_of(instance.since));
    if (const auto fails = fails_since_ms(instance, around.runs.of(place_in(entry, instance)))) {
      trouble = std::min(trouble.value_or(*fails), *fails);
    }
  }
  return trouble.value_or(since);
}

// A new instance counts once it has proven itself: until then the old one serves.
bool serves_in_rollout(const Entry& entry, const core::Instance& instance) {
  return core::Core::is_good(entry, instance) &&
         (!entry.former || is_old(entry, instance) || instance.proven);
}

// Launched by a leader before, and nothing is heard of its agent yet: it would have been ended long
// ago if it had not begun.
bool has_begun_before(const Entry& entry, const core::Instance& instance, std::int64_t now_ms) {
  const Duration patience = core::Core::patience_with(core::Core::ran(entry, instance), instance);
  return instance.phase == Phase::launching && instance.staged_ms != 0 &&
         now_ms - instance.staged_ms > patience.millis();
}

// Each member only where it applies: a console receives the rows of all apps at once.
Json with_workload_kind(const Entry& entry, Json row) {
  const core::App& app = entry.app;
  if (const auto project = app.labels.find("compose.project"); project != app.labels.end()) {
    row.set("project", project->second);
  }
  if (const std::string ensemble = core::ensemble_of(app); !ensemble.empty()) {
    row.set("ensemble", ensemble);
  }
  if (app.keeps == core::Keeps::volumes) {
    row.set("keeps_volumes", true);
  }
  // states.finished also counts instances that were scaled away and keep their volumes.
  const std::int64_t completed = std::ranges::count_if(
      entry.instances, [](const auto& one) { return one.second.phase == Phase::finished; });
  if (app.completes || completed != 0) {
    row.set("completed", completed);
  }
  if (app.mem_max_milli != 0) {
    row.set("mem_limit", app.mem_max_milli == core::without_limit
                             ? Json("unlimited")
                             : Json(static_cast<double>(app.mem_max_milli) / 1000));
  }
  return row;
}

}  // namespace

Json changes_between(const core::App& before, const core::App& after) {
  const auto text = [](const Json& value) {
    return value.is_null()     ? std::string()
           : value.is_string() ? std::string(value.as_string())
                               : json::to_string(value);
  };
  std::map<std::string, Json> by_field;
  for (const Difference& one : differences(app_to_json(before), app_to_json(after))) {
    by_field[one.path] =
        Json::object({{"field", one.path}, {"from", text(one.before)}, {"to", text(one.after)}});
  }
  if (before.image.name == after.image.name && before.image.digest != after.image.digest) {
    by_field["image digest"] = Json::object(
        {{"field", "image digest"}, {"from", before.image.digest}, {"to", after.image.digest}});
  }
  Json list = Json::array();
  for (const auto& [field, change] : by_field) {
    list.push(change);
  }
  return list;
}

Json app_row(const Entry& entry, const Surroundings& around) {
  const core::App& app = entry.app;
  std::map<std::string, std::uint64_t> states = {{"healthy", 0}, {"starting", 0},  {"waiting", 0},
                                                 {"failed", 0},  {"stopping", 0},  {"finished", 0},
                                                 {"old", 0},     {"recovering", 0}};
  std::uint64_t running = 0;
  std::uint64_t failures = 0;
  for (const auto& [index, instance] : entry.instances) {
    ++states[state_in_console(entry, instance)];
    states["old"] += is_old(entry, instance) ? 1 : 0;
    states["recovering"] += is_recovering(instance) ? 1 : 0;
    running += instance.phase == Phase::running ? 1 : 0;
    failures += instance.failures;
  }
  Json counts = Json::object();
  for (const auto& [state, count] : states) {
    counts.append_member(state, count);
  }
  Json row = Json::object({{"name", app.name},
                           {"instances", app.instances},
                           {"global", app.global},
                           {"running", running},
                           {"states", counts},
                           {"failures", failures},
                           {"last_words", last_words(entry, around)},
                           {"cpus", static_cast<double>(app.cpus_milli) / 1000},
                           {"mem", static_cast<double>(app.mem_milli) / 1000},
                           {"disk", static_cast<double>(app.disk_milli) / 1000},
                           {"ports", static_cast<std::uint64_t>(app.ports.size())},
                           {"restart_policy", policy_of(app)},
                           {"misfits", misfits_in_words(entry)},
                           {"waits_for", texts_of({entry.after.begin(), entry.after.end()})},
                           {"image_digest", app.image.digest},
                           {"deployment", entry.deployment},
                           {"version", core::version_number(app)},
                           {"since_at_ms", since_ms(entry, around)},
                           {"configured_at_ms", app.configured_ms},
                           {"changed_at_ms", app.changed_ms},
                           {"removed", entry.removed},
                           {"changing", entry.former.has_value()},
                           {"status", app_status_view(entry, around)},
                           {"last_deployment", last_deployment_view(entry, around)},
                           {"why", to_json(why_of(entry, around))}});
  if (Json protection = protection_of(app); !protection.is_null()) {
    row.set("protection", std::move(protection));
  }
  return with_workload_kind(entry, std::move(row));
}

Json command_of(const core::App& app) {
  if (is_pod(app)) {
    std::string names;
    for (const std::string& container : containers_in(app)) {
      names += (names.empty() ? "pod: " : ", ") + container;
    }
    return Json::object({{"command", names}, {"argv", Json::array()}});
  }
  return Json::object({{"command", app.command}, {"argv", texts_of(app.argv)}});
}

Json instance_row(const Entry& entry, const core::Instance& instance, const Surroundings& around,
                  Instant now) {
  Json ports = Json::array();
  for (const std::uint32_t port : instance.ports) {
    ports.push(port);
  }
  Json healthy;
  if (instance.healthy) {
    healthy = *instance.healthy;
  }
  const bool tries_again = instance.phase == Phase::restarting && instance.until != Instant::max();
  // A task is as old as it is, whoever leads.
  const std::int64_t began_ms = instance.task_id.empty()   ? 0
                                : instance.started_ms != 0 ? instance.started_ms
                                                           : instance.staged_ms;
  const std::int64_t now_ms = around.wall_of(now);
  const bool has_begun = has_begun_before(entry, instance, now_ms);
  const std::int64_t from_ms =
      began_ms == 0 || began_ms > now_ms ? around.wall_of(instance.since) : began_ms;
  Json row =
      Json::object({{"name", name_of(entry, instance)},
                    {"version", core::version_number_of(entry, instance)},
                    {"phase", core::to_string(has_begun ? Phase::running : instance.phase)},
                    {"state", state_in_console(entry, instance)},
                    {"old", is_old(entry, instance)},
                    {"suspension", suspension_state(entry, instance)},
                    {"task_id", instance.task_id},
                    {"agent_id", instance.agent_id},
                    {"agent", instance.agent_name},
                    {"ports", ports},
                    {"healthy", healthy},
                    {"stays", core::Core::ran(entry, instance).keeps == core::Keeps::volumes},
                    {"restarts", instance.restarts},
                    {"failures", instance.failures},
                    {"crashes", instance.crashes.count},
                    {"age_ms", std::max<std::int64_t>(now_ms - from_ms, 0)},
                    {"since_at_ms", from_ms},
                    {"staged_at_ms", instance.staged_ms},
                    {"started_at_ms", instance.started_ms},
                    {"next_try_at_ms", tries_again ? around.wall_of(instance.until) : 0},
                    {"last", instance.last}});
  add_instance_status(entry, instance, &row);
  if (!entry.app.primary_check.empty()) {
    row.set("primary", core::claims_primary(instance) && &instance == core::primary_of(entry));
  }
  Json health;
  if (const Heard* heard = heard_of(entry, instance, around)) {
    health = Json::object(
        {{"healthy", healthy}, {"text", heard->health}, {"at_ms", heard->health_at_ms}});
  }
  const PastRun* failed = around.runs.last_failure(place_in(entry, instance));
  const std::string lines = failed == nullptr ? instance.crashes.last_line : failed->last_lines;
  return row.set("last_line", lines.substr(lines.rfind('\n') + 1))
      .set("recovers", is_recovering(instance))
      .set("health", health)
      .set("why", to_json(why_of(entry, instance, around)));
}

Json runs_view(const Entry& entry, const core::Instance& instance, const Surroundings& around) {
  Json runs = Json::array();
  for (const PastRun& run : around.runs.of(place_in(entry, instance))) {
    runs.push(run_row(run));
  }
  return runs;
}

// null: nobody has counted any, and nothing waits for them.
Json answers_view(const Entry& entry) {
  const core::CanaryAnswers& trial = entry.trial;
  if (trial.next().count + trial.former().count + entry.app.canary_calls == 0) {
    return {};
  }
  const auto side = [](const core::Answers& answers) {
    const Json mean = answers.timed == 0
                          ? Json()
                          : Json(static_cast<double>(answers.micros / answers.timed / 10) / 100);
    return Json::object({{"count", answers.count}, {"failed", answers.failed}, {"mean_ms", mean}});
  };
  return Json::object({{"new", side(trial.next())},
                       {"former", side(trial.former())},
                       {"failed_percent_max", entry.app.canary_failed_percent},
                       {"count_min", entry.app.canary_calls}});
}

// The share of the calls that the next version has; null: it is not tried out.
Json canary_view(const Entry& entry, const Surroundings& around) {
  const auto share = core::Core::canary_share(entry);
  if (!share) {
    return {};
  }
  const auto end = core::Core::canary_end(entry);
  const std::int64_t until = end ? around.wall_of(*end) : 0;
  return Json::object({{"weight", *share},
                       {"step", entry.canary_step + 1},
                       {"of", static_cast<std::uint64_t>(entry.app.canary.size())},
                       {"passed", entry.canary_passed},
                       {"until_ms", until},
                       {"answers", answers_view(entry)}});
}

Json rollout_pair(const Entry& entry, std::uint32_t place, const Surroundings& around) {
  const auto side = [&](const core::Instance& instance) {
    return Json::object(
        {{"task_id", instance.task_id},
         {"agent", instance.agent_name},
         {"state", core::Core::is_good(entry, instance) && !serves_in_rollout(entry, instance)
                       ? "starting"
                       : state_in_console(entry, instance)},
         {"since_at_ms", around.wall_of(instance.since)}});
  };
  Json pair = Json::object({{"place", place}, {"old", Json()}, {"new", Json()}});
  for (const std::uint32_t index : {place, place + core::next_place}) {
    if (const auto it = entry.instances.find(index); it != entry.instances.end()) {
      pair.set(is_old(entry, it->second) ? "old" : "new", side(it->second));
    }
  }
  return pair;
}

Json rollout_view(const Entry& entry, const Surroundings& around) {
  if (!entry.former && entry.deployment.empty()) {
    return {};
  }
  std::uint64_t done = 0;
  std::uint64_t serving = 0;
  for (const auto& [index, instance] : entry.instances) {
    if (entry.places.contains(core::place_of(index)) && serves_in_rollout(entry, instance)) {
      done += is_old(entry, instance) ? 0 : 1;
      ++serving;
    }
  }
  const core::App& app = entry.app;
  const std::uint64_t wanted = entry.places.size();
  return Json::object({{"deployment", entry.deployment},
                       {"held", entry.on_hold},
                       {"canary", canary_view(entry, around)},
                       {"since_at_ms", app.changed_ms},
                       {"from", entry.former ? time_text(entry.former->configured_ms) : ""},
                       {"to", time_text(app.configured_ms)},
                       {"done", done},
                       {"of", wanted},
                       {"serving", serving},
                       {"serving_min", (wanted * app.serving_min_milli + 999) / 1000},
                       {"extra_max", wanted * app.surplus_max_milli / 1000},
                       {"waits_for", texts_of({entry.after.begin(), entry.after.end()})}});
}

Json versions_view(const core::Core& core, const std::string& name, const Surroundings& around) {
  const auto now = core.apps().find(name);
  const std::vector<std::int64_t> times = core::versions_of(core, name);
  // Changes of the number of instances alone start nothing anew: what ran goes on under them.
  std::set<std::uint64_t> ran;
  if (now != core.apps().end()) {
    for (const auto& [index, instance] : now->second.instances) {
      if (instance.phase == Phase::running) {
        ran.insert(core::version_number_of(now->second, instance));
      }
    }
  }
  const bool exists = now != core.apps().end();
  const auto target = exists ? core::rollback_target(core, name) : std::nullopt;
  const core::Versions past = core.past().versions(name);
  std::vector<Json> versions;  // the oldest first
  std::optional<core::App> before;
  for (std::size_t i = times.size(); i-- > 0;) {
    const std::optional<core::App> app = core::app_at(core, name, times[i]);
    if (app) {  // else it was taken down then
      const core::VersionMark* mark =
          exists ? core::mark_of(now->second.status, app->configured_ms) : nullptr;
      const Json fared = around.fares.tell(
          name, times[i], i == 0 ? 0 : times[i - 1],
          ran.contains(core::version_number(*app)) || (mark != nullptr && mark->is_stable));
      if (fared["ran"].as_bool()) {
        ran.insert(core::version_number(*app));
      }
      versions.push_back(Json::object(
          {{"version", time_text(times[i])},
           {"number", core::version_number(*app)},
           {"at_ms", times[i]},
           {"by", app->changed_by},
           {"kind", app->configured_ms == times[i] ? "config" : "scale"},
           {"runs", now != core.apps().end() && now->second.app.changed_ms == times[i]},
           {"first", !before},
           {"fared", fared},
           {"rollback_target", target && target->changed_ms == times[i]},
           {"changes", before ? changes_between(*before, *app) : Json::array()}}));
      if (exists) {
        versions.back().set("rollback_instances",
                            instances_after_rollback(past, now->second.app, *app));
      }
      add_version_mark(mark, &versions.back());
    }
    before = app;
  }
  Json list = Json::array();
  std::for_each(versions.rbegin(), versions.rend(), [&list](Json& one) { list.push(one); });
  return list;
}

}  // namespace synod::services
