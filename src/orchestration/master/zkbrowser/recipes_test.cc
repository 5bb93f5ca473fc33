#include "orchestration/master/zkbrowser/recipes.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "orchestration/master/zkbrowser/session_clients.h"

namespace synod::master {
namespace {

// "lock: a | b c" of the names, which begin with ! if they are ephemeral.
std::string recipe_in_words(std::vector<std::string> names, bool all = true) {
  std::vector<ZnodeChild> children;
  for (const std::string& name : names) {
    const bool ephemeral = name.starts_with('!');
    children.push_back({name.substr(ephemeral ? 1 : 0), ephemeral ? 7 : 0});
  }
  std::sort(children.begin(), children.end(),
            [](const auto& a, const auto& b) { return stands_before(a.name, b.name); });
  const auto recipe = recipe_of(children, all);
  if (!recipe) {
    return "none";
  }
  std::string text = recipe->kind + ": " + recipe->holder + " |";
  for (const std::string& name : recipe->waits) {
    text += " " + name;
  }
  return text;
}

TEST(RecipesTest, are_told_by_the_names_that_clients_give) {
  EXPECT_EQ(recipe_in_words({}), "none");
  EXPECT_EQ(recipe_in_words({"web", "db"}), "none");
  EXPECT_EQ(recipe_in_words({"!web", "!db"}), "members:  |");
  EXPECT_EQ(recipe_in_words({"!web", "!db"}, false), "none") << "others may stay for good";
  // Curator puts a random id in front, so that the order of names means nothing.
  EXPECT_EQ(recipe_in_words({"!_c_9f-lock-0000000031", "!_c_1a-lock-0000000032"}),
            "lock: _c_9f-lock-0000000031 | _c_1a-lock-0000000032");
  EXPECT_EQ(recipe_in_words({"!a__lock__0000000002", "!b__lock__0000000001"}),
            "lock: b__lock__0000000001 | a__lock__0000000002");
  EXPECT_EQ(recipe_in_words({"!_c_9f-latch-0000000000"}), "election: _c_9f-latch-0000000000 |");
  EXPECT_EQ(recipe_in_words({"!json.info_0000000003", "!json.info_0000000010"}),
            "election: json.info_0000000003 | json.info_0000000010");
  EXPECT_EQ(recipe_in_words({"queue-0000000001", "queue-0000000002"}), "queue:  |");
  EXPECT_EQ(recipe_in_words({"!lock-0000000001", "config"}), "none");
}

TEST(RecipesTest, readers_hold_a_lock_together) {
  EXPECT_EQ(recipe_in_words({"!x__READ__0000000001", "!y__READ__0000000002", "!z__WRIT__0000000003",
                             "!x__READ__0000000004"}),
            "read_write_lock: x__READ__0000000001 | z__WRIT__0000000003 x__READ__0000000004");
  EXPECT_EQ(recipe_in_words({"!x__lock__0000000001", "!y__rlock__0000000002"}),
            "read_write_lock: x__lock__0000000001 | y__rlock__0000000002");
}

TEST(RecipesTest, a_number_is_ten_digits) {
  EXPECT_EQ(sequence_of("lock-0000000031"), 31);
  EXPECT_EQ(sequence_of("0000000000"), 0);
  EXPECT_EQ(sequence_of("lock-31"), std::nullopt);
  EXPECT_EQ(sequence_of("lock-000000003x"), std::nullopt);
  EXPECT_EQ(sequence_of(""), std::nullopt);
}

TEST(SessionClientsTest, are_read_of_what_coordinators_say_of_their_connections) {
  std::map<std::int64_t, std::string> clients;
  read_cons(
      " /127.0.0.1:41234[1](queued=0,recved=4,sent=4,sid=0x100004f2,lop=PING,est=1,to=10000)\n"
      " /127.0.0.1:41236[0](queued=0,recved=1,sent=0)\n"
      " /[0:0:0:0:0:0:0:1]:5[1](queued=0,recved=4,sent=4,sid=0xffffffffffffffff,lop=NA)\n\nwords",
      clients);
  EXPECT_EQ(clients, (std::map<std::int64_t, std::string>{{0x100004f2, "127.0.0.1:41234"},
                                                          {-1, "[0:0:0:0:0:0:0:1]:5"}}));
}

}  // namespace
}  // namespace synod::master
