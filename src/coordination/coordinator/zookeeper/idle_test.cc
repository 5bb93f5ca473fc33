// What a connection keeps while its client asks for nothing: ten thousand such are usual.
#include <gtest/gtest.h>

#include "coordination/coordinator/zookeeper/crowded_edge_test.h"

namespace synod::coordinator {
namespace {

using zkwire::OpCode;

TEST(EdgeIdle, OnlyWhatIsUnderWayTakesRoom) {
  CrowdedEdge edge;
  FakeClient& client = edge.connect();
  edge.connect();
  EXPECT_EQ(edge.edge().at_work(), 0U);  // the handshakes are over

  edge.ask(client, OpCode::exists, zkwire::PathWatchRequest{"/w", true});
  EXPECT_EQ(edge.edge().at_work(), 0U);
  edge.hold();
  edge.ask(client, OpCode::create,
           zkwire::CreateRequest{"/w", Bytes("0"), zkwire::open_acl(), 0, -1});
  edge.ask(client, OpCode::exists, zkwire::PathWatchRequest{"/w", false});
  edge.post();
  EXPECT_EQ(edge.edge().at_work(), 1U);  // both wait
  edge.apply();
  edge.settle();
  EXPECT_EQ(edge.edge().at_work(), 0U);
  EXPECT_EQ(CrowdedEdge::frames(client), 4U);  // three replies, one event
}

TEST(EdgeIdle, WhatOneHasGivenBackKnowsNothingOfIt) {
  CrowdedEdge edge;
  FakeClient& one = edge.connect();
  FakeClient& other = edge.connect();
  const auto write = [&](FakeClient& client) {
    edge.ask(client, OpCode::create2,
             zkwire::CreateRequest{"/n", Bytes(), zkwire::open_acl(), 2, -1});
    edge.settle();
    return CrowdedEdge::frames(client);
  };
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(write(one), 1U);
  }
  // Its first write has the number 1, after another's number 5 in the same place.
  EXPECT_EQ(write(other), 1U);
  EXPECT_EQ(write(one), 1U);
}

}  // namespace
}  // namespace synod::coordinator
