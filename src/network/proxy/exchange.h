// One request on its way to an instance, and its response on the way back.
//
// A request is repeated at another instance if it is safe (GET, HEAD or OPTIONS without a body) and
// got no response, or if the instance is known not to have processed it.
//
// An app that does not read a body takes it for the next request. So an HTTP/1 connection is reused
// after a routed request with a body only if the whole body was checked before it was sent, and
// then only for the same client address. To that end short bodies are held until they are complete.
//
// Memory   Of the body what the instance has not taken; the Downstream bounds it by is_congested().
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "network/proxy/applied_rule.h"
#include "network/proxy/context.h"
#include "network/proxy/upstream.h"

namespace synod::proxy {

// The client's side of one request. It keeps the Exchange alive during each call.
class Downstream {
 public:
  virtual ~Downstream() = default;
  virtual std::string_view protocol() const = 0;
  virtual void send_interim(const http::Response& head) = 0;
  // False, and nothing is sent, if it is no valid response to the request.
  virtual bool send_head(const http::ProxiedRequest& request, const http::Response& head,
                         bool is_last) = 0;
  virtual void send_body(ByteView piece) = 0;
  // Writes what the calls above may have gathered. False: the client is behind, and the Exchange
  // waits for resume().
  virtual bool flush() = 0;
  // The Exchange takes more of the body.
  virtual void resume_request() = 0;
  // Each is the last call.
  virtual void finish(const http::Headers& trailers) = 0;
  virtual void abort() = 0;
  // Like abort(), but what the client has not taken is dropped, and it sees an error.
  virtual void reset() { abort(); }
};

class Exchange final : public UpstreamHandler, public Disposable {
 public:
  // A request without a method is a tunnel.
  Exchange(Context& context, const Client& client, Downstream& downstream,
           http::ProxiedRequest request);

  // After write() and end_body() for what has arrived so far. Later calls do nothing.
  void start();
  // More of the body, or of a tunnel.
  void write(ByteView piece);
  void end_body(const http::Headers& trailers);
  bool is_congested() const;
  // The client has closed its side: it has left, or it only waits for the response.
  void end_input();
  // The client has taken what was sent.
  void resume();
  // The client is slow, but not silent.
  void touch() { is_active_ = true; }
  // Responds with the status if it still can, and else aborts.
  void fail(int status, const std::string& why);
  // The client is gone. The Downstream is not called any more.
  void cancel();
  void tick(Instant now);

 private:
  void on_interim(const http::Response& head) override;
  void on_head(const http::Response& head, bool is_last) override;
  void on_body(ByteView piece) override;
  void on_input_handled() override;
  void on_end(const http::Headers& trailers) override;
  void on_failed(UpstreamFailure failure) override;
  void on_request_taken() override;

  bool is_tunnel() const { return request_.method.empty(); }
  bool is_safe() const;
  bool is_repeatable() const { return is_safe() && !request_.has_body(); }
  std::string connection_owner() const;
  bool may_keep_connection() const;
  const names::core::Instance* choose_instance(Instant now) const;
  bool has_other_instance(Instant now) const;

  Result<Destination, http::Response> route();
  void begin_attempt(Instant now);
  // `status` 0: there was none.
  bool retry_by_rule(int status);
  void connect(Instant now);
  void on_dialed(Result<Dialed> dialed);
  void send(Upstream& upstream, const names::core::Instance& instance);
  void repeat(bool avoids_instance);
  void respond(http::Response response);
  void pass_on_end_of_input();
  void check_silence(Instant now);
  void release_upstream();
  void judge_instance(bool has_failed);
  names::calls::Pair pair(names::calls::Kind kind) const;
  void report(int status);
  void conclude();

  Context& context_;
  const Client& client_;
  Downstream& downstream_;
  http::ProxiedRequest request_;
  Destination to_;
  std::optional<AppliedRule> rule_;
  const Instant began_;
  Instant active_at_;
  std::set<std::string> excluded_;
  std::unique_ptr<Dialer> dialer_;
  Upstream* upstream_ = nullptr;
  std::string instance_;
  names::core::Outliers::Pending pending_;  // until the head of the response
  Instant sent_at_;                         // the whole request
  std::uint64_t trial_ = 0;
  Bytes body_;  // from its start, until it is sent and cannot be needed again
  std::optional<http::Headers> trailers_;  // nullopt: the body has not ended
  std::uint64_t body_size_ = 0;
  std::uint64_t bytes_out_ = 0;
  int status_ = 0;
  int repeats_ = 0;
  int interims_ = 0;
  int silences_at_send_ = 0;
  int ticks_since_end_of_input_ = -1;
  bool is_started_ = false;
  bool is_held_ = false;
  bool is_http2_ = false;  // towards the instance
  bool is_bound_ = false;  // see Client::bound
  bool is_reused_ = false;
  bool is_body_kept_ = true;
  bool is_active_ = false;  // since the last tick
  bool is_reported_ = false;
  bool is_reported_overdue_ = false;
  bool is_over_ = false;
};

}  // namespace synod::proxy
