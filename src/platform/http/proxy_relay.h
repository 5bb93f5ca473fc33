// Forwards requests to another server of the cluster, and its responses back. Bodies are streamed
// in both directions, no faster than the slower side takes them.
//
// Of a request only the end-to-end fields that describe its content are forwarded: never
// credentials or cookies. Of a response all end-to-end fields are (framing.h), except for CORS.
//
// Threads  Confined to its Lane.
// Memory   About 1 MiB for each direction of a request in progress. Destroying it abandons those.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "platform/base/instant.h"
#include "platform/http/client.h"
#include "platform/http/server.h"
#include "platform/ports/scope.h"

namespace synod::http {

class Relay {
 public:
  struct Upstream {
    ports::HostPort to;
    std::string target;    // empty: that of the request
    Headers headers = {};  // set on the forwarded request
    Duration timeout = Duration::seconds(std::int64_t{365} * 24 * 3600);  // until the response head
    Duration connect_timeout = Duration::seconds(5);
    // May edit the head, or return a whole response to be sent in its place.
    std::function<std::optional<Response>(Response& head)> on_head = {};
    // No response came. With ErrorCode::refused the request never arrived. Default: 502.
    std::function<void(const Error&, Responder)> on_failure = {};
    // Polled every second. A value ends the response, and is the last piece of its body.
    std::function<std::optional<Bytes>()> why_over = {};
    // Polled until the response head: a frozen server's kernel keeps its connections open.
    std::function<bool()> is_gone = {};
  };

  Relay(ports::Lane& lane, ports::Network& network, const ports::Tls& tls = {});
  ~Relay();
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  void forward(Upstream upstream, const Request& request, Responder responder);

 private:
  struct Exchange;

  void forget(std::uint64_t number);
  void judge_later();
  void on_head(Exchange& exchange, const Response& head);
  static void on_body(Exchange& exchange, ByteView piece);
  void on_end(Exchange& exchange, const Status& end);

  ports::Lane& lane_;
  Client client_;
  std::map<std::uint64_t, std::unique_ptr<Exchange>> exchanges_;
  std::uint64_t made_ = 0;
  bool judges_ = false;  // has a timer for it
  ports::Scope scope_;
};

}  // namespace synod::http
