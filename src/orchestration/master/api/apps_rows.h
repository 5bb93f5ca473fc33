// What the leading scheduler of apps knows, asked for when somebody looks: what changed of its
// rows, and single documents. Its answers are handed on as they came: reading them takes time.
//
// Threads  Confined to its Lane.
// Memory   One connection; destroying it abandons questions under way.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "platform/access/seal.h"
#include "platform/http/client.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::master {

class AppsRows {
 public:
  using Answered = std::function<void(Result<Bytes>)>;

  AppsRows(ports::Lane& lane, ports::Network& network, const ports::Tls& tls)
      : lane_(lane), client_(lane, network, {.tls = tls}) {}

  void vouch_by(access::Voucher vouch) { vouch_ = std::move(vouch); }

  // What changed behind `number`, up to some size, within a second; "" if it was asked just now.
  void look(const ports::HostPort& leader, const std::string& number, Answered answered);
  // There is more: the next look() asks at once.
  void look_on() { looked_at_ = Instant(); }
  // One document. With a body of JSON it is a POST.
  void ask(const ports::HostPort& leader, const std::string& target, Answered answered,
           Bytes body = {});

 private:
  ports::Lane& lane_;
  http::Client client_;
  access::Voucher vouch_;
  Instant looked_at_;
  std::map<std::uint64_t, std::unique_ptr<http::Call>> calls_;
  std::uint64_t asked_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::master
