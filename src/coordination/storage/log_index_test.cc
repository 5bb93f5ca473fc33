#include "coordination/storage/log_index.h"

#include <gtest/gtest.h>

#include "platform/base/prng.h"

namespace synod::storage {
namespace {

// Values, staged histories and their adoption, group after group, in segments of a few groups each.
class Places {
 public:
  explicit Places(std::uint64_t seed) : random_(seed) {}

  LogIndex index;
  std::uint64_t oldest = 1;
  std::uint64_t newest = 1;

  void group() {
    newest += random_.below(4) == 0 ? 1 : 0;
    const GroupAt at{newest, ++offset_};
    if (random_.below(5) == 0) {
      stage_and_adopt(at);
      return;
    }
    for (std::uint64_t n = random_.below(4); n < 4; ++n) {
      put(RecordType::value, index.last().next(), at);
    }
  }

  // Of the slots that have a place in the segment; found by asking for each.
  Slot last_in(std::uint64_t generation) const {
    Slot last;
    for (Slot slot = index.first(); slot <= index.last(); slot = slot.next()) {
      const Run* run = index.find(slot);
      if (run != nullptr && run->first <= slot && run->at.generation == generation) {
        last = slot;
      }
    }
    return last;
  }

 private:
  void put(RecordType type, Slot slot, const GroupAt& at) {
    IndexEntry entry;
    entry.type = type;
    entry.lsn = Lsn(++lsn_);
    entry.ballot = Ballot{ballot_, NodeId(1)};
    entry.slot = slot;
    index.apply(entry, at);
  }

  void stage_and_adopt(const GroupAt& at) {
    ++ballot_;
    const Slot first = std::max(index.first(), Slot(1));
    const std::uint64_t back = random_.below(index.last().value() + 2 - first.value());
    const Slot keep(index.last().value() - back);
    const Slot last(keep.value() + 1 + random_.below(6));
    for (Slot slot = keep.next(); slot <= last; slot = slot.next()) {
      put(RecordType::stage, slot, at);
    }
    // What is visible may have grown in a newer segment before the staged slots are shown.
    newest += random_.below(2);
    if (random_.below(2) == 0) {
      put(RecordType::value, index.last().next(), GroupAt{newest, ++offset_});
    }
    IndexEntry adopt;
    adopt.type = RecordType::adopt;
    adopt.lsn = Lsn(++lsn_);
    adopt.ballot = Ballot{ballot_, NodeId(1)};
    adopt.slot = keep;
    adopt.last = last;
    index.apply(adopt, GroupAt{newest, ++offset_});
  }

  Prng random_;
  std::uint64_t offset_ = 0;
  std::uint64_t lsn_ = 0;
  std::uint64_t ballot_ = 1;
};

TEST(LogIndexTest, NoSlotIsAboveTheReachOfItsSegment) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    Places places(seed);
    for (int step = 0; step < 60; ++step) {
      places.group();
      for (std::uint64_t g = places.oldest; g <= places.newest; ++g) {
        ASSERT_LE(places.last_in(g), places.index.reach_of(g)) << "seed " << seed;
        ASSERT_LE(places.index.reach_of(g), places.index.last()) << "seed " << seed;
      }
      if (step % 10 == 9 && places.oldest < places.newest) {
        const Slot through = places.index.reach_of(places.oldest);
        places.index.drop_segment(places.oldest);
        ASSERT_EQ(places.last_in(places.oldest), Slot()) << "seed " << seed;
        ASSERT_GT(places.index.first(), through) << "seed " << seed;
        ++places.oldest;
      }
    }
  }
}

TEST(LogIndexTest, ASegmentOfReplacedSlotsIsFree) {
  LogIndex index;
  IndexEntry entry;
  entry.type = RecordType::value;
  for (std::uint64_t slot = 1; slot <= 20; ++slot) {
    entry.slot = Slot(slot);
    index.apply(entry, GroupAt{slot <= 10 ? 1U : 2U, slot});
  }
  EXPECT_EQ(index.reach_of(1), Slot(10));
  EXPECT_EQ(index.reach_of(2), Slot(20));
  IndexEntry snapshot;
  snapshot.type = RecordType::adopt;
  snapshot.slot = Slot(50);
  snapshot.last = Slot(50);
  snapshot.snapshot = true;
  index.apply(snapshot, GroupAt{3, 1});
  EXPECT_EQ(index.reach_of(1), Slot());
  EXPECT_EQ(index.reach_of(2), Slot());
  EXPECT_EQ(index.first(), Slot(51));
}

}  // namespace
}  // namespace synod::storage
