#include "orchestration/executor/agent_link.h"

#include <algorithm>
#include <utility>

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/executor.pb.h"
#include "platform/base/text/strings.h"
#include "platform/ports/entropy.h"

namespace synod::executor {

namespace {

namespace v1 = ::mesos::v1;

constexpr char executor_api_path[] = "/api/v1/executor";
constexpr std::size_t endpoint_size_max = 256;

}  // namespace

AgentLink::AgentLink(const AgentLinkOptions& options, ports::Lane& lane, ports::Network& network,
                     ports::Disk& disk, AgentLinkHandler handler)
    : options_(options),
      lane_(lane),
      disk_(disk),
      handler_(std::move(handler)),
      backoff_(mesosclient::pause_first, options.backoff_max),
      subscription_(
          lane, network,
          {executor_api_path,
           mesosclient::authorized_by(options.token.empty() ? "" : "Bearer " + options.token)},
          [this](ByteView record) { handle(record); },
          // 503: the agent recovers. 400 and 403 come while it does not know us yet, or no more:
          // recovery_timeout covers both.
          [this](const mesosclient::Ending& ending) { lost(to_string(ending)); }) {}

AgentLink::~AgentLink() {
  lane_.cancel(retry_timer_);
  lane_.cancel(post_timer_);
}

void AgentLink::start() {
  away_since_ = lane_.now();
  connect();
}

ports::HostPort AgentLink::endpoint() const {
  std::string text = options_.agent_endpoint;
  if (!options_.endpoint_file.empty()) {
    if (auto bytes = ports::read_file(disk_, options_.endpoint_file, endpoint_size_max);
        bytes && !bytes->empty()) {
      text = text::trim(*bytes);
    }
  }
  return ports::parse_host_port(text, 5051).value_or(ports::HostPort{"127.0.0.1", 5051});
}

void AgentLink::connect() {
  retry_timer_ = ports::TimerId();
  v1::executor::Call call;
  call.set_type(v1::executor::Call::SUBSCRIBE);
  call.mutable_executor_id()->set_value(options_.executor_id);
  call.mutable_framework_id()->set_value(options_.framework_id);
  auto* subscribe = call.mutable_subscribe();
  if (held_task_) {
    subscribe->add_unacknowledged_tasks()->ParseFromString(*held_task_);
  }
  for (Pending& pending : updates_) {
    pending.delivered = false;
    pending.carried = true;
    subscribe->add_unacknowledged_updates()->mutable_status()->ParseFromString(pending.status);
  }
  subscription_.subscribe(endpoint(), mesos::encode_protobuf(call));
}

void AgentLink::handle(ByteView record) {
  v1::executor::Event event;
  if (const Status decoded = mesos::decode_protobuf(record, event); !decoded) {
    lost(decoded.error().message);
    return;
  }
  if (event.type() == v1::executor::Event::SUBSCRIBED) {
    subscribed_ = true;
    backoff_.reset();
    is_loss_logged_ = false;
    away_since_.reset();
    lane_.log().info("executor", "subscribed to the agent");
    // What the SUBSCRIBE carried is taken by the agent without a POST of its own; what came after
    // the SUBSCRIBE had left has yet to be said.
    for (Pending& pending : updates_) {
      pending.delivered = pending.carried;
    }
  } else if (event.type() == v1::executor::Event::ACKNOWLEDGED) {
    acknowledged(event.acknowledged().uuid());
  } else if (event.type() == v1::executor::Event::ERROR) {
    give_up(event.error().message());
    return;
  }
  handler_.on_event(event);
  post_next();
}

void AgentLink::acknowledged(const std::string& uuid) {
  held_task_.reset();
  updates_.erase(std::remove_if(updates_.begin(), updates_.end(),
                                [&](const Pending& pending) { return pending.uuid == uuid; }),
                 updates_.end());
}

void AgentLink::lost(const std::string& why) {
  if (given_up_) {
    return;
  }
  subscription_.cut();
  lane_.cancel(post_timer_);
  post_timer_ = ports::TimerId();
  if (!std::exchange(is_loss_logged_, true)) {
    lane_.log().warning("executor", "no connection to the agent: {}", why);
  }
  subscribed_ = false;
  if (!away_since_) {
    away_since_ = lane_.now();
  }
  if (lane_.now() - *away_since_ >= options_.recovery_timeout) {
    give_up("the agent was unreachable for too long");
    return;
  }
  if (retry_timer_ != ports::TimerId()) {
    return;
  }
  retry_timer_ =
      lane_.after(backoff_.next(lane_.entropy().next()), scope_.wrap([this] { connect(); }));
}

void AgentLink::give_up(const std::string& why) {
  given_up_ = true;
  subscribed_ = false;
  subscription_.cut();
  handler_.on_given_up(why);
}

void AgentLink::hold_task(const v1::TaskInfo& task) { held_task_ = mesos::encode_protobuf(task); }

void AgentLink::send(const v1::TaskStatus& status) {
  updates_.push_back(Pending{mesos::encode_protobuf(status), status.uuid()});
  post_next();
}

bool AgentLink::send_message(const std::string& data) {
  if (!subscribed_ || given_up_) {
    return false;
  }
  v1::executor::Call call;
  call.set_type(v1::executor::Call::MESSAGE);
  call.mutable_executor_id()->set_value(options_.executor_id);
  call.mutable_framework_id()->set_value(options_.framework_id);
  call.mutable_message()->set_data(data);
  subscription_.post(mesos::encode_protobuf(call),
                     [this](mesosclient::Outcome, const std::string&) {
                       lane_.after(Duration(), scope_.wrap([this] { post_next(); }));
                     });
  return true;
}

void AgentLink::post_next() {
  if (!subscribed_ || !subscription_.settled() || post_timer_ != ports::TimerId()) {
    return;
  }
  const auto next = std::find_if(updates_.begin(), updates_.end(),
                                 [](const Pending& pending) { return !pending.delivered; });
  if (next == updates_.end()) {
    return;
  }
  v1::executor::Call call;
  call.set_type(v1::executor::Call::UPDATE);
  call.mutable_executor_id()->set_value(options_.executor_id);
  call.mutable_framework_id()->set_value(options_.framework_id);
  call.mutable_update()->mutable_status()->ParseFromString(next->status);
  subscription_.post(
      mesos::encode_protobuf(call),
      [this, uuid = next->uuid](mesosclient::Outcome outcome, const std::string& why) {
        posted(uuid, outcome, why);
      });
}

void AgentLink::posted(const std::string& uuid, mesosclient::Outcome outcome,
                       const std::string& why) {
  if (outcome == mesosclient::Outcome::taken) {
    for (Pending& pending : updates_) {
      pending.delivered = pending.delivered || pending.uuid == uuid;
    }
    post_next();
  }
  if (outcome != mesosclient::Outcome::refused) {
    return;  // if the subscription is over, the next SUBSCRIBE carries it
  }
  lane_.log().warning("executor", "the agent rejected a status update: {}", why);
  post_timer_ = lane_.after(Duration::millis(500), scope_.wrap([this] {
    post_timer_ = ports::TimerId();
    post_next();
  }));
}

}  // namespace synod::executor
