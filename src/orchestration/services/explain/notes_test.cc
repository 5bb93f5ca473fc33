#include "orchestration/services/explain/notes.h"

#include <gtest/gtest.h>

namespace synod::services {
namespace {

core::Note note_of(const std::string& app, std::uint32_t index, const std::string& kind,
                   const std::string& text) {
  return {app, index, kind, text, "", ""};
}

std::vector<std::string> texts_in(const json::Value& page) {
  std::vector<std::string> texts;
  for (const json::Value& event : page["events"].items()) {
    texts.emplace_back(event["text"].as_string());
  }
  return texts;
}

void copy_stored(const Notes& from, Notes& to) {
  for (std::size_t shard = 0; shard < Notes::shards; ++shard) {
    EXPECT_LE(from.encode(shard).size(), Notes::shard_size_max);
    to.merge(from.encode(shard));
  }
}

TEST(NotesTest, a_noisy_namespace_displaces_only_its_own_events) {
  Notes notes;
  for (int i = 0; i < 52'000; ++i) {
    notes.add(note_of(i < 50 ? "pay/db" : "shop/" + std::to_string(i % 600), 1, "ended", "exit 1"),
              i);
  }
  Notes next;
  copy_stored(notes, next);
  EXPECT_EQ(notes.all().size(), 50'000U);
  EXPECT_EQ(next.of("pay/db").size(), 50U);
}

TEST(NotesTest, a_new_leader_repeats_nothing) {
  const core::Note running{"web", 1, "running", "runs", "web.1.a", "S1"};
  Notes first;
  first.add(running, 1000);
  first.add_about("job", "/shop/report", "ended", "exit 1", 2000);
  Notes second;
  second.reconstruct(running, 999);
  copy_stored(first, second);
  copy_stored(first, second);
  second.reconstruct(running, 999);
  EXPECT_EQ(past_events(second, {}), past_events(first, {}));
}

TEST(NotesTest, the_newest_come_first_and_an_end_says_what_followed) {
  Notes notes;
  notes.add(note_of("web", 1, "launched", "is launched"), 1000);
  notes.add(note_of("web", 1, "ended", "exit status 1"), 2000);
  notes.add(note_of("db", 1, "running", "runs"), 2000);
  notes.add(note_of("web", 1, "restarting", "is restarted in 1 s"), 2000);
  notes.add(note_of("job.nightly", 1, "running", "runs"), 1500);  // the clock was set back
  const json::Value page = past_events(notes, {});
  EXPECT_EQ(texts_in(page),
            (std::vector<std::string>{"db.1: runs", "web.1: exit status 1", "web.1: is launched"}));
  EXPECT_EQ(page["events"].items()[1]["consequence"].as_string(), "is restarted in 1 s");
  EXPECT_EQ(page["next"].as_int(), 0);
  PastQuery query;
  query.text = "exit";
  EXPECT_EQ(texts_in(past_events(notes, query)), std::vector<std::string>{"web.1: exit status 1"});
}

TEST(NotesTest, pages_go_on_where_the_last_one_ended) {
  Notes notes;
  for (int i = 0; i < 25; ++i) {
    notes.add(note_of("app" + std::to_string(i), 0, "wanted", "is wanted"), 5);
  }
  std::vector<std::string> all;
  PastQuery query;
  query.limit = 10;
  do {
    const json::Value page = past_events(notes, query);
    for (const std::string& text : texts_in(page)) {
      all.push_back(text);
    }
    query.before = page["next"].as_unsigned();
  } while (query.before != 0);
  ASSERT_EQ(all.size(), 25U);
  EXPECT_EQ(all.front(), "app24: is wanted");
  EXPECT_EQ(all.back(), "app0: is wanted");
}

// 10,000 apps that fail again and again must not fill the memory, nor hold up who asks.
TEST(NotesTest, what_is_kept_is_bounded) {
  Notes notes;
  for (int i = 0; i < 250; ++i) {
    notes.add(note_of("noisy", 1, "ended", std::to_string(i)), i);
  }
  EXPECT_EQ(notes.of("noisy").size(), 100U);
  EXPECT_EQ(notes.of("noisy").front()->note.text, "150");
  for (int i = 0; i < 60'000; ++i) {
    notes.add(note_of("app" + std::to_string(i % 10'000), 1, "running", "runs"), 1000 + i);
  }
  EXPECT_EQ(notes.all().size(), 50'000U);
  EXPECT_TRUE(notes.of("noisy").empty());
  EXPECT_EQ(notes.of("app7").size(), 5U);
  PastQuery query;
  query.text = "nobody says this";
  const json::Value page = past_events(notes, query);
  EXPECT_TRUE(page["events"].items().empty());
  EXPECT_NE(page["next"].as_int(), 0) << "it has not looked at all of them";
  notes.forget("app7");
  EXPECT_TRUE(notes.of("app7").empty());
  EXPECT_EQ(notes.all().size(), 49'995U);
}

}  // namespace
}  // namespace synod::services
