#include "coordination/coordinator/zookeeper/digest_md5.h"

#include <gtest/gtest.h>

#include "platform/base/prng.h"

namespace synod::coordinator {
namespace {

// RFC 2831, section 4.
TEST(DigestMd5, computes_what_the_standard_shows) {
  const DigestWords words{
      "chris", "elwood.innosoft.com", "secret", "OA6MG9tEQGm2hh", "OA6MHXh6VqTrRk", "00000001", ""};
  EXPECT_EQ(digest_value(words, "AUTHENTICATE:imap/elwood.innosoft.com"),
            "d388dad90d4bbd760a152321f2143af7");
  EXPECT_EQ(digest_value(words, ":imap/elwood.innosoft.com"), "ea40f60335c427b5527b84dbabcdfffd");
}

std::string answer(const DigestWords& words, const std::string& more = "") {
  return "charset=utf-8,username=\"" + words.user + "\",realm=\"" + words.realm + "\",nonce=\"" +
         words.nonce + "\",nc=00000001,cnonce=\"" + words.cnonce +
         "\",digest-uri=\"zookeeper/zk-sasl-md5\",maxbuf=65536,response=" +
         digest_value(words, "AUTHENTICATE:zookeeper/zk-sasl-md5") + ",qop=auth" + more;
}

TEST(DigestMd5, takes_those_who_know_the_password) {
  const std::map<std::string, std::string> passwords{{"ann", "geheim"},
                                                     {"j\xc3\xb6rg", "\xc3\xa4"}};
  DigestWords words{"ann", "zk-sasl-md5", "geheim", "n1", "c1", "00000001", ""};
  const auto login = check_digest(answer(words), "n1", passwords);
  ASSERT_TRUE(login.has_value());
  EXPECT_EQ(login->user, "ann");
  EXPECT_EQ(login->proof, "rspauth=" + digest_value(words, ":zookeeper/zk-sasl-md5"));
  EXPECT_FALSE(check_digest(answer(words), "n2", passwords));
  words.authorized = "root";
  EXPECT_FALSE(check_digest(answer(words, ",authzid=\"root\""), "n1", passwords));
  words.authorized = "ann";
  EXPECT_TRUE(check_digest(answer(words, ",authzid=\"ann\""), "n1", passwords));
  words = {"ann", "zk-sasl-md5", "Geheim", "n1", "c1", "00000001", ""};
  EXPECT_FALSE(check_digest(answer(words), "n1", passwords));

  // The name as it is sent, and what is hashed: as Java does it, and as others do.
  std::string sent = answer({"j\xc3\xb6rg", "zk-sasl-md5", "\xc3\xa4", "n1", "c1", "00000001", ""});
  EXPECT_TRUE(check_digest(sent, "n1", passwords));
  const std::string utf8 =
      digest_value({"j\xc3\xb6rg", "zk-sasl-md5", "\xc3\xa4", "n1", "c1", "00000001", ""},
                   "AUTHENTICATE:zookeeper/zk-sasl-md5");
  const std::string latin =
      digest_value({"j\xf6rg", "zk-sasl-md5", "\xe4", "n1", "c1", "00000001", ""},
                   "AUTHENTICATE:zookeeper/zk-sasl-md5");
  sent.replace(sent.find(utf8), utf8.size(), latin);
  EXPECT_TRUE(check_digest(sent, "n1", passwords));
}

TEST(DigestMd5, any_bytes_are_an_answer_or_none) {
  const std::map<std::string, std::string> passwords{{"ann", "geheim"}};
  const std::string good = answer({"ann", "zk-sasl-md5", "geheim", "n1", "c1", "00000001", ""});
  Prng prng(631);
  for (int round = 0; round < 3000; ++round) {
    std::string bytes = good;
    bytes.resize(prng.below(bytes.size() + 1));
    for (std::uint64_t i = prng.below(4); i > 0 && !bytes.empty(); --i) {
      bytes[prng.below(bytes.size())] = "=\",\\ a"[prng.below(6)];
    }
    if (const auto login = check_digest(bytes, "n1", passwords)) {
      EXPECT_EQ(login->user, "ann");
    }
  }
}

}  // namespace
}  // namespace synod::coordinator
