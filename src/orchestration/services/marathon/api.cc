#include "orchestration/services/marathon/api.h"

#include <algorithm>

#include "orchestration/services/apply/yaml_form.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/explain/change_words.h"
#include "orchestration/services/explain/idempotency.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/author.h"
#include "orchestration/services/marathon/network_names.h"
#include "orchestration/services/records/record_json.h"
#include "orchestration/services/records/record_store.h"
#include "orchestration/services/spec/app_secrets.h"
#include "orchestration/services/spec/time_text.h"
#include "orchestration/services/spec/walls.h"
#include "platform/base/input_limits.h"
#include "platform/http/long_answer.h"
#include "platform/ports/entropy.h"

namespace synod::services {
namespace {

using Json = json::Value;

void convert_form(const http::Request& request, http::Responder responder) {
  http::Response refused;
  const auto body = body_of(request, &refused);
  if (!body) {
    responder.respond(std::move(refused));
    return;
  }
  const auto other = in_other_form(*body);
  responder.respond(other ? answer(200, *other) : refusal(422, other.error().message));
}

Status read_overrides(const http::Request& request, core::Overrides* overrides) {
  overrides->ignores_conditions = flag(request, "ignoreConditions");
  if (const std::string text = query_of(request, "gracePeriodSeconds"); !text.empty()) {
    const std::int64_t seconds = json::parse(text).value_or({}).as_int(-1);
    if (seconds < 0 || seconds > INT32_MAX) {
      return Error{ErrorCode::invalid_argument, "gracePeriodSeconds must be a number of seconds"};
    }
    overrides->kill_grace = Duration::seconds(seconds);
  }
  return {};
}

// What the app's texts take, about.
std::size_t text_size_of(const core::App& app) {
  const auto of = [](const std::map<std::string, std::string>& texts) {
    std::size_t size = 0;
    for (const auto& [name, value] : texts) {
      size += name.size() + value.size() + 8;
    }
    return size;
  };
  std::size_t size = app.name.size() + app.command.size() + app.container.size() + of(app.env) +
                     app.pod.size() + app.secrets.size() + of(app.labels) + app.fetch.size() +
                     app.health_checks.size() + app.primary_check.size() + app.readiness.size() +
                     app.user.size() + app.plain_container.size() + app.named_network.size() +
                     app.setup.size();
  for (const auto* words : {&app.argv, &app.dependencies, &app.accepted_roles}) {
    for (const std::string& word : *words) {
      size += word.size() + 4;
    }
  }
  for (const core::Constraint& constraint : app.constraints) {
    size += constraint.field.size() + constraint.value.size() + 20;
  }
  for (const core::Port& port : app.ports) {
    size += port.name.size() + of(port.labels) + 150;
  }
  return size;
}

// So small that it needs no measuring, however its texts are written.
bool is_small(const core::App& app) { return text_size_of(app) < record_size_bytes_max / 20; }

// As Kubernetes sends them (RFC 7234, section 5.5): some clients of Marathon reject an app with a
// field that they do not know.
void add_warning_fields(const std::vector<std::string>& warnings, http::Response* response) {
  constexpr std::size_t text_size_max = 350;  // all fit into the 4 KiB that nginx takes by default
  for (const std::string& warning : warnings) {
    std::string text = warning.substr(0, text_size_max);
    for (char& c : text) {
      c = c == '"' ? '\'' : c < ' ' || c > '~' || c == '\\' ? '?' : c;
    }
    response->headers.add("Warning", "299 synod \"" + text + "\"");
  }
}

http::Action names_wipe(const http::Request& request) {
  return {.subject = flag(request, "wipe") ? "wipe" : ""};
}

http::Action unless_dry_run(const http::Request& request) {
  return {.changes = !flag(request, "dry_run")};
}

Json last_failure_of(const core::Core::Entry& entry, const core::Instance& instance,
                     const core::Update& update) {
  return Json::object({{"appId", "/" + entry.app.name},
                       {"host", instance.host},
                       {"message", update.message},
                       {"state", to_string(update.state)},
                       {"taskId", update.task_id},
                       {"slaveId", instance.agent_id},
                       {"timestamp", time_text(update.at_ms)},
                       {"version", task_view(entry, instance)["version"]}});
}

http::Response repeated_answer(const http::Request& request, const Repeated& first,
                               const core::Core::Entry* entry) {
  const bool has_created = request.method == "POST" && entry != nullptr;
  http::Response response =
      has_created && request.path == "/v2/apps"
          ? answer(201, app_view(*entry, {.tasks = true}, {}, 0))
          : answer(200, Json::object({{"version", time_text(first.deployment->started_ms)},
                                      {"deploymentId", first.deployment->id}}));
  response.headers.set("Marathon-Deployment-Id", first.deployment->id);
  return response;
}

// Of a reply with an error.
http::Response rejection_by_core(const core::Reply& reply) {
  if (reply.locked.empty()) {
    return refusal(Faults{{"/", reply.error}});
  }
  Json deployments = Json::array();
  for (const std::string& id : reply.locked) {
    deployments.push(Json::object({{"id", id}}));
  }
  return answer(
      409, Json::object({{"message", reply.error +
                                         " Override with the option '?force=true'. View details at "
                                         "'/v2/deployments/<DEPLOYMENT_ID>'."},
                         {"deployments", deployments}}));
}

}  // namespace

Api::Api(ports::Lane& lane, ports::Network& network, const ports::Tls& tls, const core::Core& core,
         std::function<LeaderStatus()> leader_status,
         std::function<void(const core::Event&)> submit, std::function<void()> resign)
    : lane_(lane),
      core_(core),
      leader_status_(std::move(leader_status)),
      submit_(std::move(submit)),
      resign_(std::move(resign)),
      forward_(lane, network, tls),
      events_(lane),
      rooms_(lane, network, tls),
      app_rows_(core),
      turns_(lane) {}

http::Handler Api::leader_only(Work work, Elsewhere elsewhere) {
  return [this, work, elsewhere](const http::Request& request, http::Responder responder) {
    const LeaderStatus leader_status = leader_status_();
    if (leader_status.leads) {
      const Repeated first = find_repeated(core_, request);
      first.deployment != nullptr&& request.pass.may(access::Right::change, "/" + first.app)
          ? refuse(std::move(responder), repeated_answer(request, first, find(first.app)))
          : (this->*work)(request, std::move(responder));
    } else if (leader_status.leader.empty() || Forward::was_forwarded(request)) {
      responder.respond(refusal(503, "no app scheduler is the leader at the moment" +
                                         (trouble_.empty() ? "" : ": " + trouble_)));
    } else if (elsewhere == Elsewhere::forward) {
      forward_.send(leader_status.leader, request, std::move(responder));
    } else if (elsewhere == Elsewhere::redirect_if_alive) {
      forward_.point_to(leader_status.leader, request, std::move(responder));
    } else {
      responder.respond(operations::refer_to_leader(leader_status, request));
    }
  };
}

http::Handler Api::own_apps_only(Work work) {
  return [this, handler = leader_only(work, Elsewhere::forward)](const http::Request& request,
                                                                 http::Responder responder) {
    const Asked asked = asked_of(request);
    const bool of_app = asked.what.empty() || asked.what == "restart";
    const bool is_seen = request.pass.may(access::Right::see, place_of(core_, asked.name));
    if (const std::string why = of_app && is_seen ? carried_run_(asked.name) : ""; !why.empty()) {
      responder.respond(refusal(409, why));
      return;
    }
    handler(request, std::move(responder));
  };
}

void Api::serve(http::Router& router,
                std::function<std::string(const std::string& app)> carried_run) {
  using access::Right;
  using access::Where;
  carried_run_ = std::move(carried_run);
  const auto on = [&](const char* method, const char* pattern, access::Need need, Work work) {
    router.add(method, pattern, need, leader_only(work, Elsewhere::forward));
  };
  const access::Need sees(Right::see, Where::behind);
  const access::Need changes(Right::change, Where::behind);
  on("GET", "/v2/apps", sees, &Api::list_apps);
  on("POST", "/v2/apps", changes, &Api::create_app);
  on("PUT", "/v2/apps", changes, &Api::change_apps);
  on("PATCH", "/v2/apps", changes, &Api::change_apps);
  constexpr char app[] = "/v2/apps/{id...}";
  on("GET", app, sees, &Api::get_app);
  router.add("PUT", app, changes, own_apps_only(&Api::change_app));
  router.add("PATCH", app, changes, own_apps_only(&Api::change_app));
  router.add("DELETE", app, changes, own_apps_only(&Api::delete_app));
  router.add("POST", app, changes, own_apps_only(&Api::post_to_app));
  on("GET", "/v2/pods", sees, &Api::list_pods);
  on("POST", "/v2/pods", changes, &Api::put_pod);
  constexpr char pod[] = "/v2/pods/{id...}";
  on("GET", pod, sees, &Api::get_pod);
  on("PUT", pod, changes, &Api::put_pod);
  on("DELETE", pod, changes, &Api::delete_pod);
  on("GET", "/v2/tasks", sees, &Api::list_tasks);
  on("POST", "/v2/tasks/delete", changes, &Api::end_tasks);
  router.describe("DELETE", app, names_wipe);
  router.describe("POST", "/v2/tasks/delete", names_wipe);
  on("GET", "/v2/groups/{id...}", sees, &Api::get_group);
  on("POST", "/v2/groups/{id...}", changes, &Api::create_group);
  on("PUT", "/v2/groups/{id...}", changes, &Api::change_group);
  on("DELETE", "/v2/groups/{id...}", changes, &Api::delete_group);
  on("POST", "/synod/v1/leave", {Right::change, Where::root}, &Api::leave);
  on("GET", "/synod/v1/volumes", {Right::read, Where::behind}, &Api::list_volumes);
  on("PUT", "/synod/v1/volumes/{id...}", {Right::change, Where::app}, &Api::place_volumes);
  on("POST", "/synod/v1/volumes/{id...}", {Right::read, Where::app}, &Api::check_volumes);
  router.describe("POST", "/synod/v1/volumes/{id...}", http::read_only);
  on("POST", "/synod/v1/plan", {Right::read, Where::behind}, &Api::plan_if_read);
  on("POST", "/synod/v1/plan/apps", {Right::read, Where::behind}, &Api::plan_if_read);
  router.describe("POST", "/synod/v1/plan/apps", http::read_only);
  router.add("POST", "/synod/v1/plan/convert", {Right::read, Where::behind}, convert_form);
  router.describe("POST", "/synod/v1/plan/convert", http::read_only);
  on("PUT", "/synod/v1/apply/apps", changes, &Api::change_apps);
  on("POST", "/synod/v1/prune/apps", {Right::read, Where::behind}, &Api::prune);
  router.describe("POST", "/synod/v1/prune/apps", unless_dry_run);
  on("GET", "/synod/v1/deployments", sees, &Api::deployment_status);
  on("GET", "/synod/v1/deployments/{id}", sees, &Api::deployment_status);
  on("GET", "/synod/v1/health", sees, &Api::app_health);
  const auto tell = [&](const char* pattern, access::Need need, Work work) {
    router.add("GET", pattern, need, leader_only(work, Elsewhere::redirect));
  };
  tell("/synod/v1/services", sees, &Api::services);
  // For masters, who tell their callers of it what these may see.
  tell("/synod/v1/changes", {Right::read, Where::root}, &Api::changes);
  tell("/synod/v1/history", sees, &Api::history);
  tell("/synod/v1/quotas", sees, &Api::quotas);
  serve_cluster(router);
}

// --- changes

const Api::Entry* Api::find(const std::string& name) const {
  const auto it = core_.apps().find(name);
  return it == core_.apps().end() || !core::is_shown(it->second) ? nullptr : &it->second;
}

const Api::Entry* Api::find(const http::Request& request, const std::string& name) const {
  const Entry* entry = find(name);
  return entry != nullptr && request.pass.may(access::Right::see, "/" + name) ? entry : nullptr;
}

void Api::on_store(const std::string& trouble) {
  trouble_ = around_.store_trouble = trouble;
  if (trouble.empty()) {
    return;
  }
  const http::Response later = refusal(503, "Not stored yet, retrying: " + trouble);
  for (auto& request : std::exchange(waiting_, {})) {
    request.second.responder.respond(later);
  }
  for (auto& request : std::exchange(refused_, {})) {
    request.second.responder.respond(later);
  }
}

// While nothing can be stored nothing more is taken on: it would be forgotten with this process.
bool Api::turn_away(http::Responder& responder) const {
  if (!trouble_.empty()) {
    responder.respond(refusal(503, "Nothing can be stored at the moment: " + trouble_));
  }
  return !trouble_.empty();
}

std::optional<http::Response> Api::why_not(const access::Pass& pass, const core::App& app) const {
  if (app.instances > limits::app_instances.value) {
    const std::string why = "/" + app.name + ": " + limits::past(limits::app_instances);
    return refusal(Faults{{"/instances", why}});
  }
  const Entry* there = find(app.name);
  // What it has already stays: an app can be stopped though its secret went.
  const bool names_others = there == nullptr || there->app.secrets != app.secrets;
  if (const std::string why =
          names_others && why_no_secrets_ ? why_no_secrets_(app, "/" + app.name) : "";
      !why.empty()) {
    return refusal(Faults{{"/", why}});
  }
  const bool replaces = there != nullptr && !core::runs_the_same(app, there->app);
  if (!is_small(app) || (there != nullptr && !is_small(there->app))) {
    if (const auto wrong = wrong_with_size(app, replaces ? &there->app : nullptr)) {
      return refusal(413, *wrong);
    }
  }
  // Whoever stops or shrinks what was accepted once is not held up.
  const bool asks_for_more = there == nullptr || app.instances > there->app.instances || replaces;
  const auto walls = asks_for_more ? pass.walls_at("/" + app.name) : std::nullopt;
  if (const auto why = walls ? why_beyond(*walls, app) : std::nullopt) {
    return refusal(422, *why);
  }
  const std::string full = admit_ ? admit_(pass, app) : "";
  return full.empty() ? std::nullopt : std::optional(refusal(422, full));
}

std::optional<http::Response> Api::host_conflict(const access::Pass& pass,
                                                 const core::Deploy& change) const {
  if (const auto why = second_network_name(core_, change)) {
    return refusal(422, *why);
  }
  const auto found = exposure_ == nullptr ? std::nullopt : exposure_->conflict(pass, change);
  if (!found) {
    return std::nullopt;
  }
  return answer(409, Json::object({{"message", found->why}, {"host", found->host}}));
}

std::vector<std::string> Api::warnings_of(const core::App& app) const {
  std::vector<std::string> warnings = unused_secret_warnings(app);
  std::ranges::move(core::volume_warnings(core_, app), std::back_inserter(warnings));
  if (!app.global && app.instances != 0 && app.min_available >= app.instances &&
      (app.min_available > app.instances || app.keeps == core::Keeps::volumes)) {
    warnings.emplace_back(
        "its minAvailable lets no instance stop, which can block drains and backups");
  }
  if (exposure_ != nullptr) {
    std::ranges::move(exposure_->warnings(app), std::back_inserter(warnings));
  }
  return warnings;
}

void Api::in_turns(std::size_t count, UniqueFunction<void(std::size_t)> each,
                   UniqueFunction<void()> then) {
  constexpr std::size_t few = 20;
  if (count <= few) {
    for (std::size_t i = 0; i < count; ++i) {
      each(i);
    }
    then();
    return;
  }
  ++reading_;
  turns_.run([this, count, each = std::move(each), then = std::move(then),
              next = std::size_t{0}]() mutable {
    lane_.working_on("a change of many apps that is read");
    if (next < count) {
      each(next++);
      return true;
    }
    --reading_;
    then();
    return false;
  });
}

std::uint64_t Api::keep(http::Responder responder, Success success) {
  waiting_[++requests_] = Waiting{std::move(responder), std::move(success)};
  return requests_;
}

void Api::refuse(http::Responder responder, http::Response refused) {
  if (!trouble_.empty()) {
    refused = refusal(503, "Nothing can be stored at the moment: " + trouble_);
  }
  refused_.emplace(requests_, Waiting{std::move(responder), [refused] { return refused; }});
  refuse_waiting();
}

void Api::refuse_waiting() {
  while (!refused_.empty() &&
         (waiting_.empty() || waiting_.begin()->first > refused_.begin()->first)) {
    Waiting next = std::move(refused_.extract(refused_.begin()).mapped());
    next.responder.respond(next.success());
  }
}

void Api::deploy(const http::Request& request, http::Responder responder, core::Deploy change,
                 Success success, bool force_otherwise, int status) {
  change.force = flag(request, "force", force_otherwise);
  if (const Status read = read_overrides(request, &change.overrides); !read) {
    return responder.respond(refusal(422, read.error().message));
  }
  if (auto no = forbidden(request.pass, core_, change)) {
    return responder.respond(std::move(*no));
  }
  if (const auto full = admit_groups_ ? admit_groups_(request.pass, change.groups) : "";
      !full.empty()) {
    return responder.respond(refusal(422, full));
  }
  struct Wanted {
    core::Deploy change;
    http::Responder responder;
    Success success;
    access::Pass pass;
    std::optional<http::Response> refused = {};
  };
  change.by = author_of(request);
  change.id = id_of_request(request);
  const auto asked = std::make_shared<Wanted>(
      Wanted{std::move(change), std::move(responder), std::move(success), request.pass});
  const std::size_t count = asked->change.apps.size();
  in_turns(
      count,
      [this, asked](std::size_t index) {
        if (!asked->refused) {
          asked->refused = why_not(asked->pass, asked->change.apps[index]);
        }
      },
      [this, asked, status] {
        if (asked->refused) {
          asked->responder.respond(std::move(*asked->refused));
        } else if (auto conflict = host_conflict(asked->pass, asked->change)) {
          refuse(std::move(asked->responder), std::move(*conflict));
        } else if (!turn_away(asked->responder)) {
          submit_change(std::move(asked->change), std::move(asked->responder),
                        std::move(asked->success), status);
        }
      });
}

void Api::submit_change(core::Deploy change, http::Responder responder, Success success,
                        int status) {
  change.now = lane_.now();
  change.id = change.id.empty() ? to_string(lane_.entropy().uuid()) : change.id;
  change.at_ms = std::max(lane_.wall().millis, core_.next_version_ms());
  const std::string id = change.id;
  const std::string version = time_text(change.at_ms);
  std::vector<std::string> warnings;
  constexpr std::size_t warnings_max = 8;  // `plan` and `explain` have all
  for (std::size_t i = 0; i < change.apps.size() && warnings.size() < warnings_max; ++i) {
    for (const std::string& text : warnings_of(change.apps[i])) {
      warnings.push_back("/" + change.apps[i].name + ": " + text);
    }
  }
  warnings.resize(std::min(warnings.size(), warnings_max));
  change.request =
      keep(std::move(responder), [id, version, status, warnings, success = std::move(success)] {
        http::Response response =
            success ? success()
                    : answer(status, Json::object({{"version", version}, {"deploymentId", id}}));
        add_warning_fields(warnings, &response);
        response.headers.set("Marathon-Deployment-Id", id);
        return response;
      });
  submit_(core::Event(std::move(change)));
}

void Api::on_reply(const core::Reply& reply) {
  const auto it = waiting_.find(reply.request);
  if (it == waiting_.end()) {
    return;
  }
  Waiting waiting = std::move(it->second);
  waiting_.erase(it);
  refuse_waiting();
  waiting.responder.respond(reply.error.empty() ? waiting.success() : rejection_by_core(reply));
}

// --- what happens

void Api::hear(const core::Event& event) {
  if (std::holds_alternative<core::Lead>(event)) {
    around_.fares.begin(lane_.wall().millis);
    restore_failure_notes();
  }
  const auto* update = std::get_if<core::Update>(&event);
  if (update == nullptr) {
    return;
  }
  events_.tell_update(core_, *update);
  const auto [entry, instance] = core_.look_up(update->task_id);
  if (entry == nullptr) {
    return;
  }
  app_rows_.changed(entry->app.name);
  const bool failed = resources::is_terminal(update->state) &&
                      update->state != core::TaskState::finished &&
                      update->state != core::TaskState::killed;
  Heard& heard = around_.heard[{entry->app.name, instance->index}];
  if (heard.task_id != update->task_id) {
    heard = Heard();
    heard.task_id = update->task_id;
  }
  // Without a uuid, reconciliation speaks and not a check.
  if (!update->probe.empty() || (update->healthy && !update->uuid.empty())) {
    heard.health =
        update->message.empty() || update->uuid.empty() ? update->probe : update->message;
    heard.health_at_ms = update->at_ms;
  }
  const std::int64_t version_ms = core::Core::ran(*entry, *instance).changed_ms;
  if (update->state == core::TaskState::running) {
    around_.fares.ran(entry->app.name, version_ms);
  }
  if (resources::is_terminal(update->state)) {
    const bool asked =
        instance->phase == core::Phase::stopping || instance->phase == core::Phase::leaving;
    if (failed && !asked) {
      around_.fares.failed(entry->app.name, version_ms);
    }
    around_.runs.add({entry->app.name, core::place_of(instance->index)}, instance->restarts,
                     {0, update->task_id, instance->agent_id, instance->agent_name,
                      core::version_number_of(*entry, *instance), instance->started_ms,
                      update->at_ms, failed && !asked, update->message, update->last_lines});
  }
  if (failed) {
    failures_[entry->app.name] = last_failure_of(*entry, *instance, *update);
  }
}

void Api::see(const core::Effect& effect) {
  see_for_rows(effect);
  if (const auto* reply = std::get_if<core::Reply>(&effect)) {
    on_reply(*reply);
  } else if (const auto* note = std::get_if<core::Note>(&effect)) {
    on_note(*note);
  } else if (const auto* progress = std::get_if<core::Progress>(&effect)) {
    events_.tell_progress(*progress);
  } else if (const auto* erase = std::get_if<core::Erase>(&effect)) {
    failures_.erase(erase->name);
    noted_changes_.erase(erase->name);
    const auto first = around_.heard.lower_bound({erase->name, 0});
    auto last = first;
    while (last != around_.heard.end() && last->first.first == erase->name) {
      ++last;
    }
    around_.heard.erase(first, last);
    around_.runs.forget(erase->name);
    around_.fares.forget(erase->name);
    events_.tell_end(erase->name);
  }
}

void Api::on_note(const core::Note& note) {
  events_.tell_note(core_, note);
  if (note.kind == core::reconciled_note) {
    if (const core::Instance* instance = core_.look_up(note.task_id).second) {
      core::Note running = note;
      running.kind = "running";
      notes_.reconstruct(running,
                         instance->started_ms != 0 ? instance->started_ms : lane_.wall().millis);
    }
    return;
  }
  const auto app = core_.apps().find(note.app);
  core::Note told = note;
  if (note.kind == "wanted" && app != core_.apps().end() &&
      std::exchange(noted_changes_[note.app], app->second.app.changed_ms) !=
          app->second.app.changed_ms) {
    const core::App& wanted = app->second.app;
    if (wanted.version == 1 && wanted.changed_ms == wanted.configured_ms) {
      notes_.forget(note.app);  // a new app of an old name
    }
    told.text += change_said(core_, note.app);
  }
  notes_.add(told, lane_.wall().millis);
  if (note.kind == "ended" && note.app.starts_with(core::run_prefix) && app != core_.apps().end()) {
    notes_.add_about("job", place_of(app->second), note.kind, note.text, lane_.wall().millis);
  }
  notes_.forget_unless(core_.apps().size(),
                       [this](const std::string& name) { return core_.apps().contains(name); });
}

// --- long lists

void Api::answer_in_turns(List list, http::Response response, http::Responder responder) {
  http::answer_at_length(turns_, std::move(response), std::move(responder),
                         [this, list = std::move(list), last = std::optional<std::string>(),
                          is_first = true](Bytes& text) mutable {
                           const auto& apps = core_.apps();
                           const auto next =
                               last ? apps.upper_bound(*last) : core::begin_below(apps, list.group);
                           text += last ? "" : list.head;
                           if (next == core::end_below(apps, list.group)) {
                             text += list.tail;
                             return false;
                           }
                           last = next->first;
                           if (const std::string app = list.text_of(next->second); !app.empty()) {
                             text += std::exchange(is_first, false) ? "" : list.between;
                             text += app;
                           }
                           return true;
                         });
}

}  // namespace synod::services
