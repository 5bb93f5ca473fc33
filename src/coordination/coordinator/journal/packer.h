// Makes the file of a snapshot out of its content on a Lane of its own: compressing and hashing
// take a millisecond a chunk, for which the journal's Lane would hold up the flushes of writes.
//
//   Bytes header = packer.begin(id, options);
//   packer.pack(slices, [](Bytes file_bytes) { ... });  // on the home Lane; one at a time
//   packer.end([](Bytes file_bytes) { ... });           // then ref()
//
// Threads  Confined to its home Lane; the work itself is done on the other one, which may be the
//          same. What is under way when the Packer goes is dropped.
// Memory   The slices given, one chunk and what was made of them.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "coordination/storage/snapshot_file.h"
#include "platform/base/bytes.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::coordinator {

class Packer {
 public:
  using Packed = std::function<void(Bytes)>;

  Packer(ports::Lane& home, ports::Lane& away) : home_(home), away_(away) {}

  // Not while busy().
  Bytes begin(const storage::SnapshotId& id, const storage::SnapshotOptions& options);
  void pack(std::vector<Bytes> slices, Packed packed);
  void end(Packed packed);

  // From pack() or end() until `packed` is called.
  bool busy() const { return busy_; }
  // After end().
  storage::SnapshotRef ref() const { return work_->encoder.ref(); }

 private:
  // Touched by one Lane at a time: by the other one while busy().
  struct Work {
    storage::SnapshotEncoder encoder;
    std::vector<Bytes> slices;
    bool last = false;
    Bytes file_bytes;
  };

  void start(Packed packed);

  ports::Lane& home_;
  ports::Lane& away_;
  std::shared_ptr<Work> work_;
  bool busy_ = false;
  ports::Scope scope_;
};

}  // namespace synod::coordinator
