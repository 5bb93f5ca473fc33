// What the servers of a ZooKeeper ensemble say to each other, as an observer hears it: packets one
// behind the other, and behind SNAP a whole tree.
//
//   reader.feed(bytes);
//   while (...) { Result<std::optional<Arrival>> arrived = reader.next(); ... }
//
// Source  Apache ZooKeeper 3.9: QuorumPacket, Leader, LearnerHandler.
// Errors  malformed: a length that nothing honest has. Total: any bytes end in arrivals, in waiting
//         for more, or there.
// Purity  Pure. Memory: one packet, or one node of the tree, that is not whole yet.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "coordination/zkwire/records.h"
#include "platform/base/bytes.h"
#include "platform/base/ids.h"
#include "platform/base/result.h"

namespace synod::zkdata {

// Frozen: ZooKeeper's. Those that only voters meet are left out.
enum class PacketType : std::int32_t {
  proposal = 2,
  ack = 3,
  commit = 4,
  ping = 5,
  revalidate = 6,
  sync = 7,
  inform = 8,
  commit_and_activate = 9,
  new_leader = 10,
  up_to_date = 12,
  diff = 13,
  trunc = 14,
  snap = 15,
  observer_info = 16,
  leader_info = 17,
  ack_epoch = 18,
  inform_and_activate = 19,
};

struct Packet {
  PacketType type = PacketType::ping;
  Zxid zxid;
  zkwire::Buffer data;

  friend bool operator==(const Packet&, const Packet&) = default;
};

Bytes encode(const Packet& packet);

// The next bytes of the tree behind SNAP, as snapshots have them: sessions, access lists, nodes.
struct TreeBytes {
  Bytes bytes;

  friend bool operator==(const TreeBytes&, const TreeBytes&) = default;
};
struct TreeEnd {
  friend bool operator==(const TreeEnd&, const TreeEnd&) = default;
};

using Arrival = std::variant<Packet, TreeBytes, TreeEnd>;

class PacketReader {
 public:
  void feed(ByteView bytes);
  // nullopt: more must come. After an error only destruction is left.
  Result<std::optional<Arrival>> next();

 private:
  enum class Part { packets, session_count, sessions, list_count, lists, nodes, signature };

  Result<std::optional<Arrival>> next_packet();
  Result<std::optional<Arrival>> next_of_tree();
  // The size of the next item of the tree; 0: it is not whole.
  Result<std::size_t> item_size(ByteView rest);
  ByteView rest() const { return ByteView(waiting_).substr(at_); }

  Bytes waiting_;
  std::size_t at_ = 0;  // read through here
  Part part_ = Part::packets;
  std::int32_t left_ = 0;  // sessions or lists to come
};

}  // namespace synod::zkdata
