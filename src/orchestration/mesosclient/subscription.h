// One subscription to a v1 API: SUBSCRIBE opens a stream of events, and other calls follow one
// after the other, so that a KILL never overtakes the ACCEPT before it.
//
// Source   Mesos 1.11, docs/scheduler-http-api.md and docs/executor-http-api.md.
// Threads  Confined to its Lane. Callbacks come on later turns, but for those of post() and cut().
// Memory   Any callback may begin another subscription; none may destroy this object.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "platform/http/client.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::jvm {

// Before the second attempt; the pauses grow.
inline constexpr Duration pause_first = Duration::millis(50);

struct SubscriptionOptions {
  std::string path;           // "/api/v1/scheduler"
  std::string authorization;  // the field of that name; empty: none
  ports::Tls tls = {};
  Duration silence_max = {};  // zero: for ever
};

// Why there is no subscription (any more).
struct Ending {
  int status = 0;                         // of an answer that is no stream; 0: the connection broke
  std::string why;                        // the answer's text, or what the connection suffered
  std::optional<ports::HostPort> leader;  // whom the answer names instead
};

enum class Outcome {
  taken,
  refused,  // by the server, for what the call says
  unsent,
  unknown,  // the connection broke before an answer came
};

class Subscription {
 public:
  using Posted = std::function<void(Outcome, const std::string& why)>;

  Subscription(ports::Lane& lane, ports::Network& network, SubscriptionOptions options,
               std::function<void(ByteView event)> on_event,
               std::function<void(const Ending&)> on_ended);

  // Ends the one before, if there is one, without on_ended.
  void subscribe(const ports::HostPort& to, Bytes call);
  // `posted` is called exactly once.
  void post(Bytes call, Posted posted);
  // Ends it without on_ended. Calls that wait are answered with `unsent`.
  void cut();
  // No call waits for its answer.
  bool settled() const { return posting_ == nullptr && waiting_.empty(); }

 private:
  struct Waiting {
    Bytes call;
    Posted posted;
    bool is_sent;
  };
  struct Decoder;

  http::Request request(Bytes call) const;
  void on_head(const http::Response& head);
  void on_body(ByteView piece);
  void end(Ending ending);
  // The calls that got no answer.
  std::deque<Waiting> reset();
  static void tell(const std::deque<Waiting>& left);
  void post_next();
  void answered(const Result<http::Response>& answer);
  // Drops it on a later turn: it may be the one whose callback runs.
  void retire(std::unique_ptr<http::Call> call);

  ports::Lane& lane_;
  const SubscriptionOptions options_;
  const std::function<void(ByteView)> on_event_;
  const std::function<void(const Ending&)> on_ended_;
  http::Client client_;
  ports::HostPort server_;
  std::string stream_id_;
  std::optional<Ending> refusal_;  // an answer whose text is coming
  std::unique_ptr<http::Call> stream_;
  std::shared_ptr<Decoder> decoder_;  // of the present subscription; shared with who reads by it
  std::unique_ptr<http::Call> posting_;
  std::deque<Waiting> waiting_;  // the first of them is posting_, if that is there
  ports::Scope scope_;
};

}  // namespace synod::jvm
