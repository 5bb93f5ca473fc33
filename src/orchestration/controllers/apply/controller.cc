#include "orchestration/controllers/apply/controller.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "orchestration/controllers/apply/shares.h"
#include "orchestration/controllers/apply/steps.h"
#include "orchestration/operations/local_call.h"
#include "orchestration/services/core/names.h"

namespace synod::applies {
namespace {

using Json = json::Value;

// For `synod wait`, and for requests that are repeated.
constexpr Duration kept_for = Duration::seconds(3600);
constexpr std::size_t ended_kept_max = 200;
constexpr std::string_view steps_suffix = ".steps";

std::string znode_of(const std::string& id) { return "@" + id; }
std::string steps_znode_of(const std::string& id) {
  return znode_of(id) + std::string(steps_suffix);
}
operations::Write write_of(const Record& record) {
  return {znode_of(record.apply.id), encode(record)};
}

std::string rejection_in_words(const Json& body) {
  std::string text = fmt::format("rejected: {}", body["message"].as_string());
  for (const Json& detail : body["details"].items()) {
    for (const Json& error : detail["errors"].items()) {
      text += fmt::format("; {} {}", detail["path"].as_string(), error.as_string());
    }
  }
  return text;
}

// Routes are pruned twice, and the later report counts. Allow lists that existed only in between
// are not reported.
void note_pruned(Record& record, const Json& report) {
  const bool is_route = report["kind"].as_string() == "route";
  const auto is_same = [&report](const Json& one) {
    return one["id"] == report["id"] && one["kind"] == report["kind"];
  };
  if (is_route && std::ranges::any_of(record.pruned.items(), is_same)) {
    Json::Array others = record.pruned.items();
    std::erase_if(others, is_same);
    record.pruned = std::move(others);
  }
  if (!is_route || report["in_use"].as_bool() ||
      (record.apply.prune &&
       record.apply.prune->routes.contains(std::string(report["id"].as_string())))) {
    record.pruned.push(report);
  }
}

std::string common_path(const std::vector<std::string>& paths) {
  std::string common = paths.empty() ? "" : paths.front();
  for (const std::string& path : paths) {
    while (!common.empty() && !(path + "/").starts_with(common + "/")) {
      common = services::core::group_of(common);
    }
  }
  return common.empty() ? "/" : common;
}

}  // namespace

ApplyController::ApplyController(const operations::Host& host, const services::core::Core& core,
                                 http::Handler routes)
    : lane_(host.lane), core_(core), routes_(std::move(routes)), runner_(host, "applies", *this) {}

void ApplyController::lead(operations::Store& store, const std::map<std::string, Bytes>& znodes) {
  std::vector<std::string> ids;
  for (const auto& [name, text] : znodes) {
    if (name.ends_with(steps_suffix)) {
      if (!znodes.contains(name.substr(0, name.size() - steps_suffix.size()))) {
        store.put({name, std::nullopt}, [](const synod::Status&) {});  // it was never accepted
      }
      continue;
    }
    const std::string id = name.substr(1);
    const auto steps = znodes.find(steps_znode_of(id));
    auto record = decode(text, steps == znodes.end() ? ByteView() : ByteView(steps->second));
    if (!record) {
      lane_.log().error("services", "{} cannot be read and is ignored: {}", id,
                        record.error().message);
      continue;
    }
    if (steps != znodes.end()) {
      steps_znodes_.insert(id);
    }
    if (record->apply.status.state != State::running) {
      ended_.emplace(record->ended_ms, id);
    }
    all_[id] = {.record = *std::move(record), .changed_at = lane_.now()};
    ids.push_back(id);
  }
  runner_.lead(store, ids);
}

// Writes become durable in order, so no leader finds the later apply beside outdated steps.
void ApplyController::begin(Record record, const access::Pass& pass, std::function<void()> stored) {
  const std::string id = record.apply.id;
  if (!all_.contains(id)) {
    for (auto& [other, entry] : all_) {
      record.number = std::max(record.number, entry.record.number + 1);
      if (supersede(entry.record.apply, record.apply, [&pass](const std::string& path) {
            return pass.may(access::Right::change, path);
          })) {
        runner_.store(other, write_of(entry.record));
      }
    }
    if (record.has_steps_apart) {
      steps_znodes_.insert(id);
      runner_.store(id, {steps_znode_of(id), encode_steps(record)});
    }
    all_[id] = {.record = std::move(record), .changed_at = lane_.now()};
  }
  runner_.store(id, write_of(all_.at(id).record), std::move(stored));
}

void ApplyController::cancel(const std::string& id, const std::string& author,
                             std::function<void()> stored) {
  Entry& entry = all_.at(id);
  if (Status status = entry.record.apply.status; status.state == State::running) {
    status.state = State::cancelled;
    status.message = "cancelled by " + author;
    set_status(entry, std::move(status));
  }
  runner_.store(id, write_of(entry.record), std::move(stored));
}

void ApplyController::on_change(Kind kind, const std::set<std::string>& paths) {
  for (auto& [id, entry] : all_) {
    if (!is_submitting_ && supersede(entry.record.apply, kind, paths)) {
      runner_.store(id, write_of(entry.record));
    }
  }
}

void ApplyController::on_change(const services::core::Deploy& change,
                                const services::core::Effects& effects) {
  const auto is_rejection = [&change](const services::core::Effect& effect) {
    const auto* reply = std::get_if<services::core::Reply>(&effect);
    return reply != nullptr && reply->request == change.request && !reply->error.empty();
  };
  // A step of many apps reaches the core some turns after its submission.
  const auto is_its_step = [&change](const auto& one) {
    const Record& record = one.second.record;
    return action_of(record.apply) == Action::submit &&
           deployment_of(record, record.apply.status.current) == change.id;
  };
  if (change.passing || std::ranges::any_of(effects, is_rejection) ||
      std::ranges::any_of(all_, is_its_step)) {
    return;
  }
  std::set<std::string> paths;
  for (const services::core::App& app : change.apps) {
    paths.insert("/" + app.name);
  }
  for (const std::string& name : change.removed) {
    paths.insert("/" + name);
  }
  on_change(Kind::app, paths);
}

void ApplyController::set_status(Entry& entry, Status status) {
  Record& record = entry.record;
  record.apply.status = std::move(status);
  entry.changed_at = lane_.now();
  if (record.apply.status.state == State::running) {
    return;
  }
  for (Step& step : record.apply.steps) {
    step.definition = std::string();
  }
  entry.rollouts.clear();
  record.has_steps_apart = false;
  record.ended_ms = lane_.wall().millis;
  ended_.emplace(record.ended_ms, record.apply.id);
  for (const std::string& id : drop_results(all_, ended_, ended_kept_max)) {
    runner_.wake(id);
  }
}

void ApplyController::observe(const std::string& id, ports::Scope& scope,
                              const std::function<void(synod::Status)>& done) {
  const auto found = all_.find(id);
  if (found == all_.end() || found->second.record.apply.status.state != State::running) {
    return done({});
  }
  Entry& entry = found->second;
  const Apply& apply = entry.record.apply;
  entry.rollouts.clear();
  for (const std::size_t step : watched_steps(apply.status)) {
    // It never pauses, so it is the last.
    if (apply.steps[step].kind == Kind::ensemble && !entry.degraded_ensembles.contains(step)) {
      entry.call = operations::call_locally(
          routes_, ensemble_query_of(entry.record, step),
          scope.wrap([&entry, step, done](const http::Response& response) {
            entry.rollouts[step] = rollout_of_ensemble(entry.record.apply.steps[step], response);
            done({});
          }));
      return;
    }
    entry.rollouts[step] = apply.steps[step].kind != Kind::app
                               ? Rollout{Rollout::Phase::succeeded}
                               : rollout_of_apps(core_, entry.record, step);
  }
  done({});
}

// Its result is why the request was rejected, or empty.
operations::Action ApplyController::call(Entry& entry, std::string name, http::Request request) {
  return {std::move(name), [this, &entry, request = std::move(request)](
                               ports::Scope& scope, const operations::Action::Done& done) {
            is_submitting_ = true;
            entry.call = operations::call_locally(
                routes_, request,
                scope.wrap([&entry, done, path = request.path](const http::Response& response) {
                  const Json body = json::parse(response.body).value_or({});
                  entry.postponed = response.status == 503 ? body["message"].as_string() : "";
                  if (response.status == 503) {
                    return done(
                        Error{ErrorCode::unreachable, std::string(body["message"].as_string())});
                  }
                  if (response.status / 100 != 2) {
                    entry.record.rejection =
                        Json::object({{"status", response.status}, {"body", body}});
                    return done(rejection_in_words(body));
                  }
                  for (const auto& [field, value] : response.headers) {
                    if (field == "Warning") {
                      entry.warnings[entry.record.apply.status.current].push_back(value);
                    }
                  }
                  if (entry.record.apply.steps.size() > 1 && is_only_degraded(body)) {
                    entry.degraded_ensembles.insert(entry.record.apply.status.current);
                  }
                  for (Json one : body["pruned"].items()) {
                    note_pruned(entry.record, one.set("kind", path.ends_with("jobs")     ? "job"
                                                              : path.ends_with("routes") ? "route"
                                                                                         : "app"));
                  }
                  done(Bytes());
                }));
            is_submitting_ = false;
          }};
}

std::optional<std::string> ApplyController::answer_of(Entry& entry,
                                                      const operations::Outcomes& outcomes,
                                                      std::vector<operations::Action>* actions) {
  const auto ask = [&](const std::string& name, http::Request request) {
    actions->push_back(call(entry, name, std::move(request)));
    const auto outcome = outcomes.find(name);
    return outcome == outcomes.end() ? std::nullopt : outcome->second.result;
  };
  const Record& record = entry.record;
  const std::size_t step = record.apply.status.current;
  switch (action_of(record.apply)) {
    case Action::none: return std::nullopt;
    case Action::submit:
      for (const std::size_t route : steps_to_restrict(record.apply)) {
        if (auto answer = ask(fmt::format("restrict {}", route), restriction_of(record, route));
            answer != "") {
          return answer;
        }
      }
      return ask(fmt::format("submit {}", step), submission_of(record, step));
    case Action::prune: break;
  }
  // A route keeps its backends in use, but its allow lists must outlast the apps.
  for (const auto& [name, kind] : {std::pair("prune routes", Kind::route),
                                   {"prune jobs", Kind::job},
                                   {"prune apps", Kind::app},
                                   {"prune allow lists", Kind::route}}) {
    if (auto answer = ask(name, pruning_of(core_, record, kind)); answer != "") {
      return answer;
    }
  }
  return "";
}

operations::Decision ApplyController::expire(const Entry& entry) {
  const std::string id = entry.record.apply.id;
  if (steps_znodes_.erase(id) != 0) {
    return {.store = operations::Write{steps_znode_of(id), std::nullopt}};
  }
  const std::pair key(entry.record.ended_ms, id);
  const Duration left = kept_for - Duration::millis(lane_.wall().millis - key.first);
  if (left > Duration() && ended_.contains(key)) {
    return {.again = left};
  }
  ended_.erase(key);
  all_.erase(id);
  return {.store = operations::Write{znode_of(id), std::nullopt}};
}

operations::Decision ApplyController::decide(const std::string& id,
                                             const operations::Progress& progress) {
  const auto found = all_.find(id);
  if (found == all_.end()) {
    return {.has_ended = true};
  }
  Entry& entry = found->second;
  const Apply& apply = entry.record.apply;
  if (apply.status.state != State::running) {
    return expire(entry);
  }
  std::vector<operations::Action> actions;
  Status next = applies::decide(
      apply,
      {entry.rollouts, answer_of(entry, progress.outcomes, &actions),
       apply.status.is_held && would_change_nothing(core_, entry.record, apply.status.current)});
  entry.is_hold_confirmed = next.is_held && next.current == apply.status.current;
  if (next != apply.status) {
    set_status(entry, std::move(next));
    return {.store = write_of(entry.record)};
  }
  return {.actions = std::move(actions),
          .again = std::clamp((lane_.now() - entry.changed_at) / 50, Duration::millis(20),
                              Duration::millis(500))};
}

std::vector<operations::Summary> ApplyController::summaries() const {
  using Summary = operations::Summary;
  std::vector<Summary> summaries;
  for (const auto& [id, entry] : all_) {
    const Apply& apply = entry.record.apply;
    const Status& status = apply.status;
    const std::vector<std::string> paths = paths_of(apply);
    // The status of a single object says it all, and a later apply answers for a superseded one.
    if (paths.size() < 2 || (status.state != State::running && status.state != State::failed)) {
      continue;
    }
    const bool runs = status.state == State::running;
    summaries.push_back(
        {.id = id,
         .kind = "apply",
         .target =
             fmt::format("{} and {} more ({})", paths.front().substr(1), paths.size() - 1, id),
         .path = common_path(paths),
         .author = entry.record.author,
         .step = fmt::format("{} of {} done",
                             status.current - status.paused.size() - status.unready.size(),
                             apply.steps.size()),
         .waits_for = waits_for(entry),
         .state = runs ? Summary::State::running : Summary::State::failed,
         .failure = runs ? "" : status.message});
  }
  return summaries;
}

std::string waits_for(const ApplyController::Entry& entry) {
  const Apply& apply = entry.record.apply;
  const Status& status = apply.status;
  const std::set<std::size_t> steps = status.is_held ? awaited_steps(apply.steps, status)
                                      : status.current < apply.steps.size()
                                          ? std::set{status.current}
                                          : watched_steps(status);
  const auto rollout = steps.empty() ? entry.rollouts.end() : entry.rollouts.find(*steps.rbegin());
  return rollout == entry.rollouts.end() || !entry.postponed.empty() ? entry.postponed
                                                                     : rollout->second.message;
}

}  // namespace synod::applies
