// The part of loading a snapshot that needs no tree, apart from it: reading records, making nodes,
// hashing. That is most of the work, and another thread than the Loader's can do it for some pieces
// while the Loader does it for others.
//
//   NodeMaker maker;                                     // on one thread
//   SnapshotPiece piece = maker.take(bytes, make);       // every piece, in order
//   loader.feed(std::move(piece));                       // on the other one
//
// Errors  None: what is malformed is left as it is, for the Loader to find.
// Purity  Pure. Memory: the piece and its nodes.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "coordination/znode/tree.h"
#include "platform/base/bytes.h"

namespace synod::znode {

// Moved only: it may hold nodes.
struct SnapshotPiece {
  SnapshotPiece() = default;
  SnapshotPiece(SnapshotPiece&&) = default;
  SnapshotPiece& operator=(SnapshotPiece&&) = default;

  struct PlacedNode {
    std::uint32_t path_offset = 0;  // in `bytes`
    std::uint32_t path_size = 0;
    MadeNode made;
  };

  Bytes bytes;
  // The nodes of the records in [begin, end).
  std::vector<PlacedNode> nodes;
  std::size_t begin = 0;
  std::size_t end = 0;
};

class NodeMaker {
 public:
  // With `make` as many nodes as follow each other in the piece are made; else it stays as it is.
  SnapshotPiece take(Bytes bytes, bool make);

 private:
  // Moves past the record that began in an earlier piece. The offset of the next one.
  std::size_t finish_record(ByteView bytes);

  Bytes length_;               // of a record whose length itself was cut
  std::uint64_t missing_ = 0;  // bytes of the record under way
};

// One record of a node but for its tag; nothing if it is malformed. `path` is part of `in`.
std::optional<MadeNode> make_node(ByteReader& in, std::string_view& path);

}  // namespace synod::znode
