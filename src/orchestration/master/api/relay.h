// Hands requests on to whoever knows the answer, and that back: callers need to reach one master
// only. Bodies go both ways as they come, and no faster than the slower side takes them.
//
// Threads  Confined to its Lane.
// Memory   Per request under way, at most two buffers of piece_bytes_max and what is in the kernel.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "platform/access/seal.h"
#include "platform/base/instant.h"
#include "platform/http/client.h"
#include "platform/http/server.h"
#include "platform/ports/scope.h"

namespace synod::master {

inline constexpr char agent_proxy_path[] = "/synod/v1/agents/";

class Relay {
 public:
  // Whom to ask, and for what.
  struct Way {
    ports::HostPort to;
    std::string whom;               // in words: "the agent"
    std::string target;             // there
    http::Headers shows;            // who we are, or what else it must know
    bool is_told_for_whom = false;  // one that reads the registry, as masters and schedulers do
    Duration patience = Duration::seconds(365 * 24 * 3600);  // until its answer begins
    int status_when_refused = 502;  // nobody listens there: it has surely not heard of it
    // Asked every second: what the caller reads last if they may not go on; nullopt: they may.
    std::function<std::optional<Bytes>()> why_over = {};
  };

  Relay(ports::Lane& lane, ports::Network& network, const ports::Tls& tls);
  ~Relay();
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  void vouch_by(access::Voucher vouch) { vouch_ = std::move(vouch); }

  void pass(Way way, const http::Request& request, http::Responder responder);

 private:
  struct Exchange;

  void forget(std::uint64_t number);
  void judge_later();
  void on_head(Exchange& exchange, const http::Response& head);
  void on_body(Exchange& exchange, ByteView piece);
  void on_end(Exchange& exchange, const Status& end);

  ports::Lane& lane_;
  http::Client client_;
  access::Voucher vouch_;
  std::map<std::uint64_t, std::unique_ptr<Exchange>> exchanges_;
  std::uint64_t made_ = 0;
  bool judges_ = false;  // has a timer for it
  ports::Scope scope_;
};

}  // namespace synod::master
