// The connection to whoever leads a ZooKeeper ensemble: found by knocking, kept up, and made again
// after a change of leader.
//
// Only the leader listens on its quorum port, so no election is listened to. What is heard goes to
// the Lane of the Store in pieces; pings are answered here at once, whatever that Lane is doing.
//
// Order    What one connection heard comes whole and in order. After `start_over` nothing more of
//          that connection counts, and the next one asks for a whole tree.
// Threads  Confined to its Lane.
// Memory   What the Store has not taken yet; beyond a limit nothing more is read.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coordination/zkdata/observer.h"
#include "platform/base/ids.h"
#include "platform/base/instant.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/outbox.h"
#include "platform/ports/scope.h"
#include "platform/ports/sender.h"
#include "platform/ports/stream.h"

namespace synod::mirror {

// To the Store's Lane.
struct Heard {
  std::uint64_t connection = 0;
  Zxid asked_behind;  // this connection began behind that transaction
  std::size_t size_bytes = 0;
  std::vector<zkdata::ObserverEffect> effects;
  bool parted = false;  // the connection has ended
};

// Its answer to each.
struct Taken {
  std::uint64_t connection = 0;
  std::size_t size_bytes = 0;
  bool start_over = false;
};

struct FollowerOptions {
  std::vector<ports::HostPort> servers;  // their quorum ports
  std::int64_t id = 0;                   // that no server has
  ports::Tls tls;
  bool checks_hosts = true;  // by TLS: the certificate must be for the host that is dialled
};

class Follower final : public ports::StreamHandler {
 public:
  // `held`: the last transaction that the Store has.
  Follower(ports::Lane& lane, ports::Network& network, FollowerOptions options, Zxid held,
           ports::Sender<Heard> to);
  ~Follower() override;

  void on_taken(const Taken& taken);

  void on_bytes(ByteView bytes) override;
  void on_eof() override;
  void on_closed(const Error& reason) override;

 private:
  void knock();
  void dial(const ports::HostPort& server, const ports::Address& address);
  void refused(const Error& error);
  void begin(const ports::HostPort& server, std::unique_ptr<ports::Stream> stream);
  void part(const std::string& why);
  void hold(const zkdata::ObserverEffect& effect);
  void listen_for_silence();

  ports::Lane& lane_;
  ports::Network& network_;
  FollowerOptions options_;
  Zxid held_;
  Zxid tree_zxid_;  // of the tree that is coming
  ports::Outbox<Heard> to_;

  std::size_t next_ = 0;  // whom to knock at
  std::string last_refusal_;
  int dial_timeouts_ = 0;  // since a server was reached
  std::unique_ptr<ports::Dial> dial_;
  std::unique_ptr<ports::Stream> stream_;
  std::optional<zkdata::Observer> observer_;
  std::uint64_t connection_ = 0;
  Zxid asked_behind_;
  std::string leader_;
  Instant heard_at_;
  std::size_t waiting_size_bytes_ = 0;
  bool paused_ = false;
  bool answered_ = false;  // on this connection
  bool joined_ = false;
  ports::Scope scope_;
};

}  // namespace synod::mirror
