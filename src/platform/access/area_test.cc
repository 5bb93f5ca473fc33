#include "platform/access/area.h"

#include <gtest/gtest.h>

#include <array>

#include "platform/base/prng.h"

namespace synod::access {
namespace {

template <typename List>
auto any_of_these(Prng& prng, const List& list) {
  return list[prng.next() % list.size()];
}

// Of few names, some of which begin as others do.
std::string any_place(Prng& prng) {
  std::string place;
  for (std::uint64_t depth = prng.next() % 12 == 0 ? 0 : 1 + prng.next() % 3; depth > 0; --depth) {
    place += any_of_these(prng, std::array{"/a", "/a-b", "/ab", "/b"});
  }
  return place.empty() ? "/" : place;
}

constexpr std::array area_rights{Right::see, Right::read, Right::change, Right::own};

Grant any_grant(Prng& prng) {
  return {any_of_these(prng, std::array{"ann", "pia", "@shop", "known", "anyone", "/a"}),
          any_of_these(prng, area_rights),
          any_place(prng),
          any_of_these(prng, std::array<std::int64_t, 3>{0, 50, 150}),
          "",
          ""};
}

Pass any_pass(Prng& prng) {
  auto book = std::make_shared<Book>();
  book->state = any_of_these(prng, std::array{State::on, State::on, State::on, State::rehearse});
  book->local = for_owner;
  for (std::uint64_t count = prng.next() % 10; count > 0; --count) {
    const Grant grant = any_grant(prng);
    book->places[grant.place].push_back(grant);
  }
  Who who = any_of_these(
      prng, std::array{Who{.name = "ann", .groups = {"shop"}}, Who{.name = "pia"}, Who{},
                       Who{.task_of = "/a/b"}, Who{.unix_user = "bob"}, Who{.owns_all = true}});
  if (prng.next() % 3 == 0) {
    who.only = any_grant(prng);
  }
  return Pass(std::move(who), std::move(book), 100);
}

TEST(Area, holds_the_places_at_which_the_caller_has_the_right) {
  Prng prng(1);
  std::size_t partly = 0;
  for (int round = 0; round < 2000; ++round) {
    const Pass pass = any_pass(prng);
    const Right right = any_of_these(prng, area_rights);
    const Area area(pass, right);
    for (int i = 0; i < 20; ++i) {
      const std::string place = any_place(prng);
      ASSERT_EQ(area.holds(place), pass.may(right, place)) << round << " " << place;
      ASSERT_EQ(area.holds(place.substr(1)), pass.may(right, place)) << round << " " << place;
      partly += area.holds(place) && !area.holds("/") ? 1 : 0;
    }
  }
  EXPECT_GT(partly, 500U);
}

TEST(Area, is_all_or_nothing_without_rules) {
  EXPECT_TRUE(Area(Pass::to_all(), Right::own).holds("/shop"));
  EXPECT_FALSE(Area(Pass(), Right::see).holds("/shop"));
}

}  // namespace
}  // namespace synod::access
