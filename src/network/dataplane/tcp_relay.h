// A caller's connection and, once one has accepted it, an instance's: bytes and half-closes pass
// both ways. What it carries is counted (network/names/calls/carried.h).
//
// Threads  Confined to its Lane.
// Memory   What one side has not taken yet, up to a bound at which the other is paused.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "network/names/calls/carried.h"
#include "network/proxy/dialer.h"
#include "network/proxy/loss_watch.h"

namespace synod::dataplane {

class TcpRelay {
 public:
  // `from`: the calling app, or "". `ended` is called once, and must not destroy the relay.
  TcpRelay(const proxy::Cluster& cluster, proxy::LossWatch& losses, const proxy::Destination& to,
           std::unique_ptr<ports::Stream> caller, const std::string& from,
           names::calls::Sink& counts, std::function<void()> ended);
  ~TcpRelay() { carried_.end(); }

 private:
  struct Side final : ports::StreamHandler {
    explicit Side(TcpRelay& relay) : owner(relay) {}
    bool is_caller() const { return this == &owner.caller_; }
    Side& other() { return is_caller() ? owner.instance_ : owner.caller_; }

    void on_bytes(ByteView bytes) override;
    void on_drained() override;
    void on_eof() override;
    void on_closed(const Error& reason) override;

    TcpRelay& owner;
    std::unique_ptr<ports::Stream> stream;
    bool has_eof = false;
    bool is_closed = false;
  };

  void on_dialed(Result<proxy::Dialed> dialed);

  ports::Lane& lane_;
  proxy::LossWatch& losses_;
  const std::string app_;
  const std::function<void()> ended_;
  names::calls::Carried carried_;
  Side caller_{*this};
  Side instance_{*this};
  std::unique_ptr<proxy::LossWatch::Registration> watch_;
  proxy::Dialer dialer_;
};

}  // namespace synod::dataplane
