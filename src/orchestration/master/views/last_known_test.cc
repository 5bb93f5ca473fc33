#include "orchestration/master/views/last_known.h"

#include <gtest/gtest.h>

#include "platform/json/value.h"

namespace synod::master {
namespace {

TEST(LastKnownTest, what_is_old_says_so_and_keeps_its_time) {
  const std::string rows =
      R"({"number":"a-7","whole":true,"now_at_ms":50520000,"set":{"apps":{"web":{"running":2}},)"
      R"("coordinators":{"h:1":{"state":"leader"},"h:2":{"state":"follower"}},)"
      R"("facts":{"health":{"ok":true},"quorum":{"alive":2,"of":2,"leader":"h:1"}}},"gone":{}})";
  EXPECT_EQ(number_of_rows(rows), "a-7");
  std::vector<CoordinatorView> now(2);
  now[0].endpoint = {"h", 1};
  now[1].endpoint = {"h", 2};
  now[1].state = "electing";
  const auto told = json::parse(as_it_was(rows, "no master leads", now));
  ASSERT_TRUE(told);
  EXPECT_EQ((*told)["number"].as_string(), "a-7");
  EXPECT_EQ((*told)["now_at_ms"].as_int(), 50'520'000);
  const json::Value& set = (*told)["set"];
  EXPECT_EQ(set["apps"]["web"]["running"].as_int(), 2);
  EXPECT_EQ(set["facts"]["health"]["text"].as_string(),
            "Attention: no master leads. Tasks keep running; this is the state as of "
            "14:02:00 UTC");
  EXPECT_EQ(set["facts"]["quorum"]["alive"].as_int(), 0);
  EXPECT_EQ(set["coordinators"]["h:1"]["state"].as_string(), "unreachable");
  EXPECT_EQ(set["coordinators"]["h:2"]["state"].as_string(), "electing");
  for (const char* none : {"", "{}", "{\"number\":7}", "{\"number\":\"a"}) {
    EXPECT_EQ(number_of_rows(none), "");
  }
  EXPECT_EQ(as_it_was("{\"numb", "x", {}), "");
}

}  // namespace
}  // namespace synod::master
