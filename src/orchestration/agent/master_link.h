// The agent's end of the protocol with the master: one stream down, calls up.
//
// Source      orchestration/mesos/internal.proto.
// Invariants  M1 nothing of an older stream is handed on once a newer SUBSCRIBE was sent.
//             M2 every call names the epoch and stream that registered us.
//             M3 of each task's updates only one is under way: the next is posted after the answer,
//                so that a repeated one cannot arrive behind its successor.
// Threads     Confined to its Lane; callbacks come on later turns.
#pragma once

#include <functional>
#include <string>

#include "orchestration/agent/core/types.h"
#include "orchestration/mesosclient/subscription.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::mesos::internal {
class AgentCall;
class MasterEvent;
}  // namespace synod::mesos::internal

namespace synod::agent {

struct MasterLinkHandler {
  std::function<void(const mesos::internal::MasterEvent&)> on_event;
  // The stream is over, or never was. Nothing follows until the next connect().
  std::function<void(const std::string& reason)> on_lost;
  // The master has answered a SUBSCRIBE or PONG of that time, which renews leases.
  std::function<void(Instant asked)> on_answered = [](Instant) {};
};

class MasterLink {
 public:
  MasterLink(ports::Lane& lane, ports::Network& network, std::string version,
             MasterLinkHandler handler, const ports::Tls& tls = {});
  ~MasterLink();
  MasterLink(const MasterLink&) = delete;
  MasterLink& operator=(const MasterLink&) = delete;

  // What each request shows in its header `Authorization`.
  void show(std::string authorization) { authorization_ = std::move(authorization); }
  // Opens a new stream with this SUBSCRIBE; an older one is dropped. Redirects are followed.
  void connect(const ports::HostPort& master, const mesos::internal::AgentCall& subscribe);
  // Drops the stream and what waits to be sent; on_lost follows.
  void disconnect(const std::string& reason);
  // Queues a call of the registered stream; type and body are given, the rest is filled in. Dropped
  // if there is no such stream.
  void send(mesos::internal::AgentCall call);
  // Unless such a request is unanswered (mesos/lease.h).
  void request_lease();
  // ABANDONED for the registered stream, which somebody else sends if we are gone.
  Bytes abandoned_call() const;

  bool registered() const { return !stream_id_.empty(); }
  const ports::HostPort& master() const { return master_; }
  // Known to that master and us alone; empty while we are not registered.
  const std::string& stream_id() const { return stream_id_; }
  // The last call has been answered.
  bool idle() const { return subscription_.settled(); }

 private:
  void address(mesos::internal::AgentCall& call) const;
  void on_ended(const mesosclient::Ending& ending);
  void handle(ByteView record);
  void lose(const std::string& reason);

  ports::Lane& lane_;
  std::string version_;
  std::string authorization_;
  MasterLinkHandler handler_;
  ports::HostPort master_;
  Bytes subscribe_;  // of the attempt under way, for a redirect
  int redirects_ = 0;
  Instant subscribed_at_;
  int unanswered_pongs_ = 0;
  std::string stream_id_;
  std::string agent_id_;
  core::MasterIdentity identity_;
  mesosclient::Subscription subscription_;
  ports::Scope stream_scope_;
};

}  // namespace synod::agent
