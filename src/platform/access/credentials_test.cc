#include "platform/access/credentials.h"

#include <gmock/gmock.h>

#include "platform/base/input_limits.h"

namespace synod::access {
namespace {

using testing::HasSubstr;

TEST(Credentials, are_those_of_the_file) {
  const auto read = Credentials::from(
      R"({"credentials":[{"principal":"p","secret":"s:1"},{"principal":"q","secret":"é"}]})");
  ASSERT_TRUE(read) << read.error().message;
  EXPECT_EQ(read->size(), 2U);
  EXPECT_TRUE(read->holds({"p", "s:1"}));
  EXPECT_TRUE(read->holds({"q", "é"}));
  for (const Credential& wrong :
       {Credential{"p", "s"}, Credential{"p", ""}, Credential{"q", "s:1"}, Credential{"r", "s:1"},
        Credential{"r", ""}, Credential{"", ""}}) {
    EXPECT_FALSE(read->holds(wrong)) << wrong.principal << ":" << wrong.secret;
  }
  EXPECT_FALSE(Credentials().holds({"", ""}));
}

TEST(Credentials, that_would_let_anybody_in_are_refused_without_telling_a_secret) {
  const struct {
    const char* text;
    const char* why;
  } cases[] = {
      {"p secret-1", "not a JSON object"},
      {"[]", "not a JSON object"},
      {"{}", "no list \"credentials\""},
      {R"({"credentials":[{"secret":"secret-1"}]})", "needs a \"principal\""},
      {R"({"credentials":[{"principal":"a:b","secret":"secret-1"}]})", "without a colon"},
      {R"({"credentials":[{"principal":"p"}]})", "\"p\" has no \"secret\""},
      {R"({"credentials":[{"principal":"p","secret":""}]})", "\"p\" has no \"secret\""},
      {R"({"credentials":[{"principal":"p","secret":"secret-1"},{"principal":"p","secret":"x"}]})",
       "\"p\" appears twice"},
  };
  for (const auto& one : cases) {
    const auto read = Credentials::from(one.text);
    ASSERT_FALSE(read) << one.text;
    EXPECT_THAT(read.error().message, HasSubstr(one.why));
    EXPECT_THAT(read.error().message, testing::Not(HasSubstr("secret-1")));
  }
  const std::string long_one(limits::credentials_size.value + 1, ' ');
  EXPECT_THAT(Credentials::from(long_one).error().message, HasSubstr("credentials_size"));
}

TEST(Credentials, of_marathon_are_one_pair) {
  const auto read = Credentials::from_pair("user:pass:word");
  ASSERT_TRUE(read);
  EXPECT_TRUE(read->holds({"user", "pass:word"}));
  for (const char* wrong : {"", "user", "user:", ":password"}) {
    EXPECT_FALSE(Credentials::from_pair(wrong)) << wrong;
  }
}

TEST(Credentials, of_one_program_travel_as_basic) {
  const auto one = credential_from(R"({"principal":"p","secret":"a:b?~ÿ"})");
  ASSERT_TRUE(one) << one.error().message;
  EXPECT_EQ(credential_in(basic_of(*one)), *one);
  // As RFC 7617 has it.
  EXPECT_EQ(basic_of({"Aladdin", "open sesame"}), "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==");
  EXPECT_EQ(credential_in("bASIC QWxhZGRpbjpvcGVuIHNlc2FtZQ=="),
            (Credential{"Aladdin", "open sesame"}));
  for (const char* other : {"", "Basic", "Basic ", "Basic !!!!",
                            "Basic Og==", "Basic cA==", "Bearer cDpz", "Digest cDpz"}) {
    EXPECT_FALSE(credential_in(other)) << other;
  }
}

}  // namespace
}  // namespace synod::access
