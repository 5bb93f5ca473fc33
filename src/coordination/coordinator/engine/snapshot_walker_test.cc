#include "coordination/coordinator/engine/snapshot_walker.h"

#include <gtest/gtest.h>

#include <vector>

namespace synod::coordinator {
namespace {

Zxid zxid_of(std::int64_t epoch, std::int64_t counter) { return Zxid((epoch << 32) + counter); }

class SnapshotDueTest : public testing::Test {
 protected:
  // The slots after which a snapshot is due, when each takes so many zxids; of a state of its own.
  std::vector<std::uint64_t> slots_due(std::int64_t writes_in_slot, std::uint64_t nodes) {
    walker_ = SnapshotWalker(ports::Sender<JournalCommand>(), {.every = 100});
    std::vector<std::uint64_t> slots;
    for (std::uint64_t slot = 1; slot <= 40; ++slot) {
      const Zxid zxid = zxid_of(7, static_cast<std::int64_t>(slot) * writes_in_slot);
      if (walker_.due(Slot(slot), 100, {zxid, nodes, 0})) {
        slots.push_back(slot);
      }
    }
    return slots;
  }

  SnapshotWalker walker_{ports::Sender<JournalCommand>(), {.every = 100}};
};

TEST_F(SnapshotDueTest, nothing_is_due_after_few_slots_of_few_writes) {
  EXPECT_EQ(slots_due(1, 10), std::vector<std::uint64_t>());
}

TEST_F(SnapshotDueTest, slots_of_many_writes_count_by_their_writes) {
  EXPECT_EQ(slots_due(30, 10),
            (std::vector<std::uint64_t>{4, 7, 10, 14, 17, 20, 24, 27, 30, 34, 37, 40}));
}

TEST_F(SnapshotDueTest, a_large_state_is_written_less_often) {
  EXPECT_EQ(slots_due(30, 1600), slots_due(30, 10));
  EXPECT_EQ(slots_due(30, 4000), (std::vector<std::uint64_t>{14, 27, 40}));
  EXPECT_EQ(slots_due(30, 8000), (std::vector<std::uint64_t>{27}));
}

TEST_F(SnapshotDueTest, a_new_epoch_counts_anew_and_a_leap_is_no_reason) {
  EXPECT_FALSE(walker_.due(Slot(1), 100, {zxid_of(1, 90), 0, 0}));
  EXPECT_FALSE(walker_.due(Slot(2), 100, {zxid_of(2, 0), 0, 0}));
  EXPECT_FALSE(walker_.due(Slot(3), 100, {zxid_of(2, 99), 0, 0}));
  EXPECT_TRUE(walker_.due(Slot(4), 100, {zxid_of(2, 101), 0, 0}));
  // A snapshot of a peer was installed.
  for (std::uint64_t slot = 50; slot <= 100; ++slot) {
    EXPECT_EQ(walker_.due(Slot(slot), 100, {zxid_of(2, 950), 0, 0}), slot == 100) << slot;
  }
  // Another one, shortly before the next is due.
  for (std::uint64_t slot = 190; slot <= 300; ++slot) {
    const std::int64_t writes = 960 + static_cast<std::int64_t>(slot - 190);
    EXPECT_EQ(walker_.due(Slot(slot), 100, {zxid_of(2, writes), 0, 0}), slot == 300) << slot;
  }
}

TEST_F(SnapshotDueTest, when_a_load_has_ended_its_writes_are_saved) {
  constexpr std::uint64_t nodes = 1'600'000;  // an interval of 102,400 writes
  std::int64_t writes = 0;
  std::uint64_t slot = 0;
  const auto write = [&](std::int64_t count) {
    EXPECT_FALSE(walker_.due(Slot(++slot), 100, {zxid_of(1, writes += count), nodes, 0}));
  };
  write(10);  // what a snapshot holds already
  write(51'000);
  EXPECT_FALSE(walker_.due_in_quiet({Zxid(), nodes, 0}));  // they came just now
  EXPECT_FALSE(walker_.due_in_quiet({Zxid(), nodes, 0}));  // too few
  write(300);
  EXPECT_FALSE(walker_.due_in_quiet({Zxid(), nodes, 0}));  // the load goes on
  EXPECT_TRUE(walker_.due_in_quiet({Zxid(), nodes, 0}));
  write(50);
  EXPECT_TRUE(walker_.due_in_quiet({Zxid(), nodes, 0}));  // a trickle
  EXPECT_FALSE(walker_.due(Slot(slot + 9), 100, {zxid_of(1, writes), nodes, 0}));
  EXPECT_FALSE(
      walker_.due_in_quiet({Zxid(), nodes, 0}));  // a peer's snapshot took the state's place
}

// One node of 200 kB, set again and again: each slot holds few writes and many bytes.
TEST_F(SnapshotDueTest, few_writes_of_large_nodes_count_by_their_bytes) {
  const auto slots_due = [this](std::uint64_t state_bytes) {
    walker_ = SnapshotWalker(ports::Sender<JournalCommand>(), {.every_bytes = 1 << 20});
    std::vector<std::uint64_t> slots;
    for (std::uint64_t slot = 1; slot <= 24; ++slot) {
      const Zxid zxid = zxid_of(1, static_cast<std::int64_t>(slot));
      if (walker_.due(Slot(slot), 200'000, {zxid, 1, state_bytes})) {
        slots.push_back(slot);
      }
    }
    return slots;
  };
  EXPECT_EQ(slots_due(200'000), (std::vector<std::uint64_t>{6, 12, 18, 24}));
  // A large state is not written for every few of them.
  EXPECT_EQ(slots_due(3'900'000), (std::vector<std::uint64_t>{20}));
}

TEST_F(SnapshotDueTest, what_a_restart_would_read_again_is_saved_in_the_next_pause) {
  walker_ = SnapshotWalker(ports::Sender<JournalCommand>(), {.every_bytes = 1 << 20});
  for (std::uint64_t slot = 1; slot <= 10; ++slot) {
    walker_.due(Slot(slot), 200'000, {zxid_of(1, static_cast<std::int64_t>(slot)), 1, 0});
  }
  EXPECT_EQ(walker_.unsaved_bytes(), 2'000'000);  // nobody took the one that was due
  EXPECT_FALSE(walker_.due_in_quiet({Zxid(), 1, 0}));
  EXPECT_TRUE(walker_.due_in_quiet({Zxid(), 1, 0}));
}

}  // namespace
}  // namespace synod::coordinator
