#include "orchestration/services/marathon/events.h"

#include <algorithm>

#include <numeric>
#include "orchestration/services/core/names.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/views.h"
#include "orchestration/services/records/record_json.h"
#include "orchestration/services/spec/time_text.h"
#include "platform/access/fair_share.h"
#include "platform/base/input_limits.h"

namespace synod::services {
namespace {

using Json = json::Value;

// Proxies and clients give up streams that are silent.
constexpr Duration beat_interval = Duration::seconds(10);
// What all listeners together may leave unread, and each at least.
constexpr std::size_t unread_by_all_max = 64 << 20;
constexpr std::size_t unread_min = 32 << 10;

// Marathon's word for an instance whose task is in the state.
const char* condition_of(core::TaskState state) {
  switch (state) {
    case core::TaskState::staging: return "Staging";
    case core::TaskState::starting: return "Starting";
    case core::TaskState::running: return "Running";
    case core::TaskState::killing: return "Killing";
    case core::TaskState::finished: return "Finished";
    case core::TaskState::failed: return "Failed";
    case core::TaskState::killed: return "Killed";
    case core::TaskState::error: return "Error";
    default: return "Dropped";
  }
}

bool repeats(const core::Instance& instance, const core::Update& update) {
  return update.state == core::TaskState::running && instance.phase == core::Phase::running &&
         (!update.healthy || update.healthy == instance.healthy) && !update.answered;
}

Json plan_of(const core::Plan& plan) {
  // The last two are gone since 1.8, and its Python client cannot do without them.
  return Json::object({{"id", plan.id},
                       {"version", time_text(plan.at_ms)},
                       {"steps", steps_to_json(plan)},
                       {"original", Json::object()},
                       {"target", Json::object()}});
}

std::string text_of(const std::string& type, Json event, std::int64_t at_ms) {
  event.set("eventType", type).set("timestamp", time_text(at_ms));
  return "event: " + type + "\r\ndata: " + json::to_string(event) + "\r\n\r\n";
}

Json step_of(const core::Plan& plan) {
  const Json current = deployment_view(plan)["currentActions"];
  return Json::object(
      {{"plan", plan_of(plan)}, {"currentStep", Json::object({{"actions", current}})}});
}

// Who comes from a leader that has fallen may have missed that instances are leaving. Balancers
// read the list anew at any event of a deployment, so one is enough; and where there are many, or
// large ones, the next is near.
std::string one_under_way(const std::map<std::string, core::Plan>& plans, Reach& reach,
                          std::int64_t now_ms) {
  constexpr std::size_t actions_max = 200;
  std::size_t actions = 0;
  for (const auto& [id, plan] : plans) {
    for (const auto& step : plan.steps) {
      actions += step.size();
    }
    if (actions > actions_max) {
      break;
    }
    if (const auto seen = as_seen(plan, reach)) {
      return text_of("deployment_info", step_of(*seen), now_ms);
    }
  }
  return "";
}

// The event of a deployment for those who may not see all of its apps.
template <typename EventOf>
auto part_of(const core::Plan& plan, const EventOf& event_of) {
  return [plan, event_of](Reach& reach) {
    const auto seen = as_seen(plan, reach);
    return seen ? event_of(*seen) : Json();
  };
}

// Callers who can see the same namespaces share one budget, however many names they have.
std::string team_of(const access::Pass& pass) {
  std::set<std::string> tops;
  for (const std::string& place : pass.places_of_theirs()) {
    tops.insert(access::top_of(place));
  }
  return std::accumulate(tops.begin(), tops.end(), std::string());
}

}  // namespace

Events::~Events() { lane_.cancel(beat_); }

void Events::listen(const http::Request& request, http::Responder responder,
                    const std::map<std::string, core::Plan>& under_way) {
  const std::string team = team_of(request.pass);
  const auto own = std::ranges::count_if(
      listeners_, [&team](const auto& one) { return one.second.team == team; });
  if (!access::has_room(listeners_.size(), static_cast<std::size_t>(own), listeners_max_)) {
    responder.respond(refusal(503, limits::past(limits::event_listeners, listeners_max_)));
    return;
  }
  http::Response head;
  head.headers.set("Content-Type", "text/event-stream;charset=UTF-8");
  head.headers.set("Cache-Control", "no-cache");
  const std::uint64_t number = ++listened_;
  Listener& listener =
      listeners_.emplace(number, Listener{Reach(request.pass), nullptr, {}}).first->second;
  for (const std::string& type : all_of(request, "event_type")) {
    listener.types.insert(type);
  }
  listener.team = team;
  listener.stream = responder.stream(std::move(head));
  listener.stream->on_closed(scope_.wrap([this, number] { listeners_.erase(number); }));
  const Json attached = Json::object({{"remoteAddress", ports::to_string(request.peer.address)}});
  tell("event_stream_attached", attached, [who = request.pass.who(), attached](Reach& reach) {
    return reach.pass().who() == who ? attached : Json();
  });
  if (listener.types.empty() || listener.types.contains("deployment_info")) {
    listener.missed = one_under_way(under_way, listener.reach, lane_.wall().millis);
  }
  if (listeners_.size() == 1) {
    lane_.cancel(beat_);
    beat_ = lane_.after(beat_interval, scope_.wrap([this] { beat(); }));
  }
}

void Events::beat() {
  judge_each([this](const access::Pass& pass) {  // grants end
    return pass.at(lane_.wall().millis);
  });
  if (!listeners_.empty()) {
    add({"", "\r\n"});
    beat_ = lane_.after(beat_interval, scope_.wrap([this] { beat(); }));
  }
}

void Events::tell(const std::string& type, const Json& event, SeenBy seen_by) {
  if (!listeners_.empty()) {
    const std::int64_t now_ms = lane_.wall().millis;
    add({type, text_of(type, event, now_ms), now_ms, std::move(seen_by)});
  }
}

void Events::tell_of(const std::string& place, const std::string& type, const Json& event) {
  tell(type, event, [place, event](Reach& reach) {
    return reach.pass().may(access::Right::see, place) ? event : Json();
  });
}

bool Events::goes_on(Listener& listener, access::Pass pass) {
  listener.reach = Reach(std::move(pass));
  if (listener.reach.pass().sees_within("/")) {
    return true;
  }
  const std::string who = to_string(listener.reach.pass().who());
  const Json why = Json::object({{"message", who + " may not see anything any more"}});
  listener.stream->write_record(text_of("event_stream_detached", why, lane_.wall().millis));
  listener.stream->end();
  return false;
}

void Events::judge_again(const std::function<access::Pass(const access::Who&)>& pass_of) {
  judge_each([&pass_of](const access::Pass& pass) { return pass_of(pass.who()); });
}

void Events::judge_each(const std::function<access::Pass(const access::Pass&)>& next_of) {
  for (auto it = listeners_.begin(); it != listeners_.end();) {
    it = goes_on(it->second, next_of(it->second.reach.pass())) ? std::next(it)
                                                               : listeners_.erase(it);
  }
}

// ---- rounds

// Those who came before it began hear the same, each what it asked for.
struct Events::Round {
  std::vector<Told> told;
  std::uint64_t last = 0;                                   // who heard it
  std::uint64_t newest = 0;                                 // who is to hear it
  std::map<std::set<std::string>, std::string> texts = {};  // by the types that are wanted

