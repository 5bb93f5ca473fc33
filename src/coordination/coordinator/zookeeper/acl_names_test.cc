#include "coordination/coordinator/zookeeper/acl_names.h"

#include <gtest/gtest.h>

namespace synod::coordinator {
namespace {

// As java.security's X500Principal takes them.
TEST(AclNames, a_subject_is_a_distinguished_name) {
  for (const char* id : {"CN=ann", "CN=ann,OU=a\\,b,O=\"x, y\"", "cn=a+uid=b; o = c",
                         "2.5.4.3=#1303", "CN=a=b", "CN="}) {
    EXPECT_TRUE(is_subject(id)) << id;
  }
  for (const char* id : {"alice", "", "CN=ann,alice", "=ann", "CN=ann,", "C N=ann", "käse=1"}) {
    EXPECT_FALSE(is_subject(id)) << id;
  }
}

TEST(AclNames, a_login_has_one_host_and_one_realm) {
  for (const char* id : {"ann", "ann@REALM", "zk/h1@REALM", "a/b/c"}) {
    EXPECT_TRUE(is_login(id)) << id;
  }
  for (const char* id : {"a@B@C", "a@B/C", "a/b/c@D"}) {
    EXPECT_FALSE(is_login(id)) << id;
  }
}

TEST(AclNames, what_nobody_can_have_is_made_empty_wherever_it_stands) {
  const zkwire::AclList wanted = {{31, {"world", "anyone"}},
                                  {31, {"x509", "alice"}},
                                  {31, {"x509", "CN=alice"}},
                                  {31, {"sasl", "a@B@C"}},
                                  {31, {"digest", "alice"}}};
  zkwire::AclList judged = wanted;
  judged[1].id.id = judged[3].id.id = "";
  const zkwire::CreateRequest create{"/a", "", wanted, 0, -1};
  zkwire::Request request = create;
  empty_impossible_names(request);
  EXPECT_EQ(std::get<zkwire::CreateRequest>(request).acl, judged);
  request = zkwire::SetAclRequest{"/a", wanted, -1};
  empty_impossible_names(request);
  EXPECT_EQ(std::get<zkwire::SetAclRequest>(request).acl, judged);
  request = zkwire::MultiRequest{{{zkwire::OpCode::create, create}}};
  empty_impossible_names(request);
  EXPECT_EQ(
      std::get<zkwire::CreateRequest>(std::get<zkwire::MultiRequest>(request).parts[0].request).acl,
      judged);
}

}  // namespace
}  // namespace synod::coordinator
