#include "coordination/coordinator/journal/packer.h"

#include <utility>

#include "platform/base/check.h"
#include "platform/ports/submit.h"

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
  auto back = scope_.wrap([this, packed = std::move(packed)] {
    busy_ = false;
    packed(std::exchange(work_->file_bytes, {}));
  });
  ports::submit(
      home_, away_,
      [work = work_] {
        for (const Bytes& slice : std::exchange(work->slices, {})) {
          work->file_bytes += work->encoder.append(slice);
        }
        if (work->last) {
          work->file_bytes += work->encoder.end();
        }
      },
      std::move(back));
}

}  // namespace synod::coordinator
