#include "orchestration/allocator/places.h"

#include <gtest/gtest.h>

namespace synod::allocator {
namespace {

using Is = Constraint::Is;
using Of = Constraint::Of;

// What is no text satisfies both questions about text, as in Mesos.
TEST(Places, constraints_ask_for_attributes_and_places) {
  Place place;
  place.hostname = "h1";
  place.zone = "z1";
  place.attributes = resources::parse_attributes("rack:r1;slots:[1-3]").value();
  const auto holds = [&](Of of, const std::string& attribute, Is is, const std::string& value) {
    return suits({{{of, attribute, is, value}}}, place);
  };
  EXPECT_TRUE(holds(Of::attribute, "rack", Is::present, ""));
  EXPECT_FALSE(holds(Of::attribute, "rack", Is::absent, ""));
  EXPECT_TRUE(holds(Of::attribute, "rack", Is::equal, "r1"));
  EXPECT_FALSE(holds(Of::attribute, "rack", Is::equal, "r2"));
  EXPECT_FALSE(holds(Of::attribute, "rack", Is::unequal, "r1"));
  EXPECT_TRUE(holds(Of::attribute, "slots", Is::equal, "x"));
  EXPECT_TRUE(holds(Of::attribute, "slots", Is::unequal, "x"));
  EXPECT_FALSE(holds(Of::attribute, "none", Is::equal, "x"));
  EXPECT_TRUE(holds(Of::attribute, "none", Is::unequal, "x"));
  EXPECT_TRUE(holds(Of::hostname, "", Is::equal, "h1"));
  EXPECT_FALSE(holds(Of::region, "", Is::present, ""));
  EXPECT_TRUE(holds(Of::zone, "", Is::unequal, "z2"));
}

TEST(Places, one_group_must_hold_as_a_whole) {
  Place place;
  place.hostname = "h1";
  const Constraint right{Of::hostname, "", Is::equal, "h1"};
  const Constraint wrong{Of::hostname, "", Is::equal, "h2"};
  EXPECT_TRUE(suits({{right}, {wrong}}, place));
  EXPECT_FALSE(suits({{right, wrong}}, place));
}

}  // namespace
}  // namespace synod::allocator
