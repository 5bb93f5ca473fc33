// ACLs of the scheme synod: who has shown a token of the cluster's rights.
#include "coordination/znode/acl.h"

#include <gtest/gtest.h>

#include "coordination/znode/state.h"

namespace synod::znode {
namespace {

using zkwire::Acl;
using zkwire::AclList;
using zkwire::Id;

Switches with_synod() {
  Switches switches;
  switches.scheme_synod = true;
  return switches;
}

const Identities ann{{"ip", "127.0.0.1"}, {"synod", "ann"}, {"synod", "@shop"}};
const Identities task{{"ip", "127.0.0.1"}, {"synod", "/shop/web"}, {"synod", "/shop"}};

TEST(SynodAcl, names_whom_somebody_can_be) {
  for (const char* id : {"ann", "@shop", "/shop/web", "/shop", "ann@shop.example"}) {
    EXPECT_TRUE(synod_id_valid(id)) << id;
  }
  for (const char* id : {"", "@", "/", "//", "/shop/", "/shop//web", "/shop/../pay", "known",
                         "anyone", "ann:x", "shop/web", "a\nb", "a b"}) {
    EXPECT_FALSE(synod_id_valid(id)) << id;
    EXPECT_FALSE(fix_acl({Acl{1, {"synod", id}}}, ann, with_synod())) << id;
  }
  EXPECT_TRUE(fix_acl({Acl{1, {"synod", "@shop"}}}, ann, with_synod()));
  EXPECT_FALSE(fix_acl({Acl{1, {"synod", "@shop"}}}, ann, Switches())) << "there is no such scheme";
}

TEST(SynodAcl, opens_a_node_to_names_groups_and_tasks) {
  const auto may = [](const char* id, const Identities& who, const Switches& switches) {
    return permits({Acl{1, {"synod", id}}}, 1, who, switches);
  };
  EXPECT_TRUE(may("ann", ann, with_synod()) && may("@shop", ann, with_synod()));
  EXPECT_FALSE(may("@pay", ann, with_synod()) || may("/shop", ann, with_synod()));
  EXPECT_TRUE(may("/shop", task, with_synod()) && may("/shop/web", task, with_synod()));
  EXPECT_FALSE(may("/shop/api", task, with_synod()));
  EXPECT_FALSE(may("ann", ann, Switches()));
}

TEST(SynodAcl, of_the_caller_names_no_others) {
  const AclList own{Acl{31, {"auth", ""}}};
  EXPECT_EQ(fix_acl(own, ann, with_synod()), (AclList{Acl{31, {"synod", "ann"}}}));
  EXPECT_EQ(fix_acl(own, task, with_synod()), (AclList{Acl{31, {"synod", "/shop/web"}}}));
}

// A log that was written before there was the scheme comes to what it came to then.
TEST(SynodAcl, counts_where_the_batch_says_so) {
  const auto code_by = [](const Switches& switches) {
    State state;
    Command session;
    session.session = SessionId(1);
    session.request = CreateSession{1, 4000, Bytes(16, 'p'), 1};
    Command create;
    create.session = SessionId(1);
    create.generation = Generation(1);
    create.sequence = Sequence(1);
    create.identities = ann;
    create.request =
        ClientWrite{zkwire::OpCode::create,
                    zkwire::CreateRequest{"/a", Bytes(), {Acl{31, {"synod", "@shop"}}}, 0, -1}};
    const BatchHeader header{WallTime{1}, rules_version_max,
                             Switches::from_bits(switches.to_bits())};
    state.apply(header, session);
    state.apply(header, create);
    return state.tree().find("/a") != nullptr;
  };
  EXPECT_TRUE(code_by(with_synod()));
  EXPECT_FALSE(code_by(Switches()));
}

}  // namespace
}  // namespace synod::znode
