// What a secret is worth without its key, and for whom it is.
#include "platform/access/secrets.h"

#include <gtest/gtest.h>

#include "platform/access/records.h"
#include "platform/access/rights.h"

namespace synod::access {
namespace {

const Bytes key(cipher_key_size_bytes, 'k');
const Bytes other_key(cipher_key_size_bytes, 'o');
constexpr char place[] = "/shop/db-password";

SecretVersion version_of(std::int64_t number, const Bytes& by) {
  return {number, 6, 1, "ann", id_of_secret_key(by)};
}

TEST(Secrets, a_value_opens_for_its_own_place_version_and_key_alone) {
  const Bytes hidden = sealed_secret(key, {}, place, 3, "hunter");
  EXPECT_EQ(hidden.find("hunter"), Bytes::npos);
  const auto opened = opened_secret({other_key, key}, version_of(3, key), place, hidden);
  ASSERT_TRUE(opened) << opened.error().message;
  EXPECT_EQ(*opened, "hunter");

  EXPECT_FALSE(opened_secret({key}, version_of(3, key), "/pay/db-password", hidden));
  EXPECT_FALSE(opened_secret({key}, version_of(2, key), place, hidden));
  EXPECT_FALSE(opened_secret({other_key}, version_of(3, key), place, hidden));
  for (std::size_t i = 0; i < hidden.size(); ++i) {
    Bytes damaged = hidden;
    damaged[i] = static_cast<char>(damaged[i] ^ 1);
    EXPECT_FALSE(opened_secret({key}, version_of(3, key), place, damaged)) << i;
  }
  EXPECT_FALSE(opened_secret({key}, version_of(3, key), place, hidden.substr(0, 20)));
}

// NIST's test case 14 of AES-GCM: a key, a nonce and a block of zeros.
TEST(Secrets, the_cipher_is_the_one_of_the_standard) {
  const Bytes zeros(16, '\0');
  const Bytes hidden = encrypted(Bytes(32, '\0'), {}, "", zeros);
  const std::string text =
      "\xce\xa7\x40\x3d\x4d\x60\x6b\x6e\x07\x4e\xc5\xd3\xba\xf3\x9d\x18"
      "\xd0\xd1\xc8\xa7\x99\x99\x6b\xf0\x26\x5b\x98\xb5\xd4\x8a\xb9\x19";
  EXPECT_EQ(hidden, Bytes(12, '\0') + text);
}

TEST(Secrets, machines_make_the_same_key_of_a_login) {
  const Bytes made = key_of_password("super:hunter", "secrets");
  EXPECT_EQ(made.size(), cipher_key_size_bytes);
  EXPECT_EQ(made, key_of_password("super:hunter", "secrets"));
  EXPECT_NE(made, key_of_password("super:hunter", "other"));
  EXPECT_NE(made, key_of_password("super:hunte", "secrets"));
}

TEST(Secrets, files_of_keys) {
  const std::string line(64, 'a');
  const auto keys = secret_keys_from("# made by synod\n" + line + "\n\n" + std::string(64, '0'));
  ASSERT_TRUE(keys);
  EXPECT_EQ(keys->size(), 2U);
  EXPECT_EQ(keys->front(), Bytes(32, '\xaa'));
  for (const std::string& wrong :
       {std::string(), line.substr(1), line + "a", std::string(64, 'g')}) {
    EXPECT_FALSE(secret_keys_from(wrong)) << wrong;
  }
}

TEST(Secrets, apps_use_those_of_their_folder_and_above) {
  EXPECT_TRUE(is_secret_for("/shop/web", place));
  EXPECT_TRUE(is_secret_for("/shop/eu/web", place));
  EXPECT_FALSE(is_secret_for("/pay/db", place));
  EXPECT_FALSE(is_secret_for("/shopping/web", place));
  EXPECT_FALSE(is_secret_for("/shop/web", "/shop/eu/key")) << "deeper ones are for fewer";
  EXPECT_FALSE(is_secret_for("/web", "/key")) << "those at the root have a rule of their own";

  Book book;
  book.secrets[place] = Secret{{version_of(1, key)}};
  EXPECT_EQ(why_no_secret(book, "/shop/web", "shop/db-password", true), std::nullopt);
  const auto for_others = why_no_secret(book, "/pay/db", "shop/db-password", true);
  book.secrets.clear();
  EXPECT_EQ(why_no_secret(book, "/pay/db", "shop/db-password", true), for_others)
      << "a refusal tells whether there is one";
}

TEST(Secrets, one_at_the_root_is_for_all_until_access_control_leaves_it_to_root) {
  Book book;
  book.secrets["/key"] = Secret{{version_of(1, key)}};
  book.limits.places["/old"].root = true;
  EXPECT_EQ(why_no_secret(book, "/shop/web", "key", true), std::nullopt);
  book.state = State::on;
  EXPECT_EQ(why_no_secret(book, "/old/web", "key", true), std::nullopt);
  for (const char* user : {"/shop/web", "/key", "/"}) {
    EXPECT_NE(why_no_secret(book, user, "key", true), std::nullopt) << user;
  }
  const auto refusal = why_no_secret(book, "/shop/web", "key", true);
  book.secrets.clear();
  EXPECT_EQ(why_no_secret(book, "/shop/web", "key", true), refusal);
}

TEST(Secrets, what_is_known_of_one_is_stored_and_read) {
  Book book;
  const Secret secret{{version_of(2, key), version_of(1, other_key)}};
  ASSERT_TRUE(take_record(&book, "secrets/:shop:db-password", record_of(secret)));
  EXPECT_EQ(book.secrets.at(place), secret);
  EXPECT_FALSE(take_record(&book, "secrets/:shop:db-password", R"({"format":1})"));
  EXPECT_TRUE(book.secrets.empty());
}

}  // namespace
}  // namespace synod::access
