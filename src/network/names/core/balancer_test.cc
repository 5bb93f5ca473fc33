#include "network/names/core/balancer.h"

#include <gtest/gtest.h>

namespace synod::names::core {
namespace {

// Instances "a" in zone z1 and "b" in z2, with two ports.
Row row_of_two(const std::string& name) {
  Row row;
  row.app.name = name;
  for (const auto& [id, zone] : {std::pair{"a", "z1"}, std::pair{"b", "z2"}}) {
    Instance& one = row.instances[id];
    one.id = id;
    one.zone = zone;
    one.address = "10.0.0.1";
    one.ports = {1, 2};
    one.state = State::healthy;
  }
  return row;
}

std::string four_choices(Balancer& balancer, const Row& row, Instant now,
                         const std::set<std::string>& tried = {}) {
  std::string ids;
  for (int i = 0; i < 4; ++i) {
    const Instance* one = balancer.next(&row, 0, tried, now);
    ids += one == nullptr ? "-" : one->id;
  }
  return ids;
}

TEST(Balancer, EachPortOfEachAppHasItsOwnRotation) {
  const Row web = row_of_two("web");
  const Row db = row_of_two("db");
  Balancer balancer;
  std::string ids;
  for (int i = 0; i < 4; ++i) {
    ids += balancer.next(&web, 0, {}, {})->id;
    balancer.next(i % 2 == 0 ? &db : &web, 1, {}, {});
  }
  EXPECT_EQ(ids, "abab");
  EXPECT_EQ(balancer.next(&web, 2, {}, {}), nullptr);
  EXPECT_EQ(balancer.next(nullptr, 0, {}, {}), nullptr);
}

TEST(Balancer, EjectionOutranksTheZoneAndExpires) {
  const Row web = row_of_two("web");
  const Instant start;
  Balancer balancer("z2");
  EXPECT_EQ(four_choices(balancer, web, start), "bbbb");
  balancer.eject("b", start);
  EXPECT_EQ(four_choices(balancer, web, start), "aaaa");
  EXPECT_EQ(four_choices(balancer, web, start, {"a"}), "bbbb");
  EXPECT_EQ(four_choices(balancer, web, start, {"a", "b"}), "----");
  EXPECT_EQ(four_choices(balancer, web, start + Duration::seconds(2)), "baaa");
  balancer.restore("b");
  EXPECT_EQ(four_choices(balancer, web, start + Duration::seconds(2)), "bbbb");
}

// Milliseconds until "a" is chosen again, after it failed at `*now`, which is advanced to then.
std::int64_t ejected_for(Balancer& balancer, Instant* now, DialFailure failure) {
  const Row web = row_of_two("web");
  const Instant start = *now;
  balancer.eject("a", start, failure);
  balancer.eject("a", start, failure);
  while (four_choices(balancer, web, *now) == "bbbb") {
    *now = *now + Duration::millis(100);
  }
  return (*now - start).millis();
}

TEST(Balancer, EjectionBacksOffUntilASuccess) {
  Balancer balancer;
  Instant now;
  for (const int millis : {2000, 16'000, 30'000, 30'000}) {
    EXPECT_EQ(ejected_for(balancer, &now, DialFailure::silent), millis);
  }
  balancer.restore("a");
  EXPECT_EQ(ejected_for(balancer, &now, DialFailure::silent), 2000);
  for (const int millis : {500, 1000, 2000, 4000, 4000}) {
    EXPECT_EQ(ejected_for(balancer, &now, DialFailure::refused), millis);
  }
}

TEST(Balancer, OneCallAtATimeTriesAnInstanceThatWasEjected) {
  const Row web = row_of_two("web");
  const Instant later = Instant() + Duration::seconds(2);
  Balancer balancer;
  balancer.eject("a", {}, DialFailure::silent);
  EXPECT_EQ(four_choices(balancer, web, later), "abbb");
  balancer.restore("a");
  EXPECT_EQ(four_choices(balancer, web, later), "abab");
}

}  // namespace
}  // namespace synod::names::core
