#include "platform/json/rows.h"

#include <gtest/gtest.h>

#include "platform/base/prng.h"

namespace synod::json {
namespace {

// A reader that follows by what it is told alone.
struct Follower {
  std::string number;
  std::map<std::string, Rows::Texts> rows;
  std::size_t wholes = 0;
  std::size_t size_max = SIZE_MAX;  // of a piece

  void look(const Rows& table) {
    while (look_once(table)) {
    }
  }

  // True: there is more.
  bool look_once(const Rows& table) {
    const Rows::Piece piece = table.piece_since(number, 7, size_max, false);
    hear(piece.text);
    EXPECT_EQ(number, piece.number);
    return piece.more;
  }

  void hear(const std::string& text) {
    const auto read = parse(text);
    ASSERT_TRUE(read);
    EXPECT_EQ((*read)["now_at_ms"].as_int(), 7);
    number = (*read)["number"].as_string();
    if ((*read)["whole"].as_bool()) {
      ++wholes;
      rows.clear();
    }
    for (const auto& [kind, texts] : (*read)["set"].members()) {
      for (const auto& [key, row] : texts.members()) {
        rows[kind][key] = to_string(row);
      }
    }
    for (const auto& [kind, keys] : (*read)["gone"].members()) {
      for (const Value& key : keys.items()) {
        rows[kind].erase(std::string(key.as_string()));  // which may have come and gone between
      }
    }
  }
};

TEST(RowsTest, says_what_changed_and_nothing_else) {
  Rows table("a");
  EXPECT_TRUE(table.replace("apps", {{"web", "1"}, {"db", "2"}}));
  const std::string before = table.number();
  EXPECT_FALSE(table.replace("apps", {{"web", "1"}, {"db", "2"}}));
  EXPECT_TRUE(table.is_newest(before));
  EXPECT_TRUE(table.replace("apps", {{"web", "3"}}));
  EXPECT_EQ(table.since(before, 5),
            R"({"number":"a-4","whole":false,"now_at_ms":5,"set":{"apps":{"web":3}},)"
            R"("gone":{"apps":["db"]}})");
  table.replace("apps", {{"db", "2"}, {"web", "3"}});
  EXPECT_NE(table.since(before, 5).find("\"gone\":{}"), std::string::npos) << "it is back";
}

TEST(RowsTest, a_number_of_another_life_gets_everything) {
  Rows table("a");
  table.replace("apps", {{"web", "1"}});
  table.replace("jobs", {});
  for (const char* number : {"", "b-1", "a-", "a-2", "a-1x", "a", "a-99999999999999999999"}) {
    EXPECT_EQ(table.since(number, 0),
              R"({"number":"a-1","whole":true,"now_at_ms":0,"set":{"apps":{"web":1},"jobs":{}},)"
              R"("gone":{}})")
        << number;
  }
}

// What a table had of another one stays until the whole that replaces it has come.
TEST(RowsTest, a_whole_in_pieces_takes_nothing_away_before_its_end) {
  Rows table("a");
  table.replace("k", {{"x", "1"}, {"y", "2"}, {"z", "3"}});
  Rows copy("b");
  copy.replace("k", {{"old", "1"}, {"y", "2"}});
  Follower follower;
  std::string number;
  for (int piece = 0; piece < 3; ++piece) {
    follower.look(copy);
    EXPECT_TRUE(follower.rows["k"].contains("old"));
    const Rows::Piece next = table.piece_since(number, 0, 1, false);
    EXPECT_EQ(next.more, piece < 2);
    ASSERT_TRUE(copy.merge(*parse(next.text)));
    number = next.number;
  }
  follower.look(copy);
  EXPECT_EQ(follower.rows["k"], (Rows::Texts{{"x", "1"}, {"y", "2"}, {"z", "3"}}));
}

TEST(RowsTest, whoever_was_away_for_long_begins_anew) {
  Rows table("a");
  table.replace("k", {{"x", "1"}});
  Follower early;
  early.look(table);
  for (int i = 0; i < 10'010; ++i) {
    table.replace("k", {{std::to_string(i), "1"}});
  }
  early.look(table);
  EXPECT_EQ(early.wholes, 2U);
  EXPECT_EQ(early.rows["k"].size(), 1U);
}

// Readers that look at any times, and a table that is fed by another one, see the same.
TEST(RowsTest, every_reader_ends_with_the_same_rows) {
  Prng prng(20);
  for (int run = 0; run < 20; ++run) {
    Rows table("a");
    Rows copy("b");
    std::string copied;
    std::map<std::string, Rows::Texts> truth;
    std::vector<Follower> readers(3);
    readers[2].size_max = 3;  // a row or two at a time
    Follower of_copy;
    for (int step = 0; step < 30; ++step) {
      const std::string kind(1, static_cast<char>('a' + prng.below(2)));
      Rows::Texts& rows = truth[kind];
      const std::string key = std::to_string(prng.below(5));
      if (prng.below(3) == 0) {
        rows.erase(key);
      } else {
        rows[key] = std::to_string(prng.below(3));
      }
      table.replace(kind, rows);
      readers[prng.below(3)].look_once(table);
      if (prng.below(2) == 0) {
        const auto changes = parse(table.piece_since(copied, 0, 3, false).text);
        ASSERT_TRUE(copy.merge(*changes));
        copied = (*changes)["number"].as_string();
        of_copy.look(copy);
      }
    }
    ASSERT_TRUE(copy.merge(*parse(table.since(copied, 0))));
    of_copy.look(copy);
    readers.push_back(of_copy);
    std::erase_if(truth, [](const auto& one) { return one.second.empty(); });
    for (Follower& reader : readers) {
      if (&reader != &readers.back()) {
        reader.look(table);
      }
      std::erase_if(reader.rows, [](const auto& one) { return one.second.empty(); });
      ASSERT_EQ(reader.rows, truth) << "run " << run;
    }
  }
}

}  // namespace
}  // namespace synod::json
