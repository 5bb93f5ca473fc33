// The cases of one small cluster: olga owns it, ann works in /shop, pia in /pay.
#include "platform/access/rights.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "platform/access/pass.h"
#include "platform/access/records.h"
#include "platform/access/seal.h"
#include "platform/access/token.h"
#include "platform/base/prng.h"

namespace synod::access {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr std::int64_t now = 1'000'000;

void grant(Book* book, const std::string& who, Right right, const std::string& place,
           std::int64_t until_ms = 0) {
  book->places[place].push_back(Grant{who, right, place, until_ms, "", ""});
}

Book cluster() {
  Book book;
  book.state = State::on;
  grant(&book, "olga", Right::own, "/");
  grant(&book, "@shop", Right::change, "/shop");
  grant(&book, "@pay", Right::change, "/pay");
  grant(&book, "gil", Right::see, "/shop");
  grant(&book, "ci", Right::change, "/shop/web");
  return book;
}

const Who the_owner{.name = "olga"};
const Who of_shop{.name = "ann", .groups = {"shop"}};
const Who a_reader{.name = "gil"};
const Who a_program{.name = "ci"};
const Who a_task{.task_of = "/shop/web"};

TEST(Rights, the_greatest_of_all_grants_that_fit_counts) {
  const Book book = cluster();
  EXPECT_EQ(book.greatest(the_owner, "/pay/db", now), Right::own);
  EXPECT_EQ(book.greatest(of_shop, "/shop/web", now), Right::change);
  EXPECT_EQ(book.greatest(of_shop, "/shop", now), Right::change);
  EXPECT_EQ(book.greatest(of_shop, "/shopping", now), std::nullopt) << "no place below /shop";
  EXPECT_EQ(book.greatest(of_shop, "/", now), std::nullopt);
  EXPECT_EQ(book.greatest(a_reader, "/shop/web", now), Right::see);
  EXPECT_EQ(book.greatest(a_program, "/shop/api", now), std::nullopt);
  EXPECT_EQ(book.greatest({}, "/shop", now), std::nullopt);
  EXPECT_EQ(book.greatest({.owns_all = true}, "/pay", now), Right::own);
}

TEST(Rights, words_for_who_mean_what_they_say) {
  Book book;
  book.state = State::on;
  grant(&book, "anyone", Right::see, "/open");
  grant(&book, "known", Right::see, "/known");
  grant(&book, "/shop", Right::read, "/logs");
  EXPECT_EQ(book.greatest({}, "/open", now), Right::see);
  EXPECT_EQ(book.greatest({}, "/known", now), std::nullopt);
  EXPECT_EQ(book.greatest(a_reader, "/known", now), Right::see);
  EXPECT_EQ(book.greatest(a_task, "/known", now), Right::see);
  EXPECT_EQ(book.greatest(a_task, "/logs", now), Right::read);
  EXPECT_EQ(book.greatest({.name = "/shop"}, "/logs", now), std::nullopt)
      << "a name is no place of a task";
}

TEST(Rights, a_grant_ends) {
  Book book = cluster();
  grant(&book, "ann", Right::enter, "/pay", now + 1000);
  EXPECT_EQ(book.greatest(of_shop, "/pay/db", now + 999), Right::enter);
  EXPECT_EQ(book.greatest(of_shop, "/pay/db", now + 1000), std::nullopt);
}

TEST(Rights, a_refusal_says_who_what_where_and_who_can_help) {
  Book book = cluster();
  grant(&book, "@ops", Right::own, "/shop");
  const auto refusal = book.judge(of_shop, Right::enter, "/shop/web", now);
  ASSERT_TRUE(refusal);
  EXPECT_FALSE(refusal->is_hidden);
  EXPECT_EQ(refusal->text, "ann may change /shop/web, not enter it; @ops and olga can grant that");
  const auto hidden = book.judge(of_shop, Right::see, "/pay/db", now);
  ASSERT_TRUE(hidden);
  EXPECT_TRUE(hidden->is_hidden);
  EXPECT_EQ(hidden->text, "ann may not see /pay/db") << "nothing of whose it is";
}

TEST(Rights, a_token_may_be_narrower_than_its_name) {
  const Book book = cluster();
  Who narrow = of_shop;
  narrow.only = Grant{"", Right::see, "/shop/web", 0, "", ""};
  EXPECT_EQ(book.greatest(narrow, "/shop/web", now), Right::see);
  EXPECT_EQ(book.greatest(narrow, "/shop/api", now), std::nullopt);
  EXPECT_EQ(book.greatest_anywhere(narrow, now), Right::see);
  EXPECT_TRUE(book.sees_within(narrow, "/shop", now)) << "the folder that leads there";
  EXPECT_FALSE(book.sees_within(narrow, "/pay", now));
  narrow.only = Grant{"", Right::own, "/", 0, "", ""};
  EXPECT_EQ(book.greatest(narrow, "/shop/web", now), Right::change) << "never more than the name";
}

TEST(Rights, folders_are_shown_for_what_lies_in_them) {
  const Book book = cluster();
  EXPECT_TRUE(book.sees_within(a_program, "/shop", now));
  EXPECT_TRUE(book.sees_within(a_program, "/", now));
  EXPECT_FALSE(book.sees_within(a_program, "/pay", now));
  EXPECT_FALSE(book.sees_within({}, "/", now));
}

TEST(Rights, places_are_read_from_what_users_write) {
  EXPECT_EQ(place_of_app("shop/web"), "/shop/web");
  EXPECT_EQ(place_of_app("/shop//web/"), "/shop/web");
  EXPECT_EQ(place_of_app("/shop/../pay/new"), "/pay/new");
  EXPECT_EQ(place_of_app("../../x"), "/x");
  EXPECT_EQ(place_of_app(""), "/");
  EXPECT_EQ(place_of_job("shop.report"), "/shop/report");
  EXPECT_EQ(place_of_role("*"), "/");
  EXPECT_EQ(place_of_role("shop/ci"), "/shop/ci");
}

TEST(Rights, a_pass_refuses_only_once_rights_are_on) {
  auto book = std::make_shared<Book>(cluster());
  EXPECT_FALSE(Pass(of_shop, book, now).may(Right::see, "/pay"));
  book->state = State::rehearse;
  EXPECT_TRUE(Pass(of_shop, book, now).may(Right::own, "/pay"));
  EXPECT_TRUE(Pass::to_all().may(Right::own, "/"));
  EXPECT_FALSE(Pass().may(Right::see, "/")) << "one that nobody made opens nothing";
  EXPECT_FALSE(Pass().sees_within("/"));
}

TEST(Tokens, are_found_by_their_hash_and_tell_typing_errors) {
  Prng random(7);
  for (int i = 0; i < 200; ++i) {
    const std::string token =
        token_of({random.next(), random.next(), random.next(), random.next()});
    ASSERT_EQ(token.size(), 56U);
    EXPECT_TRUE(is_whole_token(token)) << token;
    std::string wrong = token;
    char& letter = wrong[6 + random.below(43)];
    letter = letter == 'a' ? 'b' : 'a';
    EXPECT_FALSE(is_whole_token(wrong)) << wrong;
    EXPECT_TRUE(looks_like_token(wrong));
    EXPECT_FALSE(is_whole_token(token.substr(0, random.below(56))));
    EXPECT_NE(hash_of_token(token), hash_of_token(wrong));
  }
  EXPECT_EQ(hash_of_token("abc"),
            "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}

TEST(Records, come_back_as_they_were_written) {
  Book book = cluster();
  book.places["/"].front().why = "she \"built\" it";
  book.names["ann"] = Name{{"shop", "ops"}};
  book.tokens["ab12"] =
      Token{"ci", now + 5, Grant{"", Right::see, "/shop", 0, "", ""}, now, "olga"};
  Book read;
  EXPECT_TRUE(take_record(&read, "state", record_of_state(State::on, for_owner)));
  for (const auto& [place, grants] : book.places) {
    EXPECT_TRUE(take_record(&read, "places/" + node_of_place(place), record_of(grants)));
  }
  EXPECT_TRUE(take_record(&read, "names/ann", record_of(book.names["ann"])));
  EXPECT_TRUE(take_record(&read, "tokens/ab12", record_of(book.tokens["ab12"])));
  EXPECT_EQ(read.state, book.state);
  EXPECT_EQ(read.names, book.names);
  EXPECT_EQ(read.tokens, book.tokens);
  EXPECT_EQ(read.places, book.places);
  drop_record(&read, "places/:shop");
  EXPECT_EQ(read.greatest(of_shop, "/shop", now), std::nullopt);
}

TEST(Records, one_that_cannot_be_read_opens_nothing) {
  Book book = cluster();
  EXPECT_FALSE(take_record(&book, "places/:", "{"));
  EXPECT_EQ(book.greatest(the_owner, "/", now), std::nullopt);
  EXPECT_EQ(book.greatest(of_shop, "/shop", now), Right::change) << "the others go on";
  book.state = State::open;
  EXPECT_FALSE(take_record(&book, "state", R"({"format":2,"state":"open"})"));
  EXPECT_EQ(book.state, State::on);
}

TEST(Seal, tells_whom_a_server_vouches_for) {
  Who who = of_shop;
  who.proof = "token ab12";
  who.only = Grant{"", Right::see, "/shop", 0, "", ""};
  const std::string text = sealed(who, now + seal_life_ms, "a key");
  EXPECT_EQ(unsealed(text, now, "a key"), who);
  EXPECT_EQ(unsealed(text, now, "another key"), std::nullopt);
  EXPECT_EQ(unsealed(text, now + seal_life_ms, "a key"), std::nullopt) << "too old";
  EXPECT_EQ(unsealed(text, now, ""), std::nullopt);
  for (std::size_t i = 0; i < text.size(); ++i) {
    std::string changed = text;
    changed[i] = changed[i] == 'A' ? 'B' : 'A';
    EXPECT_EQ(unsealed(changed, now, "a key"), std::nullopt) << i;
  }
}

}  // namespace
}  // namespace synod::access
