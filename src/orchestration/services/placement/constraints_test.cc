#include "orchestration/services/placement/constraints.h"

#include <gtest/gtest.h>

#include <regex>

namespace synod::services::placement {
namespace {

using Op = Constraint::Operator;

std::optional<bool> matches(const std::string& pattern, const std::string& value) {
  return std::regex_match(value, std::regex(pattern));
}

TEST(Constraints, an_offer_suits_by_its_value_and_by_where_the_others_are) {
  const std::string r1 = "r1";
  const Spread none;
  const Spread one = {{"r1", 1}};
  const Spread uneven = {{"r1", 2}, {"r2", 1}};
  const Spread even = {{"r1", 1}, {"r2", 1}};
  struct Case {
    Op op;
    const char* value;
    const Spread& spread;
    bool suits;
  };
  const Case cases[] = {
      {Op::unique, "", none, true},
      {Op::unique, "", one, false},
      {Op::cluster, "", none, true},
      {Op::cluster, "", one, true},
      {Op::cluster, "r1", none, true},
      {Op::cluster, "r2", none, false},
      {Op::cluster, "", {{"r2", 1}}, false},
      {Op::is, "r1", one, true},
      {Op::is, "r2", none, false},
      {Op::like, "r[12]", one, true},
      {Op::like, "r", one, false},
      {Op::unlike, "r2", one, true},
      {Op::unlike, "r.*", one, false},
      {Op::max_per, "2", one, true},
      {Op::max_per, "2", uneven, false},
      {Op::group_by, "", none, true},
      {Op::group_by, "", uneven, false},
      {Op::group_by, "", even, true},
      {Op::group_by, "2", even, true},
      {Op::group_by, "3", even, false},  // a third rack is still to come
      {Op::group_by, "3", {{"r2", 4}}, true},
  };
  for (const Case& c : cases) {
    EXPECT_EQ(suits({"rack", c.op, c.value}, &r1, c.spread, matches), c.suits)
        << to_string(c.op) << " " << c.value << " with " << c.spread.size() << " racks";
  }
}

TEST(Constraints, who_lacks_the_attribute_suits_unlike_alone) {
  for (const Op op :
       {Op::unique, Op::cluster, Op::group_by, Op::like, Op::unlike, Op::max_per, Op::is}) {
    EXPECT_EQ(suits({"rack", op, "1"}, nullptr, {}, matches), op == Op::unlike) << to_string(op);
  }
}

TEST(Constraints, a_pattern_that_cannot_be_used_suits_nobody) {
  const std::string value = "r1";
  const Matches none = [](const std::string&, const std::string&) { return std::nullopt; };
  EXPECT_FALSE(suits({"rack", Op::like, "("}, &value, {}, none));
  EXPECT_FALSE(suits({"rack", Op::unlike, "("}, &value, {}, none));
}

TEST(Constraints, numbers_are_compared_as_numbers) {
  const std::string value = "2.5";
  EXPECT_TRUE(suits({"size", Op::is, "2.500"}, &value, {}, matches));
  EXPECT_FALSE(suits({"size", Op::is, "2.501"}, &value, {}, matches));
  EXPECT_FALSE(suits({"size", Op::is, "2.5.0"}, &value, {}, matches));
}

TEST(Constraints, what_is_wrong_is_said) {
  EXPECT_EQ(wrong_with({"hostname", Op::unique, "x"}), "UNIQUE does not accept a value");
  EXPECT_EQ(wrong_with({"hostname", Op::max_per, ""}), "MAX_PER needs a whole number");
  EXPECT_EQ(wrong_with({"hostname", Op::like, ""}), "LIKE needs a regular expression");
  EXPECT_EQ(wrong_with({"hostname", Op::group_by, "3"}), std::nullopt);
  EXPECT_EQ(operator_from("group_by"), Op::group_by);
  EXPECT_EQ(operator_from("near"), std::nullopt);
}

}  // namespace
}  // namespace synod::services::placement
