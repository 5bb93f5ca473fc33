// A snapshot as Apache ZooKeeper 3.8 to 3.10 loads it.
//
//   Bytes file;
//   write_snapshot(state, [&file](ByteView piece) { file += piece; return Status(); });
//   // to be called snapshot_name(state.last_zxid()), in version-2
//
// Source  Apache ZooKeeper 3.9: FileSnap, DataTree.serialize.
// Errors  Those of the sink alone.
// Purity  Pure. The state must not change meanwhile: on another Lane, hold its Gate.
// Memory  Pieces of about a MiB; the sink copies what it keeps.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "coordination/zkdata/node_numbers.h"
#include "coordination/zkwire/jute.h"
#include "coordination/znode/state.h"
#include "platform/base/bytes.h"
#include "platform/base/ids.h"
#include "platform/base/result.h"

namespace synod::zkdata {

// The next bytes of the file. An error ends the writing.
using SnapshotSink = std::function<Status(ByteView)>;

// Everything clients see: sessions with their timeouts, nodes with all their fields, access lists,
// the last zxid, the digest. ZooKeeper has no place for a session's password: it makes it of the
// id, so that only sessions which it began itself (data_tree.h, password_of) can go on there.
Status write_snapshot(const znode::State& state, const SnapshotSink& sink);

// "snapshot.10000000a".
std::string snapshot_name(Zxid last);

// The same from parts, in this order: sessions, access lists, each node behind its parent, finish.
class SnapshotWriter {
 public:
  explicit SnapshotWriter(SnapshotSink sink);

  using Sessions = std::vector<std::pair<std::int64_t, std::int32_t>>;  // and their timeouts
  using AccessLists = std::vector<std::pair<std::int64_t, const zkwire::AclList*>>;  // ids from 1
  void sessions(const Sessions& all);
  void access_lists(const AccessLists& all);
  // `acl`: an id of the table, or -1 for the open list.
  Status node(std::string_view path, const std::optional<ByteView>& data, std::int64_t acl,
              const NodeNumbers& numbers);
  // Instead of all these: the next bytes of them, as servers send them to each other.
  Status ready(ByteView piece);
  // `digest`: of the whole tree; nothing: not told.
  Status finish(Zxid last, const std::optional<std::uint64_t>& digest);

 private:
  Status flush();
  Status sum_up();

  SnapshotSink sink_;
  zkwire::JuteWriter out_;
  std::uint32_t checksum_ = 1;
};

}  // namespace synod::zkdata
