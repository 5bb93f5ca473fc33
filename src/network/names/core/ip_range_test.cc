#include "network/names/core/ip_range.h"

#include <gtest/gtest.h>

#include "network/names/core/table.h"
#include "platform/base/prng.h"

namespace synod::names::core {
namespace {

TEST(IpRange, RejectsWhatIsNoRange) {
  for (const char* wrong :
       {"", "/", "10.0.0.0", "10.0.0/8", "10.0.0.1/8", "10.0.0.0/33", "0.0.0.0/0", "010.0.0.0/8",
        "10.0.0.0/8 ", "10..0.0/8", "256.0.0.0/8", "10.0.0.0.0/8", "::1/128", "10.0.0.0/-8"}) {
    EXPECT_FALSE(parse_ip_range(wrong)) << wrong;
  }
}

TEST(IpRange, TheLoopbackRangeHasRoomForEveryPlace) {
  EXPECT_EQ(to_string(loopback_virtual_ips), "127.96.0.0/12");
  EXPECT_LT(places_max, loopback_virtual_ips.size() - 1);
}

TEST(IpRange, AnyRangeIsReadBackAndEndsWhereItShould) {
  Prng random(7);
  for (int i = 0; i < 2000; ++i) {
    IpRange range{0, static_cast<int>(1 + random.below(32))};
    range.first = static_cast<std::uint32_t>(random.below(1ULL << 32)) & ~(range.size() - 1);
    ASSERT_EQ(parse_ip_range(to_string(range)), range);
    const auto offset = static_cast<std::uint32_t>(random.below(range.size()));
    ASSERT_EQ(range.offset_of(range.at(offset)), offset);
    ASSERT_FALSE(range.contains(range.at(range.size())));
    ASSERT_FALSE(range.contains(ipv4_text(range.first - 1)));
    ASSERT_TRUE((IpRange{range.first + offset, 32}.overlaps(range)));
    ASSERT_FALSE(range.overlaps({range.first + range.size(), 32}));
  }
}

}  // namespace
}  // namespace synod::names::core
