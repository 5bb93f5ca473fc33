#include "orchestration/replication/core/drbd_status.h"

#include <gtest/gtest.h>

#include "platform/base/prng.h"

namespace synod::replication {
namespace {

constexpr std::string_view sample = R"(version: 8.4.11 (api:1/proto:86-101)
 0: cs:Unconfigured

17000: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----
    ns:2048 nr:0 dw:4 dr:2048 al:8 bm:0 lo:0 pe:0 ua:0 ap:1 ep:1 wo:f oos:63488
17001: cs:StandAlone ro:Primary/Unknown ds:Diskless/DUnknown   s-----
    ns:0 nr:0 dw:0 dr:0 al:8 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0
)";

TEST(DrbdStatus, ReadsEachDevice) {
  const std::map<std::int64_t, Device> expected = {
      {17000,
       {Link::connected, Disk::up_to_date, Disk::inconsistent, true, false, 63488, 4, 2048, true}},
      {17001, {Link::standalone, Disk::failed, Disk::unknown, true, true, 0}}};
  EXPECT_EQ(parse_drbd_status(sample), expected);
}

TEST(DrbdStatus, DamageMakesNoPeerUpToDate) {
  Prng chance(1);
  for (int round = 0; round < 5000; ++round) {
    std::string text(sample.substr(0, 1 + chance.below(sample.size())));
    text[chance.below(text.size())] = " \n:x9"[chance.below(5)];
    for (const auto& [minor, device] : parse_drbd_status(text)) {
      ASSERT_NE(device.peer_disk, Disk::up_to_date) << text;
    }
  }
}

}  // namespace
}  // namespace synod::replication
