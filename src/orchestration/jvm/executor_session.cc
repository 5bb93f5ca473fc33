#include "orchestration/jvm/executor_session.h"

#include <algorithm>
#include <fstream>

#include "orchestration/jvm/fields.h"
#include "orchestration/jvm/process.h"
#include "orchestration/mesos/splice.h"
#include "platform/base/text/duration.h"
#include "platform/ports/entropy.h"

namespace synod::jvm {

using mesosclient::Ending;
using mesosclient::Outcome;
using mesosclient::pause_first;

namespace {

using mesos::append_field;
using mesos::append_number;

enum ExecutorCall : int { subscribe_call = 1, update_call = 2, message_call = 3 };

enum class ExecutorEvent {
  subscribed = 1,
  launch = 2,
  kill = 3,
  acknowledged = 4,
  message = 5,
  error = 6,
  shutdown = 7,
};

constexpr std::uint64_t source_executor = 2;
constexpr std::uint64_t task_staging = 6;
constexpr std::uint16_t agent_port = 5051;

std::string random_uuid(ports::Entropy& entropy) {
  Bytes uuid;
  for (int half = 0; half < 2; ++half) {
    std::uint64_t bits = entropy.next();
    for (int i = 0; i < 8; ++i, bits >>= 8) {
      uuid.push_back(static_cast<char>(bits & 0xff));
    }
  }
  return uuid;
}

}  // namespace

Result<ExecutorSettings> executor_settings(const std::map<std::string, std::string>& environment) {
  ExecutorSettings settings;
  const auto text = [&](const std::string& name) {
    const auto found = environment.find(name);
    return found == environment.end() ? std::string() : found->second;
  };
  for (const auto& [name, target] : {std::pair{"MESOS_FRAMEWORK_ID", &settings.framework_id},
                                     std::pair{"MESOS_EXECUTOR_ID", &settings.executor_id},
                                     std::pair{"MESOS_SLAVE_ID", &settings.agent_id},
                                     std::pair{"MESOS_AGENT_ENDPOINT", &settings.agent}}) {
    *target = text(name);
    if (target->empty()) {
      return Error{
          ErrorCode::invalid_argument,
          std::string(name) + " is not in the environment: executors are started by agents"};
    }
  }
  for (const auto& [name, target] :
       {std::pair{"MESOS_RECOVERY_TIMEOUT", &settings.recovery_timeout},
        std::pair{"MESOS_SUBSCRIPTION_BACKOFF_MAX", &settings.backoff_max},
        std::pair{"MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD", &settings.shutdown_grace}}) {
    if (const std::string given = text(name); !given.empty()) {
      const auto duration = text::parse_duration(given);
      if (!duration) {
        return Error{ErrorCode::invalid_argument, std::string(name) + " is not a duration"};
      }
      *target = *duration;
    }
  }
  settings.outlives_agent = text("MESOS_CHECKPOINT") == "1";
  settings.endpoint_file = text("SYNOD_ENDPOINT_FILE");
  if (const std::string token = text("MESOS_EXECUTOR_AUTHENTICATION_TOKEN"); !token.empty()) {
    settings.authorization = "Bearer " + token;
  }
  return settings;
}

ExecutorSession::ExecutorSession(ports::Lane& lane, ports::Network& network,
                                 ExecutorSettings settings, Driver& driver)
    : lane_(lane),
      settings_(std::move(settings)),
      driver_(driver),
      subscription_(
          lane, network, {"/api/v1/executor", mesosclient::authorized_by(settings_.authorization)},
          [this](ByteView event) { on_event(event); },
          [this](const Ending& ending) { on_ended(ending); }),
      away_since_(lane.now()),
      backoff_(pause_first, std::max(settings_.backoff_max, Duration::millis(1))) {}

ExecutorSession::~ExecutorSession() {
  lane_.cancel(retry_timer_);
  lane_.cancel(end_timer_);
}

void ExecutorSession::start() { subscribe(); }

Bytes ExecutorSession::call_of(int type, int field, ByteView body) const {
  Bytes id;
  append_field(id, 1, settings_.executor_id);
  Bytes call;
  append_field(call, 1, id);
  id.clear();
  append_field(id, 1, settings_.framework_id);
  append_field(call, 2, id);
  append_number(call, 3, static_cast<std::uint64_t>(type));
  append_field(call, field, body);
  return call;
}

void ExecutorSession::subscribe() {
  std::string agent = settings_.agent;
  if (std::ifstream file(settings_.endpoint_file); file) {
    std::getline(file, agent);
  }
  Bytes body;
  for (const auto& [id, task] : tasks_) {
    append_field(body, 1, task);
  }
  for (Update& update : updates_) {
    update.carried = true;
    append_field(body, 2, update.body);
  }
  subscription_.subscribe(
      ports::parse_host_port(agent, agent_port).value_or(ports::HostPort{"127.0.0.1", agent_port}),
      call_of(subscribe_call, 4, body));
}

void ExecutorSession::on_ended(const Ending& ending) {
  const bool was_subscribed = std::exchange(is_subscribed_, false);
  if (!ended_.empty()) {
    finish();
    return;
  }
  if (was_subscribed) {
    away_since_ = lane_.now();
    lane_.log().info("driver", "no connection to the agent: {}", ending.why);
    driver_.hear("disconnected", {});
  }
  if (!driver_.is_running() || is_shut_down_) {
    return;
  }
  if (!settings_.outlives_agent || lane_.now() - away_since_ >= settings_.recovery_timeout) {
    lane_.log().error("driver", "the agent is gone: the executor shuts down");
    shut_down();
    return;
  }
  retry_timer_ =
      lane_.after(backoff_.next(lane_.entropy().next()), scope_.wrap([this] { subscribe(); }));
}

void ExecutorSession::on_event(ByteView event) {
  const auto type = static_cast<ExecutorEvent>(field_of(event, 1).value);
  if (type == ExecutorEvent::acknowledged) {
    on_acknowledged(field_of(event, 3).body);
    return;
  }
  if (!driver_.is_running() || is_shut_down_) {
    return;
  }
  switch (type) {
    case ExecutorEvent::subscribed: on_subscribed(field_of(event, 2).body); return;
    case ExecutorEvent::launch: {
      const Bytes task(body_of(event, 4, 1));
      tasks_[std::string(body_of(task, 2, 1))] = task;
      driver_.hear("launchTask", {Message{"TaskInfo", task}});
      return;
    }
    case ExecutorEvent::kill:
      driver_.hear("killTask", {Message{"TaskID", Bytes(body_of(event, 5, 1))}});
      return;
    case ExecutorEvent::message:
      driver_.hear("frameworkMessage", {Data{Bytes(body_of(event, 6, 1))}});
      return;
    case ExecutorEvent::error: driver_.fail(std::string(body_of(event, 7, 1))); return;
    case ExecutorEvent::shutdown: shut_down(); return;
    default: return;
  }
}

void ExecutorSession::on_subscribed(ByteView subscribed) {
  is_subscribed_ = true;
  backoff_.reset();
  // What the SUBSCRIBE named needs no call of its own; what came after it had left does.
  for (const Update& update : updates_) {
    if (!update.carried) {
      post(update_call, 5, update.body);
    }
  }
  const Message agent{"SlaveInfo", Bytes(field_of(subscribed, 3).body)};
  if (std::exchange(was_registered_, true)) {
    driver_.hear("reregistered", {agent});
    return;
  }
  driver_.hear("registered",
               {Message{"ExecutorInfo", Bytes(field_of(subscribed, 1).body)},
                Message{"FrameworkInfo", Bytes(field_of(subscribed, 2).body)}, agent});
}

void ExecutorSession::on_acknowledged(ByteView acknowledged) {
  tasks_.erase(std::string(body_of(acknowledged, 1, 1)));
  const ByteView uuid = field_of(acknowledged, 2).body;
  std::erase_if(updates_, [&](const Update& update) { return update.uuid == uuid; });
}

// The program has its grace to end by itself, even if shutdown() never returns.
void ExecutorSession::shut_down() {
  is_shut_down_ = true;
  end_process_after(settings_.shutdown_grace);
  driver_.hear("shutdown", {});
}

void ExecutorSession::send_update(Bytes status) {
  if (field_of(status, 2).value == task_staging) {
    driver_.fail("an executor may not send TASK_STAGING");
    return;
  }
  Update update;
  update.uuid = random_uuid(lane_.entropy());
  status = mesos::without_fields(status, {5, 6, 7, 9, 11});
  Bytes id;
  append_field(id, 1, settings_.agent_id);
  append_field(status, 5, id);
  append_double(status, 6, static_cast<double>(lane_.wall().millis) / 1000);
  id.clear();
  append_field(id, 1, settings_.executor_id);
  append_field(status, 7, id);
  append_number(status, 9, source_executor);
  append_field(status, 11, update.uuid);
  append_field(update.body, 1, status);
  updates_.push_back(update);
  post(update_call, 5, update.body);
}

void ExecutorSession::send_message(ByteView data) {
  Bytes body;
  append_field(body, 2, data);
  post(message_call, 6, body);
}

void ExecutorSession::post(int type, int field, ByteView body) {
  if (!is_subscribed_) {
    return;
  }
  subscription_.post(call_of(type, field, body), [this](Outcome outcome, const std::string& why) {
    if (outcome == Outcome::refused) {
      lane_.log().warning("driver", "the agent rejected a call: {}", why);
    }
    if (!ended_.empty() && subscription_.settled()) {
      finish();
    }
  });
}

void ExecutorSession::end(bool /*for_good*/, std::function<void()> ended) {
  ended_.push_back(std::move(ended));
  lane_.cancel(retry_timer_);
  lane_.cancel(end_timer_);
  end_timer_ = lane_.after(farewell_max, scope_.wrap([this] { finish(); }));
  if (subscription_.settled()) {
    finish();
  }
}

void ExecutorSession::finish() {
  const auto ended = std::exchange(ended_, {});
  is_subscribed_ = false;
  lane_.cancel(end_timer_);
  subscription_.cut();
  for (const std::function<void()>& tell : ended) {
    tell();
  }
}

}  // namespace synod::jvm
