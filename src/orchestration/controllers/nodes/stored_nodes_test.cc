#include "orchestration/controllers/nodes/stored_nodes.h"

#include <gtest/gtest.h>

#include "orchestration/controllers/nodes/join_token.h"
#include "platform/base/prng.h"

namespace synod::nodes {
namespace {

TEST(StoredNodes, Format1StaysReadable) {
  const std::string text =
      R"({"format":1,"managed":true,"size":5,"replace_after_ms":9000,"voters_max":3,)"
      R"("last_number":7,"super_digest":"super:x","overlay":"10.128.0.0/9",)"
      R"("nodes":{"10.0.0.1":{"number":7,"listed":true,"demoted_at":12}},)"
      R"("operations":{"A":{"agent":"A","name":"h1","host":"10.0.0.1","certificate":"c",)"
      R"("removes":true,"now":false,"grace_ms":30,"step":"stop_servers"}},)"
      R"("tokens":{"ab":{"hash":"h","control_plane":true,"expires":99}}})";
  const StoredNodes stored = decode_nodes(text).value();
  EXPECT_EQ(stored.records.nodes.at("10.0.0.1").number, 7U);
  EXPECT_EQ(stored.records.removal_of("10.0.0.1")->step, Operation::Step::stop_servers);
  EXPECT_EQ(encode_nodes(stored), text);
  EXPECT_FALSE(decode_nodes(R"({"format":2})"));
}

TEST(JoinToken, NoChangedTextPassesAsTheSameToken) {
  const JoinToken token{false, std::string(32, 'a'), "0123abcd", std::string(32, '7')};
  const std::string text = to_string(token);
  ASSERT_EQ(parse_join_token(text).value(), token);
  Prng prng(58);
  for (int i = 0; i < 5000; ++i) {
    std::string changed = text;
    changed.replace(prng.below(text.size()), prng.below(3), prng.below(3), "-0a7z"[prng.below(5)]);
    const auto parsed = parse_join_token(changed);
    if (parsed) {
      EXPECT_EQ(hash_of(*parsed) == hash_of(token), *parsed == token);
      EXPECT_EQ(to_string(*parsed), changed);
    } else {
      EXPECT_EQ(parsed.error().message.find("7777"), std::string::npos);
    }
  }
}

}  // namespace
}  // namespace synod::nodes
