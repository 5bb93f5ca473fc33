// Builds a State from the bytes of a snapshot, piece by piece.
//
// Errors  Total: bytes that no State could have written end in Error{malformed} or {corrupt}, and
//         nothing is left behind. The digest in the trailer must agree.
// Memory  The state under construction, and at most one record that is not whole yet.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "coordination/znode/node_maker.h"
#include "coordination/znode/state.h"
#include "platform/base/bytes.h"
#include "platform/base/result.h"

namespace synod::keyspace {
class SnapshotLoader;
}

namespace synod::znode {

class Loader {
 public:
  explicit Loader(State::Options options);
  ~Loader();

  // Pieces may be cut anywhere. After an error only destruction is left.
  Status feed(ByteView bytes);
  // The same, with nodes that were made elsewhere (node_maker.h).
  Status feed(SnapshotPiece piece);
  // Once, after the last piece.
  Result<State> finish();
  // The same for records that no State wrote: without a trailer, so without a digest to agree with.
  Result<State> finish_foreign();

 private:
  struct Level {
    Node* node;
    std::size_t path_size;  // 0 for the root
    bool ephemeral;
    std::uint32_t descendants;  // so far
    std::uint64_t data_bytes;   // theirs
    std::size_t own_bytes;      // the node's
  };

  Status record(ByteView bytes);
  Status header(ByteReader& in);
  Status session(ByteReader& in);
  Status node(ByteReader& in);
  Status place(std::string_view path, MadeNode made);
  void leave_level();
  Status trailer(ByteReader& in);

  State state_;
  std::unique_ptr<keyspace::SnapshotLoader> keys_;
  Bytes waiting_;
  std::vector<Level> levels_;  // from the root to the node that came last
  std::string last_path_;
  bool header_seen_ = false;
  bool trailer_seen_ = false;
};

}  // namespace synod::znode
