#include "orchestration/master/protocol/constraints.h"

#include <gtest/gtest.h>

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/scheduler.pb.h"

namespace synod::master {
namespace {

Result<std::shared_ptr<const allocator::Constraints>> read(const std::string& group) {
  mesos::v1::scheduler::OfferConstraints message;
  SYNOD_TRY(mesos::from_json(
      R"({"role_constraints": {"dev": {"groups": [{"attribute_constraints": [)" + group + "]}]}}}",
      message));
  return constraints_of(message);
}

bool suits(const std::string& predicate, const std::string& rack) {
  const auto constraints =
      read(R"({"selector": {"attribute_name": "rack"}, "predicate": )" + predicate + "}");
  EXPECT_TRUE(constraints) << constraints.error().message;
  allocator::Place place;
  place.attributes = {{"rack", rack}};
  return allocator::suits((*constraints)->at("dev"), place);
}

TEST(Constraints, are_asked_as_they_were_written) {
  EXPECT_TRUE(suits(R"({"text_equals": {"value": "r1"}})", "r1"));
  EXPECT_FALSE(suits(R"({"text_not_equals": {"value": "r1"}})", "r1"));
  EXPECT_TRUE(suits(R"({"text_matches": {"regex": "r[12]"}})", "r2"));
  EXPECT_FALSE(suits(R"({"text_matches": {"regex": "r[12]"}})", "r22")) << "the whole value counts";
  EXPECT_TRUE(suits(R"({"text_not_matches": {"regex": "r[12]"}})", "r3"));
  EXPECT_FALSE(suits(R"({"not_exists": {}})", "r1"));
}

TEST(Constraints, what_makes_no_sense_is_refused) {
  EXPECT_FALSE(read("")) << "an empty group";
  EXPECT_FALSE(read(R"({"selector": {}, "predicate": {"exists": {}}})"));
  EXPECT_FALSE(read(R"({"selector": {"attribute_name": "a"}, "predicate": {}})"));
  EXPECT_FALSE(read(R"({"selector": {"attribute_name": "a"},
                        "predicate": {"text_matches": {"regex": "("}}})"));
  const mesos::v1::scheduler::OfferConstraints none;
  EXPECT_EQ(*constraints_of(none), nullptr);
}

}  // namespace
}  // namespace synod::master
