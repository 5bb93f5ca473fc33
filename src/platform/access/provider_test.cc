// What must hold of the token by which a provider says who has logged in.
#include "platform/access/provider.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "platform/access/digest.h"
#include "platform/access/password.h"

namespace synod::access {
namespace {

using json::Value;
using testing::ElementsAre;
using testing::HasSubstr;

constexpr std::int64_t now_ms = 1'000'000'000;

Provider the_provider() {
  auto provider = provider_from(Value::object({{"issuer", "https://id.example"},
                                               {"client_id", "synod"},
                                               {"public_url", "https://h1:5050/"}}));
  EXPECT_TRUE(provider);
  return *provider;
}

Value claims() {
  return Value::object({{"iss", "https://id.example"},
                        {"aud", Value::array().push("other").push("synod")},
                        {"sub", "17"},
                        {"nonce", "n"},
                        {"exp", now_ms / 1000 + 60},
                        {"preferred_username", "ann"},
                        {"groups", Value::array().push("/shop").push("ops")}});
}

std::string why_not(const Value& told) {
  const auto person = person_in(told, the_provider(), {"n", now_ms});
  return person ? "" : person.error().message;
}

TEST(Provider, tells_who_somebody_is) {
  const auto person = person_in(claims(), the_provider(), {"n", now_ms});
  ASSERT_TRUE(person);
  EXPECT_EQ(person->subject, "https://id.example 17");
  EXPECT_EQ(person->name, "ann");
  EXPECT_THAT(*person->groups, ElementsAre("ops", "shop"));
}

TEST(Provider, a_token_that_is_wrong_in_one_way_is_refused_with_the_reason) {
  EXPECT_THAT(why_not(claims().set("iss", "https://evil")), HasSubstr("different issuer"));
  EXPECT_THAT(why_not(claims().set("aud", "other")), HasSubstr("(aud)"));
  EXPECT_THAT(why_not(claims().set("azp", "other")), HasSubstr("(azp)"));
  EXPECT_THAT(why_not(claims().set("nonce", "m")), HasSubstr("(nonce)"));
  EXPECT_THAT(why_not(claims().set("sub", "")), HasSubstr("(sub)"));
  EXPECT_EQ(why_not(claims().set("exp", now_ms / 1000 - 59)), "") << "clocks differ";
  EXPECT_THAT(why_not(claims().set("exp", now_ms / 1000 - 60)), HasSubstr("has expired"));
}

TEST(Provider, only_a_private_key_signs) {
  const auto head = [](const std::string& algorithm) {
    return head_of_token(
        to_base64url(json::to_string(Value::object({{"alg", algorithm}, {"kid", "1"}}))) + ".x.y");
  };
  for (const char* good : {"RS256", "ES256", "PS256"}) {
    EXPECT_TRUE(head(good)) << good;
  }
  for (const char* bad : {"none", "None", "HS256", "", "RS1"}) {
    EXPECT_FALSE(head(bad)) << bad;
  }
  EXPECT_FALSE(head_of_token(""));
  EXPECT_FALSE(head_of_token("{}.x.y"));
}

TEST(Provider, groups_may_lie_deeper) {
  const Value deep =
      Value::object({{"realm", Value::object({{"roles", Value::array().push("shop")}})}});
  EXPECT_THAT(*groups_in(deep, "realm.roles"), ElementsAre("shop"));
  EXPECT_EQ(groups_in(deep, "groups"), std::nullopt);
  EXPECT_THAT(*groups_in(Value::object({{"https://x.y/z", "shop"}}), "https://x.y/z"),
              ElementsAre("shop"));
}

TEST(Provider, a_document_is_taken_whole_or_refused_by_name) {
  const auto refused = [](const Value& json) {
    const auto provider = provider_from(json);
    return provider ? "" : provider.error().message;
  };
  EXPECT_EQ(provider_from(to_json(the_provider())).has_value(), true);
  EXPECT_EQ(the_provider().public_url, "https://h1:5050");
  EXPECT_THAT(refused(to_json(the_provider()).set("isuer", "x")), HasSubstr("no field \"isuer\""));
  EXPECT_THAT(refused(to_json(the_provider()).set("issuer", "http://id.example")),
              HasSubstr("begin with https://"));
  EXPECT_THAT(refused(Value::object({{"issuer", "https://a"}})),
              HasSubstr("requires \"client_id\""));
}

TEST(Password, is_known_by_its_record_alone) {
  const std::string record = password_record("correct horse", "salt");
  EXPECT_TRUE(record.starts_with("scrypt:17:8:1:c2FsdA:")) << record;
  EXPECT_FALSE(is_outdated(record));
  EXPECT_TRUE(is_password("correct horse", record));
  EXPECT_FALSE(is_password("correct hors", record));
  EXPECT_FALSE(is_password("", ""));
  EXPECT_FALSE(is_password("x", "scrypt:40:8:1:c2FsdA:c2FsdA")) << "no record takes all memory";
  EXPECT_TRUE(is_password("pleaseletmein",  // RFC 7914, section 12: 2^14, the first 32 bytes
                          "scrypt:14:8:1:U29kaXVtQ2hsb3JpZGU:"
                          "cCO9yzr9c0hGHAbNgf046_2o-7qQT44-qbVD9lRdofI"));
}

}  // namespace
}  // namespace synod::access
