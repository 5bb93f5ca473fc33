// /proc/drbd, as an agent reads it.
#include "fuzz/fuzz.h"
#include "orchestration/replication/core/drbd_status.h"
#include "platform/base/check.h"

namespace synod::fuzz {
namespace {

void one(ByteView input) {
  for (const auto& [number, device] : replication::parse_drbd_status(input)) {
    SYNOD_CHECK(device.disk != replication::Disk::up_to_date ||
                input.find("ds:UpToDate") != ByteView::npos);
    SYNOD_CHECK(!device.is_primary || input.find("ro:Primary/") != ByteView::npos);
  }
}

std::vector<Bytes> seeds() {
  return {"17000: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----\n oos:64\n"};
}

SYNOD_FUZZ_TARGET(drbd_status, one, seeds);

}  // namespace
}  // namespace synod::fuzz
