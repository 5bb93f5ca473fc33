// One subscription to a streaming API: SUBSCRIBE opens a stream of events, and other calls follow
// one after the other, so that a KILL never overtakes the ACCEPT before it.
//
// It ends with its stream, with a damaged record, and with a call that gets no response or one of
// 307, 401, 403, 409 and 5xx. Any other error status rejects that call alone.
//
// Source   Mesos 1.11, docs/scheduler-http-api.md and docs/executor-http-api.md.
// Threads  Confined to its Lane. Callbacks come on later turns, but for those of post() and cut().
// Memory   Any callback may begin another subscription; none may destroy this object.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "platform/http/client.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::mesosclient {

// Before the second attempt; the pauses grow.
inline constexpr Duration pause_first = Duration::millis(50);

// Adds credentials to a request.
using Authorize = std::function<void(http::Headers&)>;
// By the field `Authorization`; empty: by none.
Authorize authorized_by(std::string authorization);

struct SubscriptionOptions {
  std::string path;  // "/api/v1/scheduler"
  Authorize authorize = {};
  ports::Tls tls = {};
  Duration silence_max = {};                          // zero: for ever
  Duration subscribe_timeout = Duration::seconds(5);  // doubles when it expires at one server
};

// Why there is no subscription (any more).
struct Ending {
  int status = 0;                         // with which SUBSCRIBE was rejected; 0: it was not
  std::string why;                        // the response's text, or what broke the subscription
  std::optional<ports::HostPort> leader;  // whom the response names instead
};
// "403: not allowed", "connection refused"
std::string to_string(const Ending& ending);

enum class Outcome : std::uint8_t {
  taken,
  refused,  // by the server, for what the call says
  unsent,
  unknown,  // the subscription ended before it was accepted
};

struct PostOptions {
  // Does not wait for the ordered calls, nor they for it. Several of these are in flight at once.
  bool concurrent = false;
  std::string key = {};           // concurrent calls with the same key, if any, keep their order
  bool may_be_forbidden = false;  // 403 rejects this call alone
};

class Subscription {
 public:
  using Posted = std::function<void(Outcome, const std::string& why)>;
  static constexpr std::size_t concurrent_calls_max = 8;

  Subscription(ports::Lane& lane, ports::Network& network, SubscriptionOptions options,
               std::function<void(ByteView event)> on_event,
               std::function<void(const Ending&)> on_ended);

  // Ends the one before, if there is one, without on_ended.
  void subscribe(const ports::HostPort& to, Bytes call);
  // `posted` is called exactly once.
  void post(Bytes call, Posted posted, PostOptions options = {});
  // The last ordered call, unless it has been sent: more may be appended to it.
  Bytes* last_unsent() { return ordered_.empty() ? nullptr : &ordered_.back().call; }
  // Ends it without on_ended. Calls that wait are answered with `unsent`.
  void cut();
  // Stops and starts reading events; those that were read are still delivered.
  void pause();
  void resume();

  // From subscribe() until it ends.
  bool is_open() const { return stream_ != nullptr; }
  // Empty until the server has accepted the subscription, and at APIs without one.
  const std::string& stream_id() const { return stream_id_; }
  // No call waits for its answer.
  bool settled() const { return in_flight_.empty(); }

 private:
  struct Pending {
    Bytes call;
    Posted posted;
    PostOptions options;
    std::unique_ptr<http::Call> request;  // once it is sent
  };
  struct Decoder;
  using Unanswered = std::vector<std::pair<Posted, Outcome>>;

  http::Request request(Bytes call) const;
  void on_head(const http::Response& head);
  void on_body(ByteView piece);
  void end(const Ending& ending);
  Unanswered reset();
  static void tell(const Unanswered& left);
  void post_next();
  void send_first(std::deque<Pending>& queue);
  void answered(std::uint64_t number, const Result<http::Response>& answer);
  // Drops it on a later turn: it may be the one whose callback runs.
  void retire(std::unique_ptr<http::Call> call);

  ports::Lane& lane_;
  const SubscriptionOptions options_;
  const std::function<void(ByteView)> on_event_;
  const std::function<void(const Ending&)> on_ended_;
  http::Client client_;
  ports::HostPort server_;
  int unanswered_ = 0;  // attempts at server_ that timed out, since its last response
  bool has_head_ = false;
  std::string stream_id_;
  std::optional<Ending> refusal_;  // an answer whose text is coming
  std::unique_ptr<http::Call> stream_;
  std::shared_ptr<Decoder> decoder_;  // of the present subscription; shared with who reads by it
  std::deque<Pending> ordered_;
  std::deque<Pending> concurrent_;
  std::map<std::string, std::deque<Pending>> behind_;  // by each key that is queued or in flight
  std::map<std::uint64_t, Pending> in_flight_;
  bool is_ordered_in_flight_ = false;
  std::uint64_t sent_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::mesosclient
