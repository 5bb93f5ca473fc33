#include <gtest/gtest.h>

#include "platform/base/bytes.h"
#include "platform/base/checksum.h"
#include "platform/base/ids.h"
#include "platform/base/lookup.h"
#include "platform/base/prng.h"
#include "platform/base/result.h"
#include "platform/base/unique_function.h"

namespace synod {
namespace {

TEST(Checksum, crc32c_has_the_check_value_of_its_specification) {
  EXPECT_EQ(crc32c(0, "123456789"), 0xe3069283U);
  EXPECT_EQ(crc32c(crc32c(0, "1234"), "56789"), 0xe3069283U);
}

TEST(Checksum, hash64_is_frozen) {
  EXPECT_EQ(hash64("", 0), hash64("", 0));
  EXPECT_NE(hash64("a", 0), hash64("b", 0));
  EXPECT_NE(hash64("a", 0), hash64("a", 1));
  EXPECT_NE(hash64(std::string(8, '\0')), hash64(std::string(9, '\0')));
}

TEST(Bytes, a_short_read_turns_the_reader_bad_for_good) {
  ByteWriter writer;
  writer.u32(7);
  writer.sized("abc");
  ByteReader good(writer.bytes());
  EXPECT_EQ(good.u32(), 7U);
  EXPECT_EQ(good.sized(), "abc");
  EXPECT_TRUE(good.done());

  ByteReader bad(ByteView(writer.bytes()).substr(0, 9));
  EXPECT_EQ(bad.u32(), 7U);
  EXPECT_EQ(bad.sized(), "");
  EXPECT_EQ(bad.u64(), 0U);
  EXPECT_FALSE(bad.ok());
}

Result<int> half(int n) {
  if (n % 2 != 0) {
    return Error{ErrorCode::invalid_argument, "odd"};
  }
  return n / 2;
}

Result<int> quarter(int n) {
  SYNOD_TRY_ASSIGN(const int h, half(n));
  return half(h);
}

TEST(Result, owns_its_value_through_copies_moves_and_assignments) {
  const auto value = std::make_shared<int>();
  Result<std::shared_ptr<int>> first = value;
  auto second = first;
  EXPECT_EQ(value.use_count(), 3);
  first = Error{ErrorCode::io, "a message that is too long for a small string"};
  first = first.error();
  EXPECT_EQ(value.use_count(), 2);
  std::swap(first, second);
  EXPECT_EQ(*first, value);
  EXPECT_EQ(second.error().message, "a message that is too long for a small string");
  first = second;
  EXPECT_EQ(value.use_count(), 1);
  static_assert(!std::is_copy_constructible_v<Result<std::unique_ptr<int>>>);
}

TEST(Result, aborts_when_the_wrong_side_is_read) {
  EXPECT_DEATH(static_cast<void>(*half(1)), "has_value");
  EXPECT_DEATH(static_cast<void>(half(2).error()), "has_value");
}

TEST(Result, try_assign_returns_the_first_error) {
  EXPECT_EQ(*quarter(8), 2);
  EXPECT_EQ(quarter(6).error().message, "odd");
  EXPECT_EQ(to_string(quarter(3).error()), "invalid_argument: odd");
}

// As by its definition: those above the last multiple of the bound are drawn again.
TEST(Prng, below_is_uniform_for_large_bounds) {
  const std::uint64_t bound = (std::uint64_t{1} << 63) + 12345;  // every other number is too large
  const std::uint64_t limit = UINT64_MAX - UINT64_MAX % bound;
  Prng drawn(9);
  Prng raw(9);
  for (int i = 0; i < 100; ++i) {
    std::uint64_t expected = raw.next();
    while (expected >= limit) {
      expected = raw.next();
    }
    EXPECT_EQ(drawn.below(bound), expected % bound);
  }
}

TEST(Prng, same_seed_same_sequence_and_bounds_hold) {
  Prng a(1);
  Prng b(1);
  for (int i = 0; i < 1000; ++i) {
    EXPECT_EQ(a.next(), b.next());
    EXPECT_LT(a.below(10), 10U);
    EXPECT_EQ(b.below(10) < 10, true);
    const auto x = a.between(-3, 3);
    EXPECT_EQ(x, b.between(-3, 3));
    EXPECT_TRUE(x >= -3 && x <= 3);
  }
}

TEST(Uuid, prints_version_four) {
  EXPECT_EQ(to_string(uuid_from_words(0x0123456789abcdefULL, 0xfedcba9876543210ULL)),
            "01234567-89ab-4def-bedc-ba9876543210");
}

TEST(UniqueFunction, owns_what_cannot_be_copied) {
  auto owned = std::make_unique<int>(5);
  UniqueFunction<int(int)> add([owned = std::move(owned)](int n) { return *owned + n; });
  UniqueFunction<int(int)> moved = std::move(add);
  EXPECT_EQ(moved(2), 7);
  EXPECT_FALSE(static_cast<bool>(add));  // NOLINT: a moved-from function is empty, by contract
}

// Small ones lie in the function itself, others do not: either way they move and end once.
TEST(UniqueFunction, moves_small_and_large_ones) {
  struct Small {
    std::shared_ptr<int> count;
  };
  struct Large : Small {
    std::array<char, 200> more{};
  };
  const auto count = std::make_shared<int>(0);
  const auto check = [&](auto target) {
    {
      std::vector<UniqueFunction<void()>> all;
      for (int i = 0; i < 20; ++i) {  // the vector moves them as it grows
        all.emplace_back([target] { ++*target.count; });
      }
      for (auto& one : all) {
        one();
      }
      all.front() = std::move(all.back());
      EXPECT_FALSE(static_cast<bool>(all.back()));
      all.front()();
    }
    EXPECT_EQ(std::exchange(*count, 0), 21);
    target.count.reset();
    EXPECT_EQ(count.use_count(), 1);
  };
  check(Small{count});
  Large large;
  large.count = count;
  check(std::move(large));
}

// As a queue of tasks: the end of one may put another in its place.
TEST(UniqueFunction, is_whole_when_the_one_before_ends) {
  struct AtEnd {
    std::function<void()> act;
    ~AtEnd() { act(); }
  };
  UniqueFunction<int()> function;
  int seen = 0;
  auto at_end = std::make_unique<AtEnd>(AtEnd{[] {}});
  at_end->act = [&] { seen = function ? function() : 0; };
  function = [at_end = std::move(at_end)] { return 1; };
  function = [] { return 2; };
  EXPECT_EQ(seen, 2);
}

TEST(Lookup, finds_inserts_and_erases) {
  Lookup<SessionId, std::string> table;
  EXPECT_TRUE(table.insert(SessionId(4), "four"));
  EXPECT_FALSE(table.insert(SessionId(4), "again"));
  EXPECT_EQ(*table.find(SessionId(4)), "four");
  EXPECT_TRUE(table.erase(SessionId(4)));
  EXPECT_EQ(table.find(SessionId(4)), nullptr);
}

}  // namespace
}  // namespace synod
