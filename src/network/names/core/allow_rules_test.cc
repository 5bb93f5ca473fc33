#include "network/names/core/allow_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

namespace synod::names::core {
namespace {

TEST(AllowRules, AreReadAsPeopleWriteThem) {
  for (const auto& [written, meant] :
       std::vector<std::pair<std::string, std::string>>{{"/", "/"},
                                                        {" /pay/ ", "/pay"},
                                                        {"/pay: 5432", "/pay:5432"},
                                                        {"/:9000-9100", "/:9000-9100"},
                                                        {"10.1.0.7", "10.1.0.7"},
                                                        {"0.0.0.0/0:80-80", "0.0.0.0/0:80"}}) {
    EXPECT_EQ(to_string(parse_allow_rule(written).value_or({})), meant);
  }
}

TEST(AllowRules, AMistakeIsNamed) {
  for (const auto& [written, words] :
       std::vector<std::pair<std::string, std::string>>{{"/pay/cart", "write /pay"},
                                                        {"pay", "such as /pay"},
                                                        {"", "such as /pay"},
                                                        {"/pay,/shop", "such as /pay"},
                                                        {"10.1.0.1/16", "10.1.0.0/16"},
                                                        {"fd00::/8", "IPv4"},
                                                        {"/pay:0", "no port"},
                                                        {"/pay:65536", "no port"},
                                                        {"/pay:9-1", "no port"}}) {
    const auto rule = parse_allow_rule(written);
    ASSERT_FALSE(rule) << written;
    EXPECT_THAT(rule.error().message, testing::HasSubstr(words));
  }
}

// Rules become parts of lists with commas, and of nft's input.
TEST(AllowRules, WhatIsAcceptedIsPlainAndReadsTheSameAgain) {
  const std::vector<std::string> pieces{"/", "pay", ":", "80", "-",  "10.0.0.0", "/8", ",",
                                        " ", "}",   ";", "\n", "\"", "0.0.0.0",  "0"};
  std::seed_seq seed{117};
  std::mt19937 random(seed);
  int accepted = 0;
  for (int round = 0; round < 50'000; ++round) {
    std::string text;
    for (auto count = random() % 6; count > 0; --count) {
      text += pieces[random() % pieces.size()];
    }
    if (const auto rule = parse_allow_rule(text)) {
      ++accepted;
      EXPECT_EQ(to_string(*rule).find_first_of(", };\n\""), std::string::npos) << text;
      EXPECT_EQ(allow_rules_in(to_string(*rule)), std::vector{*rule}) << text;
    }
  }
  EXPECT_GT(accepted, 1000);
}

TEST(AllowRules, ARangeCoversOnlyWhatLiesInIt) {
  EXPECT_TRUE(covers_address(link_local_range, "169.254.3.0/24"));
  EXPECT_TRUE(covers_address("0.0.0.0/0", "10.0.0.1"));
  EXPECT_FALSE(covers_address(link_local_range, "169.0.0.0/8"));
  EXPECT_FALSE(covers_address("10.0.0.1", "10.0.0.2"));
  EXPECT_FALSE(covers_address("0.0.0.0/0", "/pay"));
}

}  // namespace
}  // namespace synod::names::core
