// Gathers numbers, and sends them to a scheduler now and then; sooner where a trial waits for them.
// Where nothing is called nothing is sent. What no scheduler takes is dropped: it would be old.
//
// Threads  Confined to its Lane.
// Memory   The numbers of at most keys_max pairs.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "network/names/calls/tally.h"
#include "platform/access/seal.h"
#include "platform/http/client.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::names::calls {

struct Pace {
  Duration usual = Duration::seconds(5);
  Duration in_trial = Duration::seconds(1);
};

class Reporter final : public Sink {
 public:
  // nullopt: there is none at the moment.
  using Scheduler = std::function<std::optional<ports::HostPort>()>;

  Reporter(ports::Lane& lane, ports::Network& network, const ports::Tls& tls, Scheduler scheduler,
           Pace pace = {});
  ~Reporter() override;

  void vouch_by(access::Voucher vouch) { vouch_ = std::move(vouch); }
  void add(const Key& key, const Numbers& numbers) override;

 private:
  void send_within(Duration time);
  void send();

  ports::Lane& lane_;
  http::Client client_;
  const Scheduler scheduler_;
  const Pace pace_;
  access::Voucher vouch_;
  Tally gathered_;
  Tally leaving_;
  std::unique_ptr<http::Call> call_;
  Instant due_ = Instant::max();
  ports::TimerId timer_;
  ports::Scope scope_;
};

}  // namespace synod::names::calls
