// What a coordinator's Edge and Engine say to each other.
//
//   Edge   -> Engine  EdgeMessage through a Sender: writes, syncs, touches
//   Engine -> Edge    InboxItem through the edge's inbox (shared.h), then a Wake through a Sender
//
// Exactly once  The edge holds a write until its result comes and is the only one that sends it
//               again: the engine keeps nothing that a lost leader, link or queue could lose. When
//               the way to the leader is a new one (PathRenewed) the edge submits all its
//               unanswered writes again, in order for each session; apply skips repeats.
//               A result is matched by (session, generation, sequence), or (session, nonce) for
//               create and attach, never by xid.
// Bounds        A Sender that says false has lost the message. For an edge that is the same as a
//               lost path: it submits again after its next PathRenewed or 100 ms.
#pragma once

#include <cstdint>
#include <memory>
#include <variant>
#include <vector>

#include "coordination/coordinator/messages/early_reads.h"
#include "coordination/coordinator/messages/etcd_metrics.h"
#include "coordination/znode/state.h"
#include "platform/base/bytes.h"
#include "platform/base/ids.h"
#include "platform/base/one_of.h"

namespace synod::coordinator {

// Which of a coordinator's edges; also its place at the gate. Those of the keyspace, if any, follow
// the others, and share their Lanes and places.
using EdgeIndex = std::uint32_t;

// ---- Edge -> Engine

// A command for the log. `command` is znode::encode_command of one that is not the leader's own.
// session, generation, sequence and nonce repeat what it holds, so that the engine decodes nothing.
struct Submit {
  EdgeIndex edge = 0;
  SessionId session;
  Generation generation;
  Sequence sequence;        // 0 for create and attach
  std::uint64_t nonce = 0;  // create and attach
  Bytes command;
  SharedEarlyReads reads;  // to be answered before it is applied; nullptr: none
};
// A linearizable barrier: Synced follows when this replica has applied everything that was chosen
// anywhere before the request, and not before the replica has applied the session's own writes that
// were answered before.
struct SyncRequest {
  EdgeIndex edge = 0;
  std::uint64_t ticket = 0;  // the edge's own
};
// These sessions were heard from since the last Touch. Every edge sends one about each third of
// the shortest session timeout allowed, when there is something to say.
struct Touch {
  EdgeIndex edge = 0;
  std::vector<SessionId> sessions;
};
// For Shared::token_uses: the client's next connection may reach another edge.
struct TokenUsed {
  Bytes signature;
  WallTime valid_until;
};
// To the leader. Ignored unless the successor is connected, caught up and votes.
struct MoveLeader {
  NodeId successor;
};
// For Shared::etcd_metrics: any edge may be asked for the sum.
struct CallsCounted {
  EdgeIndex edge = 0;
  EtcdCallCounts counts;
};
using EdgeMessage = std::variant<Submit, SyncRequest, Touch, TokenUsed, MoveLeader, CallsCounted>;

// ---- Engine -> Edge

// The outcome of a command that this edge submitted. Its triggers and session effects stand before
// it in the inbox.
struct Applied {
  SessionId session;
  Generation generation;  // as submitted
  Sequence sequence;      // as submitted
  std::uint64_t nonce = 0;
  znode::Outcome outcome;
};
// The reads that a Submit took along, in the state just before it. Stands before its triggers.
struct ReadsAnswered {
  SessionId session;
  Generation generation;
  std::uint64_t first = 0;     // as submitted
  std::vector<Bytes> answers;  // frames; an empty one has grown too large
};
// For every edge: a change that connections may watch.
struct Fired {
  znode::Trigger trigger;
  Zxid zxid;
};
// For every edge.
struct SessionChanged {
  znode::SessionEffect effect;
};
// What was submitted and is unanswered may be lost: submit it again. Also sent first when the
// engine has recovered.
struct PathRenewed {
  std::uint64_t number = 0;  // rises
};
struct Synced {
  std::uint64_t ticket = 0;
  bool ok = false;  // false: no leader could be asked; ask again, or tell the client
};
// The state was replaced by a snapshot: it is newer, but which changes led to it is unknown. An
// edge treats every watch as setWatches at last_zxid does, and every session's connection as moved
// or closed if the new state says so. Unanswered writes are submitted again (repeats tell that
// their results are lost: the edge closes those connections).
struct StateReplaced {
  Zxid before;
};
// As Applied, of a znode::KeyCommand.
struct KeysApplied {
  SessionId writer;
  Sequence sequence;
  std::shared_ptr<const keyspace::Outcome> outcome;
};

// For the edges of the keyspace: its revision has risen. Not repeated until their inbox is emptied.
struct KeysChanged {};

SYNOD_ONE_OF(InboxItem, Applied, ReadsAnswered, Fired, SessionChanged, PathRenewed, Synced,
             StateReplaced, KeysApplied, KeysChanged);

// "Your inbox has something": sent when it was empty.
struct Wake {};

}  // namespace synod::coordinator
