#include "platform/access/validity.h"

#include <gtest/gtest.h>

#include "platform/access/records.h"

namespace synod::access {
namespace {

constexpr std::int64_t login_ms = 1'000'000;
constexpr std::int64_t session_end_ms = 50'000'000;
constexpr std::int64_t far_ms = 9'000'000'000;

struct Validity : testing::Test {
  Validity() {
    book.names["ann"].password = "scrypt:15:8:1:c2FsdA:" + std::string(43, 'A');
    session = {.account = "ann",
               .fingerprint = fingerprint_of(book.names["ann"]),
               .sessions = {"page"},
               .since_ms = login_ms,
               .until_ms = session_end_ms};
  }
  // Through its record, as other servers get it.
  Authentication create(const std::string& hash, const Authentication& by, std::int64_t at_ms) {
    const Token token = as_child({"ann", far_ms, {}, at_ms, ""}, by, book, at_ms);
    EXPECT_TRUE(take_record(&book, "tokens/" + hash, record_of(token)));
    EXPECT_EQ(book.tokens[hash], token);
    return {.token = hash};
  }

  Book book;
  Authentication session;
};

TEST_F(Validity, a_certificate_is_the_parent_of_its_tokens) {
  const Authentication first{.since_ms = 5000, .until_ms = session_end_ms, .certificate = "bob"};
  const Authentication later{.since_ms = 7000, .until_ms = session_end_ms, .certificate = "bob"};
  const Authentication child = create("a", first, login_ms);
  const Authentication grandchild = create("b", child, login_ms);
  const Authentication other = create("c", later, login_ms);
  EXPECT_EQ(expiry_of(book, grandchild), session_end_ms);
  EXPECT_FALSE(why_invalid(book, first, far_ms)) << "its connection outlasts a renewal";
  ASSERT_TRUE(take_record(&book, revoked_certificates_node, record_of_revoked({{"bob", 6}})));
  EXPECT_TRUE(why_invalid(book, first, login_ms));
  EXPECT_TRUE(why_invalid(book, grandchild, login_ms));
  EXPECT_FALSE(why_invalid(book, other, login_ms)) << "issued after the revocation";
}

TEST_F(Validity, a_restore_suspends_the_credentials_that_are_older) {
  const Authentication token = create("a", session, login_ms);
  const Authentication older{.since_ms = login_ms - 1000, .certificate = "bob"};
  const Authentication newer{.since_ms = login_ms, .certificate = "bob"};
  book.revoked_certificates[restored_credentials] = login_ms / 1000;
  EXPECT_TRUE(why_invalid(book, token, login_ms));
  EXPECT_TRUE(why_invalid(book, session, login_ms));
  EXPECT_TRUE(why_unconfirmed(book, older));
  EXPECT_FALSE(why_unconfirmed(book, newer));
  EXPECT_FALSE(why_invalid(book, {.task = "web.1"}, login_ms));
  EXPECT_FALSE(is_revoked(book, token)) << "its descendants would be deleted";
  book.revoked_certificates.clear();
  EXPECT_FALSE(why_invalid(book, token, login_ms));
}

TEST_F(Validity, a_recent_login_creates_tokens_as_its_password_does) {
  const Authentication token = create("a", session, login_ms + recent_login_ms - 1);
  EXPECT_EQ(expiry_of(book, token), far_ms);
  book.names["ann"].logouts["page"] = session_end_ms;
  EXPECT_TRUE(is_revoked(book, session));
  EXPECT_FALSE(is_revoked(book, token));
  book.names["ann"].password.replace(7, 2, "17");
  EXPECT_FALSE(is_revoked(book, token)) << "it was only hashed again";
  book.names["ann"].password.replace(14, 1, "d");
  EXPECT_TRUE(is_revoked(book, token)) << "another salt is another password";
}

TEST_F(Validity, an_older_session_creates_nothing_that_outlives_it) {
  const Authentication token = create("a", session, login_ms + recent_login_ms);
  const Authentication child = create("b", token, login_ms + recent_login_ms);
  EXPECT_EQ(expiry_of(book, child), session_end_ms);
  EXPECT_FALSE(why_invalid(book, child, session_end_ms - 1));
  EXPECT_TRUE(why_invalid(book, child, session_end_ms));
  book.names["ann"].logouts["page"] = session_end_ms;
  EXPECT_TRUE(why_invalid(book, child, login_ms));
}

TEST_F(Validity, a_cycle_of_damaged_records_is_revoked) {
  create("a", {.token = "b"}, login_ms);
  EXPECT_TRUE(is_revoked(book, create("b", {.token = "a"}, login_ms)));
}

TEST_F(Validity, records_of_release_0_4_0_are_written_as_they_were) {
  const std::string token = R"({"format":1,"name":"ci","until":9,"made":1,"by":"olga"})";
  const std::string name = R"({"format":1,"groups":["shop"],"subject":"https://a 1","seen":5})";
  ASSERT_TRUE(take_record(&book, "tokens/a", token) && take_record(&book, "names/pia", name));
  EXPECT_EQ(record_of(book.tokens["a"]), token);
  EXPECT_EQ(record_of(book.names["pia"]), name);
  EXPECT_FALSE(why_invalid(book, {.token = "a"}, 8));
}

}  // namespace
}  // namespace synod::access
