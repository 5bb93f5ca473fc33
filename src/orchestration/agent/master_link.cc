#include "orchestration/agent/master_link.h"

#include "orchestration/agent/model/convert.h"
#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/internal.h"
#include "orchestration/mesos/lease.h"
#include "orchestration/operations/core/release.h"

namespace synod::agent {

namespace {

using mesos::internal::AgentCall;
using mesos::internal::MasterEvent;

constexpr int redirects_max = 3;

std::string task_of(const AgentCall& call) {
  if (call.type() != AgentCall::UPDATE) {
    return "";
  }
  const auto& update = call.update().update();
  return update.framework_id().value() + '/' + update.status().task_id().value();
}

}  // namespace

MasterLink::MasterLink(ports::Lane& lane, ports::Network& network, std::string version,
                       MasterLinkHandler handler, const ports::Tls& tls)
    : lane_(lane),
      version_(std::move(version)),
      handler_(std::move(handler)),
      subscription_(
          lane, network,
          {.path = mesos::agent_path,
           .authorize =
               [this](http::Headers& headers) {
                 mesosclient::authorized_by(authorization_)(headers);
               },
           .tls = tls,
           .subscribe_timeout = Duration::seconds(10)},
          [this](ByteView record) { handle(record); },
          [this](const mesosclient::Ending& ending) { on_ended(ending); }) {}

MasterLink::~MasterLink() = default;

void MasterLink::connect(const ports::HostPort& master, const AgentCall& subscribe) {
  AgentCall call = subscribe;
  call.set_type(AgentCall::SUBSCRIBE);
  call.mutable_versions()->set_protocol(mesos::internal_protocol);
  call.mutable_versions()->set_oldest(mesos::internal_protocol_oldest);
  call.mutable_versions()->set_program("synod " + version_);
  for (const char* release : gated_releases) {
    call.mutable_versions()->add_features(release);
  }
  subscribe_ = mesos::encode_protobuf(call);
  master_ = master;
  redirects_ = 0;
  subscribed_at_ = lane_.now();
  stream_scope_.reset();
  stream_id_.clear();
  subscription_.subscribe(master_, subscribe_);
}

void MasterLink::on_ended(const mesosclient::Ending& ending) {
  if (ending.leader && redirects_++ < redirects_max) {
    master_ = *ending.leader;
    subscription_.subscribe(master_, subscribe_);
    return;
  }
  // What unanswered calls said is said again after the next SUBSCRIBE.
  lose(ending.status == 0 ? ending.why : "the master answered " + to_string(ending));
}

void MasterLink::handle(ByteView record) {
  MasterEvent event;
  if (const Status decoded = mesos::decode_protobuf(record, event); !decoded) {
    lose(decoded.error().message);
    return;
  }
  if (event.type() == MasterEvent::REGISTERED) {
    const auto& registered = event.registered();
    if (registered.versions().oldest() > mesos::internal_protocol ||
        registered.versions().protocol() < mesos::internal_protocol_oldest) {
      lose("the master supports no common protocol version");
      return;
    }
    stream_id_ = registered.stream_id();
    agent_id_ = registered.agent_id().value();
    identity_ = identity_from(event.epoch());
  }
  handler_.on_event(event);
  // Unless the agent has just rejected that master.
  if (event.type() == MasterEvent::REGISTERED && registered()) {
    handler_.on_answered(subscribed_at_);
  }
}

void MasterLink::disconnect(const std::string& reason) {
  if (subscription_.is_open()) {
    lose(reason);
  }
}

void MasterLink::lose(const std::string& reason) {
  subscription_.cut();
  stream_id_.clear();
  lane_.after(Duration(), stream_scope_.wrap([this, reason] { handler_.on_lost(reason); }));
}

void MasterLink::address(AgentCall& call) const {
  call.mutable_versions()->set_protocol(mesos::internal_protocol);
  call.mutable_versions()->set_oldest(mesos::internal_protocol_oldest);
  set_identity(identity_, call.mutable_epoch());
  call.set_stream_id(stream_id_);
  call.mutable_agent_id()->set_value(agent_id_);
}

Bytes MasterLink::abandoned_call() const {
  AgentCall call;
  call.set_type(AgentCall::ABANDONED);
  address(call);
  return mesos::encode_protobuf(call);
}

void MasterLink::request_lease() {
  if (unanswered_pongs_ == 0) {
    AgentCall call;
    call.set_type(AgentCall::PONG);
    call.mutable_pong()->set_number(mesos::lease_request_number);
    send(std::move(call));
  }
}

void MasterLink::send(AgentCall call) {
  if (!registered()) {
    return;
  }
  address(call);
  const bool is_pong = call.type() == AgentCall::PONG;
  unanswered_pongs_ += is_pong ? 1 : 0;
  subscription_.post(
      mesos::encode_protobuf(call),
      [this, is_pong, asked = lane_.now()](mesosclient::Outcome outcome, const std::string& why) {
        unanswered_pongs_ -= is_pong ? 1 : 0;
        if (is_pong && outcome == mesosclient::Outcome::taken) {
          handler_.on_answered(asked);
        }
        if (outcome == mesosclient::Outcome::refused) {
          lane_.log().warning("agent", "the master rejected a call: {}", why);
        }
      },
      {.concurrent = true, .key = task_of(call)});
}

}  // namespace synod::agent
