// One connection to the leader of a ZooKeeper ensemble, as an observer that only listens: it joins,
// hears each transaction, answers pings, and asks for nothing.
//
//   Observer observer(id, held);              // the last transaction that we have
//   send(observer.greeting());
//   observer.step(received, effects);         // for all that comes
//
// It never says which sessions it has seen, and never takes one over: servers would believe it.
//
// Source  Apache ZooKeeper 3.9: Learner, Observer, LearnerHandler.
// Errors  malformed, unsupported: what the leader says makes no sense here. The connection is of no
//         use any more.
// Purity  Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <variant>
#include <vector>

#include "coordination/zkdata/quorum_packet.h"
#include "platform/base/bytes.h"
#include "platform/base/ids.h"
#include "platform/base/result.h"

namespace synod::zkdata {

struct Send {
  Bytes bytes;
  friend bool operator==(const Send&, const Send&) = default;
};
// What we hold is worth nothing to this ensemble: a whole tree follows, as of this transaction or a
// little later, or the next connection must ask for one.
struct TreeBegins {
  Zxid zxid;
  friend bool operator==(const TreeBegins&, const TreeBegins&) = default;
};
struct HeldTooMuch {
  friend bool operator==(const HeldTooMuch&, const HeldTooMuch&) = default;
};
// As the entry of a log has it.
struct Transaction {
  Zxid zxid;
  Bytes bytes;
  friend bool operator==(const Transaction&, const Transaction&) = default;
};
// From now on transactions come as they happen.
struct Joined {
  std::string config;  // the text of /zookeeper/config
  friend bool operator==(const Joined&, const Joined&) = default;
};
struct Pinged {
  Zxid proposed;  // may never be chosen
  friend bool operator==(const Pinged&, const Pinged&) = default;
};

using ObserverEffect =
    std::variant<Send, TreeBegins, TreeBytes, TreeEnd, HeldTooMuch, Transaction, Joined, Pinged>;

class Observer {
 public:
  // `id`: one that no server has; a voter's would count as that voter.
  Observer(std::int64_t id, Zxid held) : id_(id), held_(held) {}

  Bytes greeting() const;
  Status step(ByteView received, std::vector<ObserverEffect>& effects);

 private:
  Status hear(Packet packet, std::vector<ObserverEffect>& effects);
  Status hear_commit(Zxid zxid, std::vector<ObserverEffect>& effects);

  std::int64_t id_;
  Zxid held_;
  PacketReader reader_;
  std::deque<Transaction> proposed_;  // missed, and to be committed in order
  std::string config_;
  bool acknowledged_ = false;
};

}  // namespace synod::zkdata
