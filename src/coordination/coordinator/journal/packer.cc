#include "coordination/coordinator/journal/packer.h"

#include <utility>

#include "platform/base/check.h"
#include "platform/ports/post.h"

namespace synod::coordinator {

Bytes Packer::begin(const storage::SnapshotId& id, const storage::SnapshotOptions& options) {
  SYNOD_CHECK(!busy_);
  work_ = std::make_shared<Work>(Work{storage::SnapshotEncoder(id, options), {}, false, {}});
  return work_->encoder.header();
}

void Packer::pack(std::vector<Bytes> slices, Packed packed) {
  work_->slices = std::move(slices);
  start(std::move(packed));
}

void Packer::end(Packed packed) {
  work_->last = true;
  start(std::move(packed));
}

void Packer::start(Packed packed) {
  SYNOD_CHECK(!busy_);
  busy_ = true;
  const std::function<void()> back = scope_.wrap([this, packed = std::move(packed)] {
    busy_ = false;
    packed(std::exchange(work_->file_bytes, {}));
  });
  post_surely(home_, away_, [work = work_, &home = home_, &away = away_, back] {
    for (const Bytes& slice : std::exchange(work->slices, {})) {
      work->file_bytes += work->encoder.append(slice);
    }
    if (work->last) {
      work->file_bytes += work->encoder.end();
    }
    post_surely(away, home, back);
  });
}

}  // namespace synod::coordinator