  const std::string& text_for(const std::set<std::string>& types) {
    const auto [at, added] = texts.try_emplace(types);
    if (added) {
      for (const Told& one : told) {
        at->second += types.empty() || one.type.empty() || types.contains(one.type) ? one.text : "";
      }
    }
    return at->second;
  }

  std::string text_for(const std::set<std::string>& types, Reach& reach) const {
    std::string text;
    for (const Told& one : told) {
      if (!one.seen_by) {
        text += one.text;
      } else if (types.empty() || types.contains(one.type)) {
        const Json event = one.seen_by(reach);
        text += event.is_null() ? "" : text_of(one.type, event, one.at_ms);
      }
    }
    return text;
  }
};

void Events::add(Told told) {
  told_.push_back(std::move(told));
  if (!telling_) {
    telling_ = true;
    lane_.after(Duration(), scope_.wrap([this] { begin_round(); }));
  }
}

void Events::begin_round() {
  turns_.run([this, round = Round{std::exchange(told_, {}), 0, listened_}]() mutable {
    lane_.working_on("events for those who follow them");
    return go_round(round);
  });
}

bool Events::go_round(Round& round) {
  const auto next = listeners_.upper_bound(round.last);
  if (next == listeners_.end() || next->first > round.newest) {
    telling_ = !told_.empty();
    if (telling_) {
      lane_.after(Duration(), scope_.wrap([this] { begin_round(); }));
    }
    return false;
  }
  round.last = next->first;
  Listener& listener = next->second;
  http::ResponseStream& stream = *listener.stream;
  const std::string seen =
      listener.reach.reads_all() ? "" : round.text_for(listener.types, listener.reach);
  const std::string& text = listener.reach.reads_all() ? round.text_for(listener.types) : seen;
  if (stream.buffered() > unread_max()) {
    lane_.log().warning("services", "disconnected an event stream client that was not reading");
    stream.cut();
  }
  const std::string missed = std::exchange(listener.missed, {});
  if (!stream.is_open() || !stream.write_record(text) ||
      (!missed.empty() && !stream.write_record(missed))) {
    listeners_.erase(next);
  }
  return true;
}

std::size_t Events::unread_max() const {
  return std::max(unread_by_all_max / std::max<std::size_t>(listeners_.size(), 1), unread_min);
}

// ---- what happens

void Events::tell_post(const http::Request& request, const core::App& app) {
  const auto event_of = [&](const Json& definition) {
    return Json::object({{"clientIp", request.peer.address.host},
                         {"uri", request.path},
                         {"appDefinition", definition}});
  };
  const Json event = event_of(versioned(app));
  tell("api_post_event", event,
       [name = app.name, event, seen = event_of(as_seen(versioned(app)))](Reach& reach) {
         return reach.reads(name) ? event : reach.sees(name) ? seen : Json();
       });
}

void Events::tell_pod(const http::Request& request, const std::string& pod, const char* type) {
  tell_of("/" + pod, type,
          Json::object({{"clientIp", request.peer.address.host}, {"uri", request.path}}));
}

void Events::tell_end(const std::string& app) {
  const bool carried_run = app.starts_with(core::run_prefix);
  tell_of(carried_run ? "/" : "/" + app, "app_terminated_event",
          Json::object({{"appId", "/" + app}}));
}

void Events::tell_update(const core::Core& core, const core::Update& update) {
  const auto [entry, instance] = core.look_up(update.task_id);
  // Answers to our own questions are no news, nor is the next answer of a check like the last one.
  if (!has_listeners() || entry == nullptr || update.uuid.empty()) {
    return;
  }
  tell_failed_check(*entry, *instance, update);
  if (repeats(*instance, update)) {
    return;
  }
  const Json task = task_view(*entry, *instance);
  const std::string app = "/" + entry->app.name;
  const std::string place = place_of(*entry);
  tell_of(place, "status_update_event",
          Json::object({{"slaveId", instance->agent_id},
                        {"taskId", instance->task_id},
                        {"taskStatus", to_string(update.state)},
                        {"message", update.message},
                        {"appId", app},
                        {"host", instance->host},
                        {"ipAddresses", task["ipAddresses"]},
                        {"ports", task["ports"]},
                        {"version", task["version"]}}));
  tell_of(place, "instance_changed_event",
          Json::object({{"instanceId", instance->task_id},
                        {"condition", condition_of(update.state)},
                        {"runSpecId", app},
                        {"agentId", instance->agent_id},
                        {"host", instance->host},
                        {"runSpecVersion", task["version"]}}));
}

void Events::tell_failed_check(const core::Core::Entry& entry, const core::Instance& instance,
                               const core::Update& update) {
  const core::App& app = core::Core::ran(entry, instance);
  Json event = Json::object(
      {{"appId", "/" + app.name}, {"instanceId", instance.task_id}, {"taskId", instance.task_id}});
  if (update.state == core::TaskState::running && update.healthy == false) {
    // Without a check's command: the event also goes to those who may not read the app.
    const Json checks = as_seen(app_to_json(app))["healthChecks"];
    event.set("healthCheck", checks.items().empty() ? Json::object() : checks.items().front());
    tell_of(place_of(entry), "failed_health_check_event", std::move(event));
  } else if (update.state == core::TaskState::killed && instance.healthy == false &&
             instance.phase == core::Phase::running) {
    event.set("version", time_text(app.configured_ms))
        .set("reason", update.message)
        .set("host", instance.host)
        .set("slaveId", instance.agent_id);
    tell_of(place_of(entry), "unhealthy_instance_kill_event", std::move(event));
  }
}

void Events::tell_progress(const core::Progress& progress) {
  using Kind = core::Progress::Kind;
  if (!has_listeners()) {
    return;
  }
  const core::Plan& plan = progress.plan;
  const auto tell_plan = [this, &plan](const char* type, const auto& event_of) {
    tell(type, event_of(plan), part_of(plan, event_of));
  };
  const auto begun = [](const core::Plan& seen) {
    return Json::object({{"groupId", "/"}, {"version", time_text(seen.at_ms)}});
  };
  const auto step = [](const core::Plan& seen) { return step_of(seen); };
  const auto done = [](const core::Plan& seen) {
    return Json::object({{"id", seen.id}, {"plan", plan_of(seen)}});
  };
  const auto given_up = [](const core::Plan& seen) {
    return Json::object({{"id", seen.id},
                         {"plan", plan_of(seen)},
                         {"reason", "cancelled, or superseded by another deployment"}});
  };
  switch (progress.kind) {
    case Kind::begun:
      tell_plan("group_change_success", begun);
      tell_plan("deployment_info", step);
      return;
    case Kind::step_done:
      tell_plan("deployment_step_success", step);
      tell_plan("deployment_info", step);
      return;
    case Kind::done:
      tell_plan("deployment_step_success", step);
      tell_plan("deployment_success", done);
      return;
    case Kind::given_up: tell_plan("deployment_failed", given_up); return;
  }
}

// Balancers that follow events read the list anew.
void Events::tell_leaving(const core::Core& core, const core::Note& note) {
  core::Update update;
  update.task_id = note.task_id;
  update.state = core::TaskState::killing;
  update.uuid = "-";  // it is news
  update.message = note.text;
  tell_update(core, update);
}

void Events::tell_note(const core::Core& core, const core::Note& note) {
  if (note.kind == "leaving") {
    tell_leaving(core, note);
  }
  if (!has_listeners() || (note.kind != "healthy" && note.kind != "unhealthy")) {
    return;
  }
  const auto [entry, instance] = core.look_up(note.task_id);
  const Json version = entry == nullptr ? Json() : task_view(*entry, *instance)["version"];
  const bool alive = note.kind == "healthy";
  const std::string place = place_of(core, note.app);
  tell_of(place, "health_status_changed_event",
          Json::object({{"appId", "/" + note.app},
                        {"instanceId", note.task_id},
                        {"taskId", note.task_id},
                        {"version", version},
                        {"alive", alive}}));
  tell_of(place, "instance_health_changed_event",
          Json::object({{"instanceId", note.task_id},
                        {"runSpecId", "/" + note.app},
                        {"healthy", alive},
                        {"runSpecVersion", version}}));
}

}  // namespace synod::services
