// The connection that this node dials to one other, again and again (links.h).
//
// Its name is looked up anew for each attempt, at most once a second: containers and pods come back
// with another address, and the old one may belong to somebody else by then. Of several addresses
// each has its turn. Where no lookup answers, the last address counts.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordination/coordinator/peer/links.h"
#include "platform/base/backoff.h"

namespace synod::coordinator::peer {

struct OutgoingOwner {
  std::function<Hello()> hello;
  std::function<std::string(const Hello&)> objection;
  std::function<void()> on_up;
  std::function<void(bool refused)> on_down;
  std::function<void(Duration)> on_round_trip;
};

class Links::Outgoing final : public ports::StreamHandler {
 public:
  Outgoing(ports::Lane& lane, ports::Network& network, const LinksOptions& options, NodeId peer,
           ports::HostPort endpoint, OutgoingOwner owner);
  ~Outgoing() override;

  bool send(const PeerMessage& message);
  // It has dialled us: no need to wait for the next attempt.
  void peer_is_there();
  bool up() const { return up_; }

  std::size_t buffered() const { return stream_ == nullptr ? 0 : stream_->buffered(); }

 private:
  void on_bytes(ByteView bytes) override;
  void on_eof() override;
  void on_closed(const Error& reason) override;

  void dial();
  void dial_next();
  void dial_at(const ports::Address& address);
  void connected(std::unique_ptr<ports::Stream> stream);
  void failed(const Error& error);
  void take(const Frame& frame);
  void drop(const std::string& why);
  void redial(Duration delay);
  void redial_later();
  bool has_lived();
  void ping();

  ports::Lane& lane_;
  ports::Network& network_;
  const LinksOptions& options_;
  NodeId peer_;
  ports::HostPort endpoint_;
  OutgoingOwner owner_;
  std::vector<ports::Address> addresses_;  // as last resolved
  Instant resolved_;
  bool resolving_ = false;
  std::size_t attempt_ = 0;                // which of them is next
  ports::Address dialled_;                 // last
  std::optional<ports::Address> reached_;  // where it was last up
  std::unique_ptr<ports::Dial> dial_;
  std::unique_ptr<ports::Stream> stream_;
  std::unique_ptr<ports::Stream> ended_;  // until the next turn, and never beyond its handler
  FrameReader reader_;
  bool up_ = false;
  Instant heard_;
  Instant greeted_;
  std::deque<Instant> pings_;  // that are not answered yet
  Instant up_since_;
  Backoff backoff_;
  int dial_timeouts_ = 0;       // since the last pong or prompt hello
  int silences_ = 0;            // the same
  int quick_redials_ = 0;       // that are left
  std::set<std::string> said_;  // complaints since it was up: each is made once
  ports::TimerId ping_timer_;
  ports::TimerId redial_timer_;
  ports::Scope scope_;
};

}  // namespace synod::coordinator::peer
