#include "coordination/coordinator/config/member_change.h"

#include <gtest/gtest.h>

namespace synod::coordinator {
namespace {

class MemberChanges : public testing::Test {
 protected:
  using Kind = MemberChange::Kind;

  zkwire::Code apply(Kind kind, std::uint32_t id, std::uint64_t version) {
    const paxos::Membership now(members_of(parse_members(settings["config"]).value()));
    const auto sent = encode_member_change({kind, NodeId(id), {"::1", 2380}, version});
    const MembersChanged changed =
        change_member(now, settings, decode_member_change(sent).value(), Zxid(0));
    for (const auto& [name, value] : changed.settings) {
      settings[name] = value;
    }
    return changed.code;
  }

  EnsembleSettings settings{{"config", "server.1=a:2380:1\nserver.2=b:2380:1\nversion=0"}};
};

TEST_F(MemberChanges, ARequestTakesEffectOnceAndNeverLate) {
  EXPECT_EQ(apply(Kind::add_voter, 3, 0), zkwire::Code::ok);
  EXPECT_EQ(etcd_members_in(settings).back().peer, (ports::HostPort{"::1", 2380}));
  EXPECT_TRUE(etcd_members_in(settings).back().observes);
  EXPECT_EQ(apply(Kind::remove, 3, 1), zkwire::Code::ok);
  EXPECT_EQ(apply(Kind::add_voter, 3, 0), zkwire::Code::bad_version);
  EXPECT_EQ(etcd_members_in(settings).size(), 2U);
}

TEST_F(MemberChanges, AVoterRemains) {
  EXPECT_EQ(apply(Kind::remove, 2, 0), zkwire::Code::ok);
  EXPECT_EQ(apply(Kind::remove, 1, 1), zkwire::Code::new_config_no_quorum);
  EXPECT_EQ(apply(Kind::add_learner, 3, 1), zkwire::Code::ok);
  EXPECT_EQ(apply(Kind::remove, 1, 2), zkwire::Code::new_config_no_quorum);
}

TEST_F(MemberChanges, IdsAreReusedOnlyWhenAllHaveBeenUsed) {
  EXPECT_EQ(apply(Kind::remove, 2, 0), zkwire::Code::ok);
  EXPECT_EQ(next_member_id(settings), NodeId(3));
  EXPECT_EQ(apply(Kind::add_learner, 255, 1), zkwire::Code::ok);
  EXPECT_EQ(next_member_id(settings), NodeId(2));
}

}  // namespace
}  // namespace synod::coordinator
