#include "coordination/election/address.h"

#include <gtest/gtest.h>

namespace synod::election {
namespace {

std::string address_text(ByteView data) {
  const auto address = candidate_address(data);
  return address ? ports::to_string(*address) : "none";
}

TEST(CandidateAddress, TriesEveryFieldThatMesosWrites) {
  EXPECT_EQ(address_text(R"({"address":{"ip":"10.0.0.1","hostname":"a","port":1},"port":2})"),
            "10.0.0.1:1");
  EXPECT_EQ(address_text(R"({"address":{"ip":"","hostname":"a","port":1},"hostname":"b"})"), "a:1");
  EXPECT_EQ(address_text(R"({"address":{"port":1},"hostname":"b"})"), "b:1");
  EXPECT_EQ(address_text(R"({"ip":16777343,"hostname":"b","port":2})"), "b:2");
}

TEST(CandidateAddress, NeedsAHostAndAValidPort) {
  for (const char* data : {"", "[]", R"({"address":{"port":1}})", R"({"hostname":"b"})",
                           R"({"address":{"ip":"10.0.0.1","port":65536}})"}) {
    EXPECT_EQ(address_text(data), "none") << data;
  }
}

}  // namespace
}  // namespace synod::election
