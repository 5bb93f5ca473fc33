#include "orchestration/services/explain/fares.h"

#include <gtest/gtest.h>

namespace synod::services {
namespace {

TEST(Fares, TellWhatAVersionDid) {
  Fares fares;
  fares.begin(1000);
  fares.ran("web", 2000);
  fares.failed("web", 2000);
  fares.failed("web", 2000);
  fares.failed("web", 3000);
  EXPECT_EQ(json::to_string(fares.tell("web", 2000, 3000, false)),
            R"({"since_at_ms":2000,"until_at_ms":3000,"ran":true,"failures":2})");
  // It failed before it ran.
  EXPECT_EQ(json::to_string(fares.tell("web", 3000, 0, false)),
            R"({"since_at_ms":3000,"until_at_ms":0,"ran":false,"failures":1})");
  // More instances of what ran before: no task had to start for it.
  EXPECT_TRUE(fares.tell("web", 4000, 0, true)["ran"].as_bool());
}

TEST(Fares, WhatWasBeforeIsNotTold) {
  Fares fares;
  EXPECT_TRUE(fares.tell("web", 500, 0, true).is_null());
  fares.begin(1000);
  EXPECT_TRUE(fares.tell("web", 500, 900, false).is_null());
  // It was there before: whether it ran then nobody knows, so it is not said that it never did.
  const json::Value half = fares.tell("web", 500, 2000, false);
  EXPECT_TRUE(half["ran"].as_bool());
  EXPECT_EQ(half["since_at_ms"].as_int(), 1000);
}

TEST(Fares, OfAnAppThatChangesAllDayTheOldestAreForgotten) {
  Fares fares;
  fares.begin(0);
  for (std::int64_t at = 1; at <= 100; ++at) {
    fares.failed("web", at);
  }
  EXPECT_EQ(fares.tell("web", 68, 69, false)["failures"].as_int(), 0);
  EXPECT_EQ(fares.tell("web", 69, 70, false)["failures"].as_int(), 1);
  EXPECT_EQ(fares.tell("web", 100, 0, false)["failures"].as_int(), 1);
  fares.forget("web");
  EXPECT_EQ(fares.tell("web", 100, 0, false)["failures"].as_int(), 0);
}

}  // namespace
}  // namespace synod::services
