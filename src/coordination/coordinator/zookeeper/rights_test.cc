#include "coordination/coordinator/zookeeper/rights.h"

#include <gtest/gtest.h>

#include "coordination/znode/state.h"
#include "platform/access/identity.h"
#include "platform/access/records.h"
#include "platform/access/token.h"

namespace synod::coordinator {
namespace {

const std::string rights = "/mesos.rights";
const WallTime now{1'000'000};

// A tree in which masters have written these records.
class RightsIdsTest : public testing::Test {
 protected:
  RightsIdsTest() {
    znode::Command session;
    session.session = SessionId(1);
    session.request = znode::CreateSession{1, 4000, Bytes(16, 'p'), 1};
    apply(session);
    for (const char* folder : {"", "/tokens", "/names"}) {
      put(rights + folder, "");
    }
    put(rights + "/key", key);
    put(rights + "/names/ann", access::record_of(access::Name{{"shop", "ops"}}));
    put(rights + "/tokens/" + access::hash_of_token(token),
        access::record_of(access::Token{"ann", now.millis + 1, {}, 0, ""}));
  }
  void apply(const znode::Command& command) {
    state.apply({now, znode::rules_version_max, {}}, command);
  }
  void put(const std::string& path, const std::string& data) {
    znode::Command create;
    create.session = SessionId(1);
    create.generation = Generation(1);
    create.sequence = Sequence(++written);
    create.request = znode::ClientWrite{
        zkwire::OpCode::create, zkwire::CreateRequest{path, data, zkwire::open_acl(), 0, -1}};
    apply(create);
  }
  std::string ids(std::string_view shown, WallTime at = now) {
    const auto found =
        rights_identities(state.tree(), rights, rights_login(state.tree(), rights, shown, at), at);
    std::string text = found ? "" : "nobody";
    for (const zkwire::Id& id : found.value_or(std::vector<zkwire::Id>())) {
      text += id.scheme + ":" + id.id + " ";
    }
    return text;
  }

  const std::string token = access::token_of({1, 2, 3, 4});
  const Bytes key = Bytes(32, 'k');
  znode::State state;
  std::uint64_t written = 0;
};

TEST_F(RightsIdsTest, a_token_gives_its_name_and_groups) {
  EXPECT_EQ(ids(token), "synod:ann synod:@shop synod:@ops ");
  EXPECT_EQ(ids(token, WallTime{now.millis + 1}), "nobody") << "it has ended";
  EXPECT_EQ(ids(access::token_of({1, 2, 3, 5})), "nobody");
  EXPECT_EQ(ids(""), "nobody");
  access::Grant only;
  only.place = "/shop";
  const std::string narrow = access::token_of({5, 6, 7, 8});
  put(rights + "/tokens/" + access::hash_of_token(narrow),
      access::record_of(access::Token{"ann", now.millis + 1, only, 0, ""}));
  EXPECT_EQ(ids(narrow), "nobody") << "it is for less than her name may";
}

TEST_F(RightsIdsTest, a_task_has_its_place_and_the_folders_above) {
  const access::TaskIdentity web{"/shop/web", "F", "T", "A", now.millis, now.millis + 60'000};
  const std::string shown = access::signed_identity(web, key);
  EXPECT_EQ(ids(shown), "synod:/shop/web synod:/shop ");
  EXPECT_EQ(ids(shown, WallTime{now.millis + 61'000}), "nobody");
  EXPECT_EQ(ids(access::signed_identity(web, Bytes(32, 'l'))), "nobody");
}

}  // namespace
}  // namespace synod::coordinator
