#include "platform/access/identity.h"

#include <gmock/gmock.h>

#include "platform/access/digest.h"
#include "platform/access/seal.h"
#include "platform/json/value.h"

namespace synod::access {
namespace {

const Bytes cluster_key(32, 'k');
const TaskIdentity web_task{"/shop/web",      "F", "shop_web.1", "S0", 1'700'000'000'000,
                            1'700'086'400'000};

TEST(Identity, is_read_by_whoever_has_the_key) {
  const std::string text = signed_identity(web_task, cluster_key);
  EXPECT_TRUE(looks_like_identity(text));
  EXPECT_FALSE(looks_like_identity(sealed(Who{.name = "ann"}, 1, "key"))) << "a log-in is none";
  EXPECT_EQ(identity_in(text, web_task.made_ms, cluster_key), web_task);
  EXPECT_FALSE(identity_in(text, web_task.until_ms, cluster_key)) << "it has ended";
  EXPECT_FALSE(identity_in(text, web_task.made_ms, Bytes(32, 'l')));
  EXPECT_FALSE(identity_in(text, web_task.made_ms, ""));
  const Who who = who_is(web_task);
  EXPECT_EQ(to_string(who), "a task of /shop/web");
  EXPECT_TRUE(fits("/shop", who) && fits("known", who) && !fits("/pay", who));
}

TEST(Identity, that_was_changed_is_none) {
  const std::string text = signed_identity(web_task, cluster_key);
  for (std::size_t at = 0; at < text.size(); at += 7) {
    std::string other = text;
    other[at] = other[at] == 'A' ? 'Z' : 'A';
    EXPECT_FALSE(identity_in(other, web_task.made_ms, cluster_key)) << at;
  }
  const std::string claims = text.substr(text.find('.'), text.rfind('.') - text.find('.') + 1);
  for (const char* header : {R"({"alg":"none"})", R"({"alg":"HS256"})", R"({})"}) {
    const std::string forged = to_base64url(header) + claims;
    EXPECT_FALSE(identity_in(forged, web_task.made_ms, cluster_key));
    EXPECT_FALSE(identity_in(forged + to_base64url(hmac_sha256(identity_keys(cluster_key), forged)),
                             web_task.made_ms, cluster_key));
  }
  for (const char* odd : {"", ".", "..", "eyJ.", "a.b.c", "synod_x"}) {
    EXPECT_FALSE(identity_in(odd, web_task.made_ms, cluster_key)) << odd;
  }
}

TEST(Identity, can_be_checked_by_others) {
  const auto keys = json::parse(identity_keys(cluster_key));
  ASSERT_TRUE(keys);
  const json::Value& one = (*keys)["keys"].items().at(0);
  EXPECT_EQ(one["crv"].as_string(), "P-256");
  EXPECT_EQ(from_base64url(one["x"].as_string())->size(), 32U);
  EXPECT_EQ(identity_keys(cluster_key), identity_keys(cluster_key)) << "all masters tell the same";
  EXPECT_EQ(identity_keys(""), R"({"keys":[]})");
  const std::string text = signed_identity(web_task, cluster_key);
  const auto header = json::parse(*from_base64url(text.substr(0, text.find('.'))));
  EXPECT_EQ((*header)["kid"].as_string(), one["kid"].as_string());
}

}  // namespace
}  // namespace synod::access
